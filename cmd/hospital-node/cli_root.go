package main

import (
	"context"
	"io"
	"os"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/datacmd"
	"consilium/cmd/hospital-node/internal/membercmd"
	"consilium/cmd/hospital-node/internal/modelcmd"
	"consilium/cmd/hospital-node/internal/nodecmd"
	"consilium/cmd/hospital-node/internal/programcmd"
	"consilium/cmd/hospital-node/internal/studycmd"
	"consilium/node/migrate"
)

// execute runs the command line and returns the exit code.
func execute(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	a := &cli.App{Stdin: os.Stdin, Stdout: stdout, Stderr: stderr, Args: args}
	interview := a.NewInterview()
	for {
		root := newRoot(a)
		root.SetArgs(a.Args)
		if command, err := root.ExecuteContextC(ctx); !interview.Continues(ctx, err) {
			return a.End(command, err)
		}
	}
}

func newRoot(a *cli.App) *cobra.Command {
	version := false
	root := &cobra.Command{
		Use:   "hospital-node",
		Short: "Federated learning and statistics by secure aggregation, without a server",
		Long: "Federated learning and statistics for hospitals, by secure aggregation among libp2p nodes and without\n" +
			"a central server. Start with `hospital-node demo`.",
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          cobra.ArbitraryArgs,
		PersistentPreRunE: func(cmd *cobra.Command, args []string) error {
			if err := cli.FromEnvironment(cmd.Flags(), os.LookupEnv); err != nil {
				return err
			}
			if err := cli.CheckHome(cmd); err != nil {
				return err
			}
			if err := a.ActAsOwner(cmd, args); err != nil {
				return err
			}
			a.TakesAnswers = cmd.Flags().Lookup(cli.AnswerFlag) != nil
			migrateSnapshots(cmd)
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if version && len(args) == 0 {
				return a.Finish("version", showVersion(a), nil)
			}
			return a.HelpOrFail(cmd, args)
		},
	}

	root.SetOut(a.Stdout)
	root.SetErr(a.Stderr)
	root.CompletionOptions.HiddenDefaultCmd = true
	groupHelp(root)
	root.Flags().BoolVar(&version, "version", false, "print the version")
	root.PersistentFlags().BoolVar(&a.JSON, "json", false, "one JSON document on standard output, diagnostics on standard error")
	root.PersistentFlags().BoolVar(&a.Quiet, "quiet", false, "results only, no progress")
	root.PersistentFlags().BoolVar(&a.Verbose, "verbose", false, "print every detail, and log more on standard error")
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return cli.BadInput(flagHint(cmd, a.Args, err)) })

	root.AddCommand(newDemo(a), newSim(a), newReproduce(a), newTestnet(a), newClient(a), newVersion(a))
	root.AddCommand(membercmd.Commands(a)...)
	root.AddCommand(datacmd.New(a), programcmd.New(a), modelcmd.New(a), modelcmd.NewPredict(a))
	root.AddCommand(nodecmd.NewRun(a), nodecmd.NewPage(a), nodecmd.NewStatus(a), nodecmd.NewDoctor(a))
	root.AddCommand(studycmd.New(a, newStudyPropose(a)), studycmd.NewEvidence(a), studycmd.NewRecord(a))
	acceptGuesses(root)
	return root
}

// migrateSnapshots lets a command read the snapshots of a home whose node has not started since the upgrade.
func migrateSnapshots(cmd *cobra.Command) {
	if home := cmd.Flags().Lookup("home"); home != nil && home.Value.String() != "" && cmd.Annotations[cli.KeepsRoot] == "" {
		_ = migrate.Encodings(home.Value.String()) // a snapshot that needs it is then refused, and the node reports why
	}
}

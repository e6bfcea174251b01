package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"consilium/cmd/hospital-node/internal/terminal"
	"consilium/internal/base/strict"
	"consilium/internal/node/catalogue"
	"consilium/testnet"
)

// app is what all commands share.
type app struct {
	stdin   io.Reader
	stdout  io.Writer
	stderr  io.Writer
	json    bool
	quiet   bool
	verbose bool
	stays   bool // the command is a daemon, so progress goes to its log
	remote  bool // the command came over ssh, from a user who may ask but not approve

	args     []string // as typed
	home     string   // of the command, or empty
	switched bool     // root has typed the command, which runs as the owner of the home

	namesakes []catalogue.Namesake // of the studies that the command has found by name

	screenOnce sync.Once
	terminal   *terminal.Screen // see screen
}

// execute runs the command line and returns the exit code.
func execute(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	a := &app{stdin: os.Stdin, stdout: stdout, stderr: stderr}
	a.args = args
	root := newRoot(a)
	root.SetArgs(args)
	command, err := root.ExecuteContextC(ctx)
	a.screen().Clear()
	code := exitOK
	if err != nil {
		code = a.fail(command, args, err)
	}

	// A node's log is buffered (see surviveHangup), and has to be flushed before the process exits.
	if w, steady := a.stderr.(*nonBlockingWriter); steady {
		w.end()
	}
	return code
}

func newRoot(a *app) *cobra.Command {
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
			if err := fromEnvironment(cmd.Flags(), os.LookupEnv); err != nil {
				return err
			}
			if err := checkHome(cmd); err != nil {
				return err
			}
			return a.actAsOwner(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if version && len(args) == 0 {
				return a.finish("version", showVersion(a), nil)
			}
			return a.helpOrFail(cmd, args)
		},
	}

	root.SetOut(a.stdout)
	root.SetErr(a.stderr)
	root.CompletionOptions.HiddenDefaultCmd = true
	groupHelp(root)
	root.Flags().BoolVar(&version, "version", false, "print the version")
	root.PersistentFlags().BoolVar(&a.json, "json", false, "one JSON document on standard output, diagnostics on standard error")
	root.PersistentFlags().BoolVar(&a.quiet, "quiet", false, "results only, no progress")
	root.PersistentFlags().BoolVar(&a.verbose, "verbose", false, "log more on standard error")
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return &usageError{flagHint(cmd, a.args, err)} })

	root.AddCommand(
		newDemo(a), newSim(a), newReproduce(a), newTestnet(a), newData(a), newModel(a), newBackup(a), newRestore(a), newAddress(a),
		newFound(a), newJoin(a), newCode(a), newConfirm(a), newInvite(a), newRemove(a),
		newInit(a), newID(a), newCluster(a), newKeys(a), newEvidence(a), newRecord(a), newRun(a), newStudy(a),
		newClient(a), newProgram(a), newPage(a), newPredict(a), newStatus(a), newDoctor(a), newVersion(a),
	)
	acceptGuesses(root)
	return root
}

// group returns a command that only has others below it.
func (a *app) group(name, short string, below ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{Use: name, Short: short, Args: cobra.ArbitraryArgs, RunE: a.helpOrFail}
	cmd.AddCommand(below...)
	return cmd
}

// helpOrFail shows the help of a group of commands. With --json it fails, since a group has no document.
func (a *app) helpOrFail(cmd *cobra.Command, args []string) error {
	switch {
	case len(args) > 0:
		return unknownCommand(cmd, args[0])
	case a.json:
		return &usageError{fmt.Errorf("--json needs a command: %s", strings.Join(commandNames(cmd), ", "))}
	}
	return cmd.Help()
}

func commandNames(cmd *cobra.Command) []string {
	var known []string
	for _, c := range cmd.Commands() {
		if !c.Hidden {
			known = append(known, c.Name())
		}
	}
	return known
}

func unknownCommand(cmd *cobra.Command, name string) error {
	if meant := commandsMeant[name]; meant != "" && !cmd.HasParent() {
		return &usageError{fmt.Errorf("unknown command %q; did you mean `hospital-node %s`?", name, meant)}
	}

	known := commandNames(cmd)
	if guess := strict.DidYouMean(name, known); guess != "" {
		return &usageError{fmt.Errorf("unknown command %q%s", name, guess)}
	}
	return &usageError{fmt.Errorf("unknown command %q; the commands are %s", name, strings.Join(known, ", "))}
}

// noArgs refuses arguments and says which.
func noArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return &usageError{fmt.Errorf("%s takes no argument %q", cmd.CommandPath(), args[0])}
	}
	return nil
}

// printNoRulesNotice prints that no disclosure rules apply, since one person has all tables on this machine.
func (a *app) printNoRulesNotice() {
	a.progressf("%s", testnet.Unlimited)
}

// envAnnotation is the annotation of a flag that a variable has set. Its value is the variable's name.
const envAnnotation = "environment"

// typedOnlyAnnotation marks a flag that no variable sets.
const typedOnlyAnnotation = "typed-only"

// fromEnvironment sets flags that were not given from HOSPITAL_NODE_*: --home from HOSPITAL_NODE_HOME. Commas separate several
// values of one flag.
func fromEnvironment(flags *pflag.FlagSet, lookup func(string) (string, bool)) error {
	var errs []error
	flags.VisitAll(func(f *pflag.Flag) {
		name := "HOSPITAL_NODE_" + strings.ToUpper(strings.ReplaceAll(f.Name, "-", "_"))
		value, set := lookup(name)
		if f.Changed || !set || f.Name == "help" || f.Name == "version" { // images often define a variable with their version
			return
		}

		if f.Annotations[typedOnlyAnnotation] != nil {
			return
		}

		values := []string{value}
		if _, several := f.Value.(pflag.SliceValue); several {
			values = strings.Split(value, ",")
		}
		for _, v := range values {
			if err := flags.Set(f.Name, v); err != nil {
				errs = append(errs, &usageError{fmt.Errorf("environment %s: %w", name, err)})
			}
		}
		_ = flags.SetAnnotation(f.Name, envAnnotation, []string{name}) // it exists
	})
	return errors.Join(errs...)
}

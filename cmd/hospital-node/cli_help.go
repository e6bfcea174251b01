package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"consilium/cmd/hospital-node/internal/cli"
)

// commandGroup is a heading of the help, with its commands in the order in which people need them.
type commandGroup struct {
	title    string
	commands []string
}

// commandGroups are what the help shows. All other commands appear in `help all`, under Advanced.
var commandGroups = []commandGroup{
	{"Try it on this machine", []string{"demo", "testnet", "sim"}},
	{"Set up a hospital", []string{"found", "join", "run", "code", "confirm", "data", "keys"}},
	{"Studies", []string{"study", "page", "predict", "record"}},
	{"Keep it running", []string{"status", "doctor", "backup", "restore", "invite", "remove", "address"}},
}

// newHelp returns cobra's help command, which here knows `help all` and --all, and fails on an unknown command.
func newHelp() *cobra.Command {
	all := false
	help := &cobra.Command{
		Use:   "help [COMMAND | all]",
		Short: "Help about any command",
		RunE: func(cmd *cobra.Command, args []string) error {
			if slices.Equal(args, []string{"all"}) || all && len(args) == 0 {
				printRootHelp(cmd.OutOrStdout(), cmd.Root(), true)
				return nil
			}

			of, rest, err := cmd.Root().Find(args)
			if err != nil || len(rest) > 0 {
				return cli.UnknownCommand(of, rest[0])
			}
			if all {
				of.SetHelpFunc(nil) // undoes setShortHelp
			}
			return of.Help()
		},
	}
	help.Flags().BoolVar(&all, "all", false, "include the advanced commands or flags")
	return help
}

// setShortHelp limits a command's help to what a newcomer needs; `help COMMAND --all` prints the full one. commonFlags has the names
// of the flags to list, in order and separated by spaces.
func setShortHelp(cmd *cobra.Command, introduction, examples, commonFlags string) {
	cmd.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		plainSwitches(cmd)
		var common pflag.FlagSet
		for name := range strings.FieldsSeq(commonFlags) {
			common.AddFlag(cmd.Flag(name))
		}

		w := cmd.OutOrStdout()
		fmt.Fprintf(w, "%s\n\nUsage:\n  %s\n\nExamples:\n%s\n", introduction, cmd.UseLine(), examples)
		fmt.Fprintf(w, "\nCommon flags:\n%s", common.FlagUsagesWrapped(helpColumns))
		fmt.Fprintf(w, "\n`hospital-node help %s --all` has the details and the other flags.\n", strings.TrimPrefix(cmd.CommandPath(), "hospital-node "))
	})
}

// plainSwitches lets the help show a command's switches as --json. pflag appends [=true|false] to each value with the method IsBoolFlag.
func plainSwitches(cmd *cobra.Command) {
	for _, flags := range []*pflag.FlagSet{cmd.LocalFlags(), cmd.InheritedFlags()} {
		flags.VisitAll(func(f *pflag.Flag) {
			if f.Value.Type() == "bool" {
				f.Value = struct{ pflag.Value }{f.Value}
			}
		})
	}
}

// groupHelp replaces the help of the root. Cobra's own groups would sort the commands by alphabet and could not fold a group away.
func groupHelp(root *cobra.Command) {
	standard := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		if cmd.HasParent() {
			plainSwitches(cmd)
			standard(cmd, args)
			return
		}
		printRootHelp(cmd.OutOrStdout(), cmd, false)
	})
	root.SetHelpCommand(newHelp())
}

func printRootHelp(w io.Writer, root *cobra.Command, all bool) {
	groups := slices.Clone(commandGroups)
	if all {
		advanced := cli.CommandNames(root)
		for _, g := range groups {
			advanced = slices.DeleteFunc(advanced, func(name string) bool { return slices.Contains(g.commands, name) })
		}
		groups = append(groups, commandGroup{"Advanced", advanced})
	}

	fmt.Fprintf(w, "%s\n\nUsage:\n  hospital-node COMMAND [flags]\n", root.Long)
	for _, g := range groups {
		fmt.Fprintf(w, "\n%s:\n", g.title)
		for _, name := range g.commands {
			cmd, _, _ := root.Find([]string{name})
			fmt.Fprintf(w, "  %-10s %s\n", name, cmd.Short)
		}
	}

	root.InitDefaultHelpFlag()
	plainSwitches(root)
	fmt.Fprintf(w, "\nFlags:\n%s\n`hospital-node help COMMAND` explains a command.", root.LocalFlags().FlagUsages())

	if !all {
		fmt.Fprint(w, " `hospital-node help all` adds the advanced ones.")
	}
	fmt.Fprintln(w)
}

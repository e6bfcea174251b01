package cli

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"consilium/internal/base/strict"
	"consilium/node/study/catalogue"
)

// commandsMeant has the commands that people look for at the top level.
var commandsMeant = map[string]string{
	"ask":     "study propose --ask QUESTION",
	"propose": "study propose study.toml",
	"approve": "study approve NAME",
	"results": "study results NAME",
}

// App is what all commands share.
type App struct {
	Stdin   io.Reader
	Stdout  io.Writer
	Stderr  io.Writer
	JSON    bool
	Quiet   bool
	Verbose bool
	Stays   bool // the command is a daemon, so progress goes to its log
	Remote  bool // the command came over ssh, from a user who may ask but not approve

	Args        []string // as typed
	home        string   // of the command, or empty
	isHomeTyped bool     // and not from the environment
	switched    bool     // root has typed the command, which runs as the owner of the home

	TakesAnswers bool // the command has AnswerFlag

	namesakes []catalogue.Namesake // of the studies that the command has found by name

	screenOnce sync.Once
	terminal   *Screen // see Screen
}

// Group returns a command that only has others below it.
func (a *App) Group(name, short string, below ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{Use: name, Short: short, Args: cobra.ArbitraryArgs, RunE: a.HelpOrFail}
	cmd.AddCommand(below...)
	return cmd
}

// ListFirst makes the help of a group begin with one of its commands, which the alphabet would bury among the others.
func ListFirst(group, first *cobra.Command) {
	group.AddGroup(&cobra.Group{ID: first.Name(), Title: "Begin with:"})
	first.GroupID = first.Name()
}

// HelpOrFail shows the help of a group of commands. With --json it fails, since a group has no document.
func (a *App) HelpOrFail(cmd *cobra.Command, args []string) error {
	switch {
	case len(args) > 0:
		return UnknownCommand(cmd, args[0])
	case a.JSON:
		return BadInput(fmt.Errorf("--json needs a command: %s", strings.Join(CommandNames(cmd), ", ")))
	}
	return cmd.Help()
}

// CommandNames returns the subcommands that help lists.
func CommandNames(cmd *cobra.Command) []string {
	var known []string
	for _, c := range cmd.Commands() {
		if !c.Hidden {
			known = append(known, c.Name())
		}
	}
	return known
}

// UnknownCommand returns the error for a name that is no subcommand of cmd, with the command that may be meant.
func UnknownCommand(cmd *cobra.Command, name string) error {
	if meant := commandsMeant[name]; meant != "" && !cmd.HasParent() {
		return BadInput(fmt.Errorf("unknown command %q; did you mean `hospital-node %s`?", name, meant))
	}

	known := CommandNames(cmd)
	if guess := strict.DidYouMean(name, known); guess != "" {
		return BadInput(fmt.Errorf("unknown command %q%s", name, guess))
	}
	return BadInput(fmt.Errorf("unknown command %q; the commands are %s", name, strings.Join(known, ", ")))
}

// AskYes asks a question on the terminal. The end of the input is a no.
func (a *App) AskYes(question string) bool {
	fmt.Fprintf(a.Stderr, "%s [y/N] ", question)
	answer, err := bufio.NewReader(os.Stdin).ReadString('\n')
	if err != nil && answer == "" {
		fmt.Fprintln(a.Stderr, "\nStandard input has ended without an answer. Run the command in a terminal.")
	}
	return isYes(answer)
}

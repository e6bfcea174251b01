package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mattn/go-shellwords"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"consilium/cmd/hospital-node/internal/cli"
)

// This file has `client`, the forced command of an ssh key, through which an analyst without an account's rights proposes studies and reads
// their results (docs/reference/clients.md).

// remoteCommands lists the commands and flags that are allowed over ssh. None of the flags names a file, so that a remote user can
// neither read nor write one.
var remoteCommands = map[string][]string{
	"study list":      nil,
	"study variables": nil,
	"study results":   nil,
	"study propose":   {"again", "exact"},
	"study watch":     {"timeout"},
	"predict":         {"study", "title", "time", "clip", "plain", cli.AnswerFlag},
}

// sshCommand is the variable in which sshd puts the command that a person typed after `ssh HOST`.
const sshCommand = "SSH_ORIGINAL_COMMAND"

func newClient(a *cli.App) *cobra.Command {
	var home, person string
	cmd := &cobra.Command{
		Use:   "client",
		Short: "Serve a restricted set of commands over ssh",
		Long: "Runs as the forced command of one person's ssh key, and accepts only study list, study variables,\n" +
			"study propose -, study watch, study results and predict -. A study proposed this way is a draft,\n" +
			"which the other hospitals do not see until somebody else here approves it. docs/reference/clients.md explains\n" +
			"the line for authorized_keys.",
		Example:     "  restrict,command=\"hospital-node client --home /var/lib/hospital-node --as 'Statistics Unit'\" ssh-ed25519 AAAA…",
		Args:        cli.NoArgs,
		Annotations: map[string]string{cli.DropsRoot: "yes"},
		RunE: func(cmd *cobra.Command, _ []string) error {
			if person == "" {
				return cli.BadInput(errors.New("--as NAME is required: it names the owner of this key to those who approve that " +
					"person's studies"))
			}
			return runRemoteCommand(cmd.Context(), a, home, person, os.Getenv(sshCommand))
		},
	}
	cli.HomeFlag(cmd, &home)
	cmd.Flags().StringVar(&person, "as", "", "name of the person who owns the key")
	return cmd
}

// runRemoteCommand runs the command line of a remote user, who may ask questions but not approve them.
func runRemoteCommand(ctx context.Context, a *cli.App, home, person, typed string) error {
	for _, v := range os.Environ() { // sshd may let people set some, and they would act as flags
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "HOSPITAL_NODE_") {
			if err := os.Unsetenv(name); err != nil {
				return err
			}
		}
	}

	command, rest, err := parseRemoteCommand(a, typed)
	if err != nil {
		a.JSON = cli.WantsJSON(strings.Fields(typed))
		return &cli.NotAllowedError{Person: person, Typed: typed, Why: err}
	}

	// The home and the person come from authorized_keys. parseRemoteCommand has refused the flags that would override them.
	args := append(strings.Fields(command), "--home="+home)
	if command == "study propose" {
		args = append(args, "--draft", "--as="+person)
	}
	a.Remote = true
	root := newRoot(a)
	root.SetArgs(append(args, rest...))
	return root.ExecuteContext(ctx)
}

// parseRemoteCommand splits a command line into a command and its arguments, and refuses any that remoteCommands does not allow.
func parseRemoteCommand(a *cli.App, typed string) (command string, rest []string, err error) {
	parser := shellwords.NewParser()
	words, err := parser.Parse(typed)

	// The parser stops at a shell operator such as ; or |, and Position is then its index.
	if err == nil && parser.Position >= 0 {
		err = errors.New("it contains more than one command")
	}
	if err != nil {
		return "", nil, err
	}

	if len(words) == 0 {
		return "", nil, errors.New("give a command after the host name, such as study list")
	}
	if filepath.Base(words[0]) == "hospital-node" {
		words = words[1:]
	}

	// A scratch copy of the command tree parses the line, so that the check reads it exactly as the real run will.
	found, rest, err := newRoot(&cli.App{Stdout: a.Stdout, Stderr: a.Stderr}).Find(words)
	if err != nil {
		return "", nil, err
	}
	command = strings.TrimPrefix(found.CommandPath(), "hospital-node ")
	flags, ok := remoteCommands[command]
	if !ok {
		return "", nil, errors.New("this command is reserved for the hospital's own staff")
	}

	if err := found.ParseFlags(rest); err != nil {
		return "", nil, err
	}
	found.Flags().Visit(func(f *pflag.Flag) {
		if !slices.Contains(append(flags, "json", "quiet"), f.Name) {
			err = fmt.Errorf("--%s is reserved for the hospital's own staff", f.Name)
		}
	})
	if args := found.Flags().Args(); (command == "study propose" || command == "predict") && !slices.Equal(args, []string{cli.StdinName}) {
		err = fmt.Errorf("%s reads only standard input here: pass - instead of a file", command)
	}
	return command, rest, err
}

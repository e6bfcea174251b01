package main

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/golden"
	"consilium/internal/test/require"
	"consilium/node"
)

// docs/reference/cli.md is generated from the commands. Write it again with -update.
func TestCommandLineIsDocumented(t *testing.T) {
	var b strings.Builder
	b.WriteString("# Command line\n\nMade from the program by `go test ./cmd/hospital-node -run Documented -update`; do not edit.\n\n" +
		"`hospital-node help COMMAND --all` explains a command, with examples.\n\n" +
		"Exit codes: 0 ok, 1 the run failed, 2 cannot connect or not admitted, 3 timeout, 4 bad arguments or files,\n" +
		"5 internal, 6 quorum not reached.\n\n" +
		"With `--json` there is one document on standard output: `schema` (`hospital-node/COMMAND/1`), `command`, `ok`,\n" +
		"`error` (null, or `{code, message, hint, kind}`) and the command's own fields. Diagnostics and progress go to standard\n" +
		"error. A flag that is not given is taken from the environment: `--test-fraction` from `HOSPITAL_NODE_TEST_FRACTION`.\n" +
		"Some flags ignore the environment, and must be given on the command line: in `testnet up` and `study propose`, most\n" +
		"flags that describe the study, and in `demo` and `sim`, `--name`, `--purpose`, `--outcome` and `--file`.\n" +
		"No command reads `--exact` from there.\n")
	describeCommands(&b, documentedCommands(newRoot(&cli.App{})))
	describeSettings(t, &b)
	everyFlag(newRoot(&cli.App{}), func(c *cobra.Command, f *pflag.Flag) {
		if value, _ := pflag.UnquoteUsage(f); strings.Contains(value, " ") { // what stands in backquotes in its text
			t.Errorf("%s --help says --%s %s", c.CommandPath(), f.Name, value)
		}
	})
	golden.Compare(t, filepath.Join("..", "..", "docs", "reference", "cli.md"), b.String())
}

func TestTheHelpShowsSwitchesWithoutValues(t *testing.T) {
	for _, line := range []string{"--help", "status --help", "help status", "demo --help", "help demo --all", "data"} {
		var help strings.Builder
		root := newRoot(&cli.App{})
		root.SetOut(&help)
		root.SetArgs(strings.Fields(line))
		require.NoError(t, root.Execute())
		if !strings.Contains(help.String(), "\n      --") || strings.Contains(help.String(), "true|false") {
			t.Errorf("%s prints\n%s", line, &help)
		}
	}
}

func everyFlag(c *cobra.Command, look func(*cobra.Command, *pflag.Flag)) {
	c.LocalFlags().VisitAll(func(f *pflag.Flag) { look(c, f) })
	for _, sub := range c.Commands() {
		everyFlag(sub, look)
	}
}

// documentedCommands returns the commands below c that help lists.
func documentedCommands(c *cobra.Command) (commands []*cobra.Command) {
	for _, sub := range c.Commands() {
		if sub.Name() != "help" && !sub.Hidden {
			commands = append(append(commands, sub), documentedCommands(sub)...)
		}
	}
	return commands
}

// describeCommands lists each command with its own flags, and then explains the shared flags once.
func describeCommands(b *strings.Builder, commands []*cobra.Command) {
	shared := findSharedFlags(commands)
	for _, c := range commands {
		fmt.Fprintf(b, "\n## `%s`\n\n%s.\n", strings.TrimSuffix(c.UseLine(), " [flags]"), c.Short)

		own := describeFlags(c)
		var names []string
		for _, name := range slices.Sorted(maps.Keys(own)) {
			if own[name] == shared[name] {
				names = append(names, "`--"+name+"`")
				delete(own, name)
			}
		}
		writeFlagList(b, own)
		if len(names) > 0 {
			fmt.Fprintf(b, "\n[Shared](#shared-flags): %s\n", strings.Join(names, ", "))
		}
	}

	b.WriteString("\n## Shared flags\n")
	writeFlagList(b, shared)
}

// findSharedFlags returns the commonest description of each flag that several commands describe alike.
func findSharedFlags(commands []*cobra.Command) map[string]string {
	type flag struct{ name, description string }
	uses := map[flag]int{}
	shared := map[string]string{}
	for _, c := range commands {
		for name, description := range describeFlags(c) {
			f := flag{name, description}
			uses[f]++
			if uses[f] > max(1, uses[flag{name, shared[name]}]) {
				shared[name] = description
			}
		}
	}
	return shared
}

// describeSettings lists what a home's config.toml may say.
func describeSettings(t *testing.T, b *strings.Builder) {
	all, err := node.Settings{}.Explain()
	require.NoError(t, err)
	b.WriteString("\n## `config.toml`\n\n" +
		"A home's settings; the node reads them when it starts. `--data` and `--listen` override the environment, which overrides this file.\n" +
		"`hospital-node doctor` lists all, each with its origin.\n\n| setting | meaning | default | example |\n|---|---|---|---|\n")
	for _, e := range all {
		fmt.Fprintf(b, "| `%s` | %s | %s | `%s` |\n", e.Key, e.Meaning, e.Default, e.Example)
	}
}

// describeFlags returns the meaning and the default of a command's flags, by name.
func describeFlags(c *cobra.Command) map[string]string {
	descriptions := map[string]string{}
	c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		descriptions[f.Name] = f.Usage
		if !slices.Contains([]string{"", "[]", "false", "0", "0s"}, f.DefValue) {
			descriptions[f.Name] += " (default `" + f.DefValue + "`)"
		}
	})
	return descriptions
}

func writeFlagList(b *strings.Builder, descriptions map[string]string) {
	if len(descriptions) > 0 {
		b.WriteString("\n")
	}
	for _, name := range slices.Sorted(maps.Keys(descriptions)) {
		fmt.Fprintf(b, "- `--%s`: %s\n", name, descriptions[name])
	}
}

func TestTheHelpOfDemoOmitsWhatSimExplains(t *testing.T) {
	w := &workspace{t: t}
	w.expect(typeCommand(t, exitOK, "demo", "--help"), "  --without ", "  --split ")
	w.expect(typeCommand(t, exitOK, "help", "sim", "--all"), "  --shard ")

	all := typeCommand(t, exitOK, "help", "demo", "--all")
	w.expect(all, "\nReading tables:\n", "\nCryptography:\n")
	if strings.Contains(all, "--shard") || strings.Contains(all, "--optimizer") {
		t.Errorf("the help lists a flag of sweeps, or a second spelling:\n%s", all)
	}
}

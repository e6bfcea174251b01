package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"consilium/internal/test/golden"
	"consilium/internal/test/require"
	"consilium/node"
)

// docs/cli.md is generated from the commands. Write it again with -update.
func TestCommandLineIsDocumented(t *testing.T) {
	var b strings.Builder
	b.WriteString("# Command line\n\nMade from the program by `go test ./cmd/hospital-node -run Documented -update`; do not edit.\n\n" +
		"Exit codes: 0 ok, 1 the run failed, 2 cannot connect or not admitted, 3 timeout, 4 bad arguments or files,\n" +
		"5 internal, 6 quorum not reached.\n\n" +
		"With `--json` there is one document on standard output: `schema` (`hospital-node/COMMAND/1`), `command`, `ok`,\n" +
		"`error` (null, or `{code, message, hint, kind}`) and the command's own fields. Diagnostics and progress go to standard\n" +
		"error. A flag that is not given is taken from the environment: `--test-fraction` from `HOSPITAL_NODE_TEST_FRACTION`.\n" +
		"Type the flags that describe a study to `testnet up` and `study propose`, which take most of them from no variable.\n" +
		"The same holds for `--name`, `--purpose`, `--outcome` and `--file` of `demo` and `sim`.\n")
	describeCommand(&b, newRoot(&app{}))
	describeSettings(t, &b)
	everyFlag(newRoot(&app{}), func(c *cobra.Command, f *pflag.Flag) {
		if value, _ := pflag.UnquoteUsage(f); strings.Contains(value, " ") { // what stands in backquotes in its text
			t.Errorf("%s --help says --%s %s", c.CommandPath(), f.Name, value)
		}
	})
	golden.Compare(t, filepath.Join("..", "..", "docs", "cli.md"), b.String())
}

func everyFlag(c *cobra.Command, look func(*cobra.Command, *pflag.Flag)) {
	c.LocalFlags().VisitAll(func(f *pflag.Flag) { look(c, f) })
	for _, sub := range c.Commands() {
		everyFlag(sub, look)
	}
}

func describeCommand(b *strings.Builder, c *cobra.Command) {
	if c.Name() == "help" || c.Hidden {
		return
	}
	if c.HasParent() {
		fmt.Fprintf(b, "\n## `%s`\n\n%s.\n", strings.TrimSuffix(c.UseLine(), " [flags]"), c.Short)
		if c.Long != "" {
			fmt.Fprintf(b, "\n%s\n", c.Long)
		}
		if c.Example != "" {
			fmt.Fprintf(b, "\n```\n%s\n```\n", strings.ReplaceAll(c.Example, "  hospital-node", "hospital-node"))
		}
		describeFlags(b, c)
	}
	for _, sub := range c.Commands() {
		describeCommand(b, sub)
	}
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

func describeFlags(b *strings.Builder, c *cobra.Command) {
	rows := ""
	c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		value := ""
		if f.DefValue != "" && f.DefValue != "[]" && f.DefValue != "false" && f.DefValue != "0" && f.DefValue != "0s" {
			value = "`" + f.DefValue + "`"
		}
		rows += fmt.Sprintf("| `--%s` | %s | %s |\n", f.Name, strings.ReplaceAll(f.Usage, "|", "\\|"), value)
	})
	if rows != "" {
		fmt.Fprintf(b, "\n| flag | meaning | default |\n|---|---|---|\n%s", rows)
	}
}

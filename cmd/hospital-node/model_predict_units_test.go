package main

import (
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/modelcmd"
	"consilium/model/table"
)

func TestPredictNeverChoosesAUnit(t *testing.T) {
	const rows = "weight,y\n100,1\n"
	for _, mapping := range []string{"named.toml", table.MappingFile} {
		w := newTableHome(t)
		w.write("model.json", `{"question": "lm(y ~ weight)", "scale": "value", "outcome": {"variable": "y"},
			"coefficients": [{"name": "weight", "factors": [{"variable": "weight"}], "estimate": 1}],
			"dictionary": {"variables": [{"name": "weight", "range": [40, 120]}]}}`)
		w.write(mapping, "file = 'export.csv'\ncolumn.weight = 'weight / 2'\n")
		w.write("export.csv", "weight,y\n150,2\n170,4\n")
		w.addData(mapping)
		w.write("new.csv", rows)

		run := func(args ...string) (string, error) {
			var out strings.Builder
			cmd := modelcmd.NewPredict(&cli.App{Stdin: strings.NewReader(rows), Stdout: &out, Stderr: io.Discard})
			cmd.SetArgs(args)
			cmd.SilenceErrors, cmd.SilenceUsage = true, true
			err := cmd.ExecuteContext(t.Context())
			return out.String(), err
		}
		for _, file := range []string{filepath.Join(w.dir, "new.csv"), cli.StdinName} {
			out, refusal := run(file, "--home", w.dir, "--model", filepath.Join(w.dir, "model.json"))
			commands := regexp.MustCompile(`\n  hospital-node predict (.*)`).FindAllStringSubmatch(fmt.Sprint(refusal), -1)
			if out != "" || len(commands) != 2 {
				t.Fatalf("%s by %s: got %q and %v, want a refusal with two commands", file, mapping, out, refusal)
			}

			for i, want := range []string{"\n100,1,50\n", "\n100,1,100\n"} {
				if out, err := run(strings.Fields(commands[i][1])...); !strings.HasSuffix(out, want) {
					t.Errorf("%s: got %q and %v, want %q", commands[i][1], out, err, want)
				}
			}
		}
	}
}

package main

import (
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
)

func TestAProgramsOutputIsShownOnlyOnRequest(t *testing.T) {
	for _, c := range []struct {
		isVerbose bool
		out, want string
	}{
		{true, "", "bern | age 71\nbern | done\n"},
		{false, "", "The program has printed something: --verbose shows it, and --out DIR keeps it.\n"},
		{false, "out", "What the program has printed is in out/HOSPITAL/program.log.\n"},
	} {
		var stdout, stderr strings.Builder
		o := &programOutput{app: &cli.App{Stdout: &stdout, Stderr: &stderr, Verbose: c.isVerbose}}
		o.printWhereItIs(&design{traits: demoCommand, out: c.out}) // a silent program gets no line
		o.show("bern", "age 71\ndone\n")
		o.printWhereItIs(&design{traits: demoCommand, out: c.out})

		if stderr.String() != c.want || stdout.Len() > 0 {
			t.Errorf("%+v: got %q on standard error, and %q as the result", c, &stderr, &stdout)
		}
	}
}

func TestADemoShowsTheFirstErrorOfADataset(t *testing.T) {
	var stderr strings.Builder
	o := &programOutput{app: &cli.App{Stderr: &stderr}}
	o.show("bern", "loading\n"+leftOutPrefix+"KeyError: 7 [line 3 of train.py: return known[i]]\nloaded\n")
	o.show("chur", leftOutPrefix+"KeyError: 8\n")

	const want = "Warning: bern left out an example, because its Dataset raised KeyError: 7 [line 3 of train.py: return known[i]]\n"
	if stderr.String() != want {
		t.Errorf("got %q, want %q", stderr.String(), want)
	}
}

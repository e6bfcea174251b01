package main

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

const toy = "testdata/toy/toy.go"

func TestConditionsThatLackAValueAreListed(t *testing.T) {
	long.SkipIfShort(t)

	var output strings.Builder
	require.NoError(t, run("", []string{toy, toy, "--", "./testdata/toy"}, &output))

	want := toy + ":9:34: hasConsent is never false\n" +
		toy + ":13:7: age > 110 is never true\n" +
		toy + ":14:10: isStrict is never reached\n" +
		toy + ":14:22: age < 120 is never reached\n" +
		toy + ":16:72: age > 0 is never false\n" +
		"5 of 7 conditions lack a value\n"
	if _, list, _ := strings.Cut(output.String(), "\n"); list != want {
		t.Errorf("got\n%swant, after the line of go test,\n%s", &output, want)
	}

	if run("", []string{toy, "--", "./testdata/missing"}, &output) == nil {
		t.Error("tests that cannot run count as passed")
	}
}

func TestAForcedConditionMustMakeATestFail(t *testing.T) {
	long.SkipIfShort(t)

	for setting, want := range map[string]string{
		"9:21=true":   "<nil>",
		"9:21=false":  "<nil>",
		"16:83=false": "no test notices that age == barred is always false",
		"9:34=true":   "nothing was forced",
		"9:22=true":   "needs FILE:LINE:COLUMN",
		"9:21":        "needs FILE:LINE:COLUMN",
	} {
		var output strings.Builder
		if err := run(toy+":"+setting, []string{toy, "--", "./testdata/toy"}, &output); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s, after\n%s", setting, err, want, &output)
		}
	}
}

package testnet

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"consilium/internal/base/progress"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
)

// progressInto returns a printer of events as a pipe gets them.
func progressInto(lines *strings.Builder, isVerbose bool) *Progress {
	tell := func(format string, args ...any) { fmt.Fprintf(lines, format+"\n", args...) }
	return &Progress{Printer: &progress.Printer{Tell: tell, IsVerbose: isVerbose}}
}

// The sums with which nnet tests its network are not numbered as rounds of its training.
func TestProgressCountsTheRoundsOfANetwork(t *testing.T) {
	long.SkipIfShort(t)

	ward := merged(t, asking(t, "ward", "nnet(died ~ age + sex, rounds = 3)"), "aachen", "bern", "chur")

	var lines strings.Builder
	_, err := askNodes(t, ward, Options{Tell: progressInto(&lines, true).Event})
	require.NoError(t, err)

	if !regexp.MustCompile(`(?m)^round 1 of (at most )?3 (.|\n)*^round 3 of (at most )?3 .*\n(evaluate .*\n)+\z`).MatchString(lines.String()) {
		t.Error(&lines)
	}
}

// Scheme masked posts its update two phases later than the others.
func TestOnlyAHospitalThatIsKilledAfterPostingStillCounts(t *testing.T) {
	for _, c := range []struct{ scheme, phase, want string }{
		{protocol.SchemeShamir, "deal", "before"}, {protocol.SchemeShamir, "open", "after"},
		{protocol.SchemePaillier, "deal", "before"}, {protocol.SchemePaillier, "open", "after"},
		{protocol.SchemeMasked, "mask", "before"}, {protocol.SchemeMasked, "open", "after"},
	} {
		manifest := fmt.Sprintf("faults = ['kill:east@2:%s+2']\n[study]\ntask = 'synthetic'\nrounds = 4\nscheme = %q\n", c.phase, c.scheme)
		_, printed := runPrinting(t, manifest, Sim)
		if !strings.Contains(printed, "east is killed "+c.want+" posting") || strings.Contains(printed, "east still counts") != (c.want == "after") {
			t.Errorf("%+v: got\n%s", c, printed)
		}
	}
}

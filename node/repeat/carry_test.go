package repeat

import (
	"fmt"
	"strings"
	"testing"

	"consilium/node/nodetest"
	"consilium/node/study"
)

func TestAnotherCarryIsRefusedWhileAHospitalMayBeAbsent(t *testing.T) {
	const network = "\ndictionary = 'd.toml'\n[analysis]\nQ = 'nnet(sex ~ age, hidden = 2)'"
	const passes = "<nil>"

	for _, c := range []struct {
		members    int
		keys, want string
	}{
		{4, "carry = false", passes},
		{4, "carry = true", `Write carry = false, or choose another seed, or accept the disclosure with reveals = ["h1", "h2", "h3", "h4"]`},
		{4, "carry = true\nreveals = ['h4']", `reveals = ["h4", "h1", "h2", "h3"]`},
		{4, "carry = true\nreveals = ['h1', 'h2', 'h3', 'h4']", passes},
		{4, "carry = true\nsmallest_set = 4", passes},
		{4, "carry = true\nhelpers = ['h4']", passes},
		{3, "carry = true", passes},
	} {
		comparison := Comparison{
			Home:    t.TempDir(),
			Members: nodetest.Honest(t, c.members).Roster,
			Study:   parse(t, c.keys+network),
			Earlier: []*study.Study{parse(t, network)},
		}
		if got := fmt.Sprint(comparison.CheckCarry()); !strings.HasSuffix(got, c.want) {
			t.Errorf("%q among %d: got %s, want %s", c.keys, c.members, got, c.want)
		}
	}
}

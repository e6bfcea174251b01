package repeat

import (
	"fmt"
	"strings"
	"testing"
)

func TestAnotherSeedIsAdvisedOnlyWhereItDrawsTheWeights(t *testing.T) {
	for options, want := range map[string]bool{"hidden = 2": true, "redraw = TRUE": true, `optimiser = "carried-lbfgs"`: true, "rounds = 9": false} {
		s := parse(t, fmt.Sprintf("dictionary = 'd.toml'\n[analysis]\nQ = 'nnet(sex ~ age, %s)'", options))
		if advice := remedy(s); strings.Contains(advice, "seed") != want {
			t.Errorf("with %s: got %q", options, advice)
		}
	}
}

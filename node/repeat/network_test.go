package repeat

import (
	"testing"

	"consilium/node/nodetest"
	"consilium/node/study"
)

func TestWhichNetworksRepeatEachOther(t *testing.T) {
	const simple = "sex ~ ., hidden = 8, missing = 'typical', simplify = TRUE"
	network := func(carry, arguments string) *study.Study {
		return parse(t, "carry = "+carry+"\ndictionary = 'd.toml'\n[analysis]\nQ = \"nnet("+arguments+")\"")
	}
	members := nodetest.Honest(t, 4).Roster

	for _, c := range []struct {
		a, b                 string
		retraces, keepsCarry bool
	}{
		{simple, "sex ~ ., missing = mean, hidden = 8", true, true},
		{simple + ", optimiser = 'lbfgs'", simple + ", optimizer = lbfgs, rounds = 9", true, true},
		{simple, "sex ~ ., hidden = 5, missing = 'mean'", false, true},
		{simple, "sex ~ . - bmi, hidden = 16, missing = 'typical', simplify = T", false, true},
		{simple, "sex ~ age, hidden = 8, missing = 'typical'", false, true},
		{simple, "sex ~ ., missing = 'typical', simplify = TRUE", false, false}, // Adam's regression never carries
		{simple, simple + ", optimiser = 'lbfgs'", false, false},
		{simple + ", optimiser = 'lbfgs'", simple + ", optimiser = 'carried-lbfgs'", false, false},
		{simple + ", optimiser = 'carried-lbfgs'", "sex ~ ., missing = 'typical', optimiser = 'carried-lbfgs'", false, true},
		{"sex ~ ., optimiser = 'carried-lbfgs'", "sex ~ ., optimiser = 'carried-lbfgs', rounds = 9", true, true},
		{simple, simple + ", split = 'rows'", true, true},
		{simple, simple + ", fullest = TRUE", true, true},
		{simple, simple + ", ordered = list(stage = c('I', 'II', 'III'))", true, true},
		{simple, simple + ", merged = list(stage = c('I', 'III')), merged_by = list(stage = c('age'))", false, true},
		{simple, simple + ", redraw = TRUE", false, false},
		{simple, simple + ", seed = 2", false, false},
		{simple, "age ~ ., hidden = 8, missing = 'typical'", false, false},
		{"sex ~ ., hidden = 8, missing = 'typical', simplify = FALSE", "sex ~ ., hidden = 5, missing = 'typical'", false, false},
	} {
		for _, pair := range [][2]string{{c.a, c.b}, {c.b, c.a}} {
			earlier := network("false", pair[0])
			if got := Retraces(network("false", pair[1]), earlier); got != c.retraces {
				t.Errorf("%q: retraces: %v, want %v", pair, got, c.retraces)
			}

			comparison := Comparison{Home: t.TempDir(), Members: members, Study: network("false", pair[1]), Earlier: []*study.Study{earlier}}
			comparison.Study.Carry = new(true)
			if err := comparison.CheckCarry(); (err != nil) != c.keepsCarry {
				t.Errorf("%q: another carry gives %v, want a refusal: %v", pair, err, c.keepsCarry)
			}
		}
	}
}

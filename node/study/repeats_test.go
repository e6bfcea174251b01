package study

import "testing"

func TestRepeatsIgnoresSpelling(t *testing.T) {
	private := func(call string) *Study {
		s, _ := settled(t, asks("[privacy]\nepsilon = 3", call), layered, 4)
		return s
	}

	earlier := private("nnet(age > 70 ~ sex + weight, adaptive = TRUE, revision = 2)")
	for call, same := range map[string]bool{
		"nnet(age>70~sex+weight,adaptive=TRUE,revision=2)":                   true,
		"nnet((age > 70.0) ~ sex + (weight), adaptive = TRUE, revision = 2)": true,
		"nnet(age > 7e1 ~ sex + weight, adaptive = TRUE, revision = 3)":      true,
		"nnet(age > 71 ~ sex + weight, adaptive = TRUE, revision = 2)":       false,
		"nnet(age >= 70 ~ sex + weight, adaptive = TRUE, revision = 2)":      false,
		"nnet(age > 70 ~ sex + weight, adaptive = TRUE, hidden = 2)":         false,
	} {
		if got := private(call).Repeats(earlier) != nil; got != same {
			t.Errorf("%s counts as asked before: %t, want %t", call, got, same)
		}
	}
}

package study

import (
	"strings"
	"testing"
)

func TestTheBriefSaysHowManyPatientsNoiseNeeds(t *testing.T) {
	for epsilon, want := range map[string]string{"1": "about 520 patients", "8": "about 120 patients"} {
		if _, all := briefAmongFour(t, asks("[privacy]\nepsilon = "+epsilon, "lm(weight ~ age)")); !strings.Contains(all, want) {
			t.Errorf("epsilon = %s: %q is missing in %s", epsilon, want, all)
		}
	}
}

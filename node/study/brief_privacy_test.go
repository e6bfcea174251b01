package study

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

func TestTheBriefSaysHowManyPatientsNoiseNeeds(t *testing.T) {
	for epsilon, want := range map[string]string{"1": "about 520 patients", "8": "about 120 patients"} {
		if _, all := briefAmongFour(t, asks("[privacy]\nepsilon = "+epsilon, "lm(weight ~ age)")); !strings.Contains(all, want) {
			t.Errorf("epsilon = %s: %q is missing in %s", epsilon, want, all)
		}
	}
}

func TestTheBriefNamesTheClip(t *testing.T) {
	program, err := parsePrivateProgram("", "clip = 2.5\n"+withEpsilon, clippingProgram)
	require.NoError(t, err)
	var b Brief
	program.briefDPSGD(Members{Thresholds: protocol.Thresholds{Parties: 4}}, &b)

	_, network := briefAmongFour(t, asks("[privacy]\nepsilon = 1", "nnet(weight ~ age, clip = 2.5)"))
	for _, text := range []string{fmt.Sprint(b), network} {
		if want := "the length clip = 2.5."; !strings.Contains(text, want) {
			t.Errorf("got %v, want it to contain %q", text, want)
		}
	}
}

func TestTheBriefOfPrivateQuestionsHasEpsilonAndOnlyWhatWillCome(t *testing.T) {
	for question, want := range map[string]string{"table1(weight + age)": "of about 1 step.", "lm(weight ~ age)": "2 numbers in the first"} {
		_, all := briefAmongFour(t, asks("[privacy]\nepsilon = 2.5", question))
		if !strings.Contains(all, "Epsilon = 2.5 and delta = 1e-05") || !strings.Contains(all, want) {
			t.Errorf("%s: epsilon or %q is missing in %s", question, want, all)
		}
		if strings.Contains(all, "Quartiles are") || strings.Contains(all, "reveal =") {
			t.Errorf("%s is described as if it were exact: %s", question, all)
		}
	}
}

package study

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

func TestApproversSeeWhatAScriptAcceptsAsARisk(t *testing.T) {
	for _, accept := range []string{"", "accept = ['loss', 'rows']\n"} {
		s, err := parsePrivateProgram("", "", accept+clippingProgram)
		require.NoError(t, err)
		plan, err := s.ExternalPlan(protocol.Thresholds{Parties: 1})
		require.NoError(t, err)

		var b Brief
		s.briefPlan(plan, Members{Thresholds: protocol.Thresholds{Parties: 3}}, &b)
		names := func(line string) bool { return strings.Contains(line, "accepts known faults (loss, rows)") }
		if slices.ContainsFunc(b.condense(special), names) != (accept != "") {
			t.Errorf("with %q, the risks are %q", accept, b.Possible())
		}
	}
}

func TestApproversReadThatABatchNormOfTheInputsIsJoint(t *testing.T) {
	for _, key := range []string{"", "of_inputs = true\n"} {
		s, err := parsePrivateProgram("", "", clippingProgram+"\n[joint_norms]\nchannels = [2]\n"+key)
		require.NoError(t, err)
		plan, err := s.ExternalPlan(protocol.Thresholds{Parties: 1})
		require.NoError(t, err)

		var b Brief
		s.briefPlan(plan, Members{Thresholds: protocol.Thresholds{Parties: 3}}, &b)
		if text := fmt.Sprint(b.Exact); strings.Contains(text, "scales its inputs by averages over all hospitals") != (key != "") {
			t.Errorf("with %q, approvers read %s", key, text)
		}
	}
}

func TestApproversReadOfASampler(t *testing.T) {
	for _, table := range []string{"", "[loop.sampler]\npasses = 1.0\n"} {
		s, err := parsePrivateProgram("", "", clippingProgram+"\n[loop]\nepochs = 2\nbatch = 40\n"+table)
		require.NoError(t, err)
		plan, err := s.ExternalPlan(protocol.Thresholds{Parties: 1})
		require.NoError(t, err)

		var b Brief
		s.briefLoop(plan, &b)
		if text := fmt.Sprint(b.Exact); strings.Contains(text, "draws some examples more often") != (table != "") {
			t.Errorf("with %q, approvers read %s", table, text)
		}
	}
}

func TestAPrivateStudyAcceptsNothingThatMixesPatients(t *testing.T) {
	for keys, isRefused := range map[string]bool{
		"accept = ['rows']\n": true,
		"accept = ['metric']\nfaults = ['Test rows are scaled together. [metric] [mixes-patients]']\n": true,
		"accept = ['metric']\nfaults = ['F1 is no mean. [metric]']\n":                                  false,
	} {
		_, err := parsePrivateProgram("", withEpsilon, keys+clippingProgram)
		if (err != nil) != isRefused || isRefused && !strings.Contains(err.Error(), "a private study cannot accept") {
			t.Errorf("%q: %v", keys, err)
		}
	}
}

package study

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/protocol"
)

const (
	clippingProgram = "method = \"fit\"\nper_patient = \"yes\"\n" + programOfTraining
	withEpsilon     = "[privacy]\nepsilon = 3\n"
)

func parsePrivateProgram(top, settings, bundle string) (*Study, error) {
	return Parse([]byte("name = \"a\"\n"+top+withProgram+settings), func(string) ([]byte, error) { return []byte(bundle), nil })
}

func TestPrivacyRefusesWhatItWouldNotCover(t *testing.T) {
	own := clippingProgram + "[[local]]\nname = \"head\"\ndtype = \"F32\"\nshape = [1]\nkind = \"own\"\n"
	for _, c := range []struct{ top, settings, bundle, want string }{
		{"patience = 2\n", "sampling = 0.2\nclip = 2\n" + withEpsilon, clippingProgram, ""},
		{"best = \"dice\"\n", "metric_ranges = { dice = [0, 1] }\n" + withEpsilon, clippingProgram, ""},
		{"", withEpsilon, programOfTraining, "calls consilium.fit"},
		{"", withEpsilon, "method = \"fit\"\n" + programOfTraining, "older than 0.4.0"},
		{"", withEpsilon, strings.Replace(clippingProgram, "yes", "statistics", 1), "BatchNorm"},
		{"", withEpsilon, strings.Replace(clippingProgram, "yes", "unknown patients", 1), "consilium.patients()"},
		{"", withEpsilon, own, "own tensors"},
		{"", withEpsilon, "tied = { w = \"w\" }\n" + clippingProgram, "tied"},
		{"", "local_steps = 2\n" + withEpsilon, clippingProgram, "local_steps"},
		{"", "bits = 8\n" + withEpsilon, clippingProgram, "bits = 8"},
		{"", "norm = \"auto\"\n" + withEpsilon, clippingProgram, "with norm"},
		{"", "batch = 256\n" + withEpsilon, clippingProgram, "write sampling"},
		{"", "sampling = 2\n" + withEpsilon, clippingProgram, "sampling 2"},
		{"", "sampling = 0.2\n", clippingProgram, "for a study with [privacy]"},
		{"", withEpsilon + "delta = 0.1\n", clippingProgram, "delta = 0.1"},
		{"best = \"dice\"\n", withEpsilon, clippingProgram, "dice has none"},
		{"", "metric_ranges = { dice = [1, 1] }\n" + withEpsilon, clippingProgram, "lowest and the highest"},
		{"", "metric_ranges = { size = [0, 1] }\n" + withEpsilon, clippingProgram, "no mean over patients"},
	} {
		_, err := parsePrivateProgram(c.top, c.settings, c.bundle)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q with %q: %v, want %q", c.top, c.settings, err, c.want)
		}
	}
}

func TestTheNoiseOfAProgramSurvivesDropoutsAndColluders(t *testing.T) {
	seven := protocol.Thresholds{Parties: 7, Dropouts: 2}
	for top, want := range map[string]int{"": 3, "smallest_set = 7\n": 6, "colluders = 3\n": 1} {
		s, err := parsePrivateProgram(top, withEpsilon, clippingProgram)
		require.NoError(t, err)
		plan, err := s.ExternalPlan(seven)
		require.NoError(t, err)

		m := plan.Mechanism()
		epsilon := privacy.Compose(DefaultDelta, s.Charge())
		if m.Noises != want || m.Charge != s.Charge() || !(epsilon <= 3 && epsilon >= 2.99) {
			t.Errorf("%q: the noise of %d hospitals, want %d; %+v is charged as %+v", top, m.Noises, want, m.Charge, s.Charge())
		}
		if plan.Rule.Metric != "" {
			t.Errorf("by default the noisy %s chooses the model", plan.Rule.Metric)
		}
	}
}

func TestApproversReadWhatPrivacyTrusts(t *testing.T) {
	s, err := parsePrivateProgram("", withEpsilon, clippingProgram)
	require.NoError(t, err)
	four := protocol.Thresholds{Parties: 4, Dropouts: 1}
	b := s.Brief(Members{Self: "Bern", Others: []string{"Aachen", "Chur", "Dresden"}, Thresholds: four})

	all := strings.Join(append(b.Seen, b.Possible()...), " ")
	for _, fact := range b.Exact {
		all += strings.Join(fact.Lines, " ")
	}
	for _, want := range []string{"contain noise", "mixes patients", "A crash", "protects each row", "200 steps", "10 % of the training"} {
		if !strings.Contains(all, want) {
			t.Errorf("%q is missing in %s", want, all)
		}
	}
	if strings.Contains(all, "reconstruct") || strings.Contains(all, "Which hospitals can measure") {
		t.Errorf("the text is that of a study without privacy: %s", all)
	}
}

func TestPrivateUpdateThatCannotBeSentIsRefused(t *testing.T) {
	for _, c := range []struct {
		top              string
		parties, weights int
		want             string
	}{
		{"scheme = \"masked\"\n", 4, 1<<27 - 100, ""},
		{"scheme = \"masked\"\n", 4, 1 << 27, "freeze a part"},
		{"scheme = \"shamir\"\npacking = 1\n", 7, 1 << 27, "freeze a part"},
		{"scheme = \"shamir\"\npacking = 2\n", 7, 1 << 27, ""},
	} {
		s, err := parsePrivateProgram(c.top, withEpsilon, strings.Replace(clippingProgram, "[1]", fmt.Sprintf("[%d]", c.weights), 1))
		require.NoError(t, err)

		_, err = s.Settle(protocol.Thresholds{Parties: c.parties, Dropouts: 1})
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q with %d weights: %v, want %q", c.top, c.weights, err, c.want)
		}
	}
}

func TestHelpersCountInTheQuorumAndNeitherAsPatientsNorAsNoise(t *testing.T) {
	const (
		hub  = "helpers = [\"hub\"]\n"
		safe = "quorum = \"safe\"\n"
	)
	for _, c := range []struct {
		top                        string
		parties, liars             int
		members, hospitals, noises int
		refusal                    string
	}{
		{top: hub + safe, parties: 5, members: 4, hospitals: 3, noises: 2},
		{top: hub, parties: 5, members: 4, hospitals: 3, noises: 2}, // the majority of three could be two hospitals and the helper
		{top: hub, parties: 4, members: 4, hospitals: 3, noises: 2},
		{top: hub + safe, parties: 7, members: 5, hospitals: 4, noises: 3},
		{top: hub + safe + "smallest_set = 4\n", parties: 5, members: 5, hospitals: 4, noises: 3},
		{top: "helpers = [\"a\", \"b\", \"c\"]\n", parties: 9, liars: 2, members: 7, hospitals: 4, noises: 1},
		{top: hub + safe + "smallest_set = 5\n", parties: 5, refusal: "from 3 to 4"},
		{top: hub, parties: 3, refusal: "third hospital"},
	} {
		s, err := parsePrivateProgram(c.top, withEpsilon, clippingProgram)
		require.NoError(t, err)
		s.external.bundle.Values = "the untrained model"
		thresholds := protocol.Thresholds{Parties: c.parties, Liars: c.liars, Dropouts: 1}
		if _, err := s.Settle(thresholds); err != nil || c.refusal != "" {
			if err == nil || c.refusal == "" || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%+v: %v", c, err)
			}
			continue
		}

		plan, err := s.ExternalPlan(thresholds)
		require.NoError(t, err)
		got := []int{s.MinMembers(thresholds), plan.SmallestSet, s.Exposure(thresholds, 0).Aggregate, plan.Mechanism().Noises}
		if want := []int{c.members, c.hospitals, c.hospitals, c.noises}; !slices.Equal(got, want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestAPrivateProgramThatMixesPatientsIsRefused(t *testing.T) {
	mixing := "faults = ['It scales by its own rows. [mixes-patients]']\n" + clippingProgram
	for _, isStored := range []bool{false, true} {
		s, err := parsePrivateProgram("", withEpsilon, mixing)
		require.NoError(t, err)
		s.file.stored = isStored
		if _, err = s.Settle(protocol.Thresholds{Parties: 4, Dropouts: 1}); (err == nil) != isStored ||
			err != nil && !strings.Contains(err.Error(), "its own rows") {
			t.Errorf("stored = %t: got %v", isStored, err)
		}
	}
}

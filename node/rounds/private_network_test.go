package rounds

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/model/table"
	"consilium/node/nodetest"
	"consilium/node/study"
	"consilium/protocol"
)

// privateNetworkStudy returns a study of the default training, with a hidden layer so that it has every kind of sum.
func privateNetworkStudy(t *testing.T, keys string) *study.Study {
	t.Helper()
	const dictionary = "[variable]\nage = { range = [0, 1000] }\nmarker = { range = [-50, 50] }\nill = { levels = ['no', 'yes'] }\n"
	text := keys + "name = 's'\ndictionary = 'd.toml'\n[privacy]\nepsilon = 3\n[analysis]\n" +
		"Q = 'nnet(ill ~ age + marker, adaptive = TRUE, revision = 6, hidden = 8)'\n"
	s, err := study.Parse([]byte(text), func(string) ([]byte, error) { return []byte(dictionary), nil })
	require.NoError(t, err)
	return s
}

func patientsOf(s *study.Study, seed uint64, count int) *table.Table {
	random := rand.New(rand.NewPCG(seed, 0))
	rows := table.Empty(s.Variables())
	for rows.Rows = 0; rows.Rows < count; rows.Rows++ {
		age, marker := 60+10*random.NormFloat64(), random.NormFloat64()
		ill := 0.0
		if marker*marker+(age-60)/10+random.NormFloat64() > 1 {
			ill = 1
		}
		for name, x := range map[string]float64{"age": age, "marker": marker, "ill": ill} {
			rows.Columns[name] = append(rows.Columns[name], x)
		}
	}
	return rows
}

// An attacker who controls the network gets the smallest set that a round admits, and subtracts the noise of the colluders. The rest must
// hide an extreme patient at the cost that the step is charged, in the first attempt at each sum and in its retry.
func TestNoSetThatARoundAdmitsHasTooLittleNoise(t *testing.T) {
	for name, c := range map[string]struct {
		members, helpers, colluders int
		keys                        string
	}{
		"four":                    {members: 4, colluders: 1},
		"eight":                   {members: 8, colluders: 1},
		"colluders":               {members: 7, colluders: 2, keys: "colluders = 2\n"},
		"a helper":                {members: 5, helpers: 1, colluders: 1, keys: "helpers = ['h5']\n"},
		"helpers who collude":     {members: 7, helpers: 2, colluders: 2, keys: "helpers = ['h6', 'h7']\ncolluders = 2\n"},
		"a helper, and a minimum": {members: 7, helpers: 1, colluders: 1, keys: "helpers = ['h7']\nsmallest_set = 5\n"},
	} {
		t.Run(name, func(t *testing.T) {
			s := privateNetworkStudy(t, c.keys)
			thresholds := protocol.Thresholds{Parties: c.members, Dropouts: protocol.MostDropouts(c.members, 0)}
			_, err := s.Settle(thresholds)
			require.NoError(t, err)
			network, err := s.WithSampling(s.Questions(), thresholds)
			require.NoError(t, err)

			// The second table has one patient more, who is far from all others.
			with := patientsOf(s, 1, 301)
			with.Columns["age"][300], with.Columns["marker"][300], with.Columns["ill"][300] = 500, -40, 0
			without := with.Select(func(row int) bool { return row < 300 })
			update := func(rows *table.Table, state []byte, surplus int) protocol.Vector {
				words, err := PrivateNetwork{Network: network, Rows: rows}.Update(state, Draw{Surplus: surplus})
				require.NoError(t, err)
				return words
			}

			work := PrivateNetwork{Network: network}
			state, err := work.Start()
			require.NoError(t, err)
			var trained int
			var dearest float64 // the largest cost, as a share of the charge
			for sums := 0; ; sums++ {
				step, more, err := work.Next(state)
				require.NoError(t, err)
				if !more {
					break
				}
				trained = max(trained, step.Trains)
				charged := step.terms.Cost

				floor := step.RoundConfig(s, thresholds, 1).Description.SmallestSet()
				for tries := range 2 {
					smallest := step.RoundConfig(s, thresholds, tries).Description.SmallestSet()
					variance := float64(smallest-c.colluders) * privacy.Width * privacy.Width
					surplus := (&part{Study: s}).description(thresholds).Surplus(thresholds, step.forDriver(), uint32(tries))
					cost := squaredDistance(update(with, state, surplus), update(without, state, surplus)) / (2 * variance)

					what := fmt.Sprintf("sum %d, attempt %d, over %d members", step.terms.Charged, tries+1, smallest)
					if !(cost <= charged) {
						t.Errorf("%s costs ρ = %v, and is charged %v", what, cost, charged)
					}
					if smallest-c.helpers < 3 {
						t.Errorf("%s may have fewer than three with patients", what)
					}
					dearest = max(dearest, cost/charged)
				}

				// Sums of all members and of the fewest alternate, so that the next round begins from either.
				sum := make(protocol.Vector, step.Length)
				for range []int{c.members, floor}[sums%2] {
					for i, word := range update(without, state, 0) {
						sum[i] += word
					}
				}
				state, err = work.Apply(state, sum, nil)
				require.NoError(t, err)
			}

			if trained == 0 || !(dearest > 0.9) {
				t.Errorf("%d steps of training, and at most %v of a charge is used: the test would miss too little noise", trained, dearest)
			}
		})
	}
}

func squaredDistance(a, b protocol.Vector) (sum float64) {
	for i := range a {
		sum += math.Pow(float64(a[i]-b[i]), 2)
	}
	return sum
}

// An exact first sum restricts no private study, and a private count restricts no other study at all.
func TestNoisySumsAreComparedOnlyWithinTheirStudy(t *testing.T) {
	f := nodetest.New(t, protocol.Thresholds{Parties: 4, Dropouts: 1})
	exact, err := study.New(study.Study{Task: "synthetic"})
	require.NoError(t, err)
	first, second := privateNetworkStudy(t, ""), privateNetworkStudy(t, "purpose = 'another'\n")

	// ruleAfter returns the rule for the first sum of a study, in a home where an earlier one has summed three of the four.
	ruleAfter := func(earlier, later *study.Study) setRule {
		home := t.TempDir()
		open := func(s *study.Study) *Sums {
			sums, err := OpenSums(home, "table.csv", "", f.Roster, s)
			require.NoError(t, err)
			require.NoError(t, sums.loadFirstSums())
			require.NoError(t, sums.prepareRule(nil, 3))
			return sums
		}
		require.NoError(t, open(earlier).record(0, protocol.NewSet(1, 2, 3)))
		return open(later).rule
	}

	for name, c := range map[string]struct {
		earlier, later *study.Study
		isRestricted   bool
	}{
		"exact, then exact":     {exact, exact, true},
		"the same study":        {first, first, true},
		"exact, then private":   {exact, first, false},
		"private, then exact":   {first, exact, false},
		"private, then private": {first, second, false},
	} {
		if rule := ruleAfter(c.earlier, c.later); (len(rule.required)+len(rule.barred) > 0) != c.isRestricted {
			t.Errorf("%s: %v are required and %v barred, want a restriction: %v", name, rule.required, rule.barred, c.isRestricted)
		}
	}

	// The fourth member has joined since, and the others tell the proposer so.
	beforeItJoined := []EarlierSet{{Members: membersOf(f.Roster)[:3]}}
	require.NoError(t, AllowedBy(f.Roster, first, beforeItJoined))
	if AllowedBy(f.Roster, exact, beforeItJoined) == nil {
		t.Error("an exact study may add a member without the key reveals")
	}
}

package daemon

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/results"
	"consilium/node/tables"
	"consilium/protocol"
)

func TestASimplifiedNetworkOutlastsADropoutUnderEveryScheme(t *testing.T) {
	long.SkipIfShort(t)

	d := newDesk(t)
	for _, keys := range []draft{{"scheme": "'shamir'"}, {"scheme": "'masked'"}, {"scheme": "'paillier'"}, {"helpers": "['h3']"}} {
		t.Run(fmt.Sprint(keys), func(t *testing.T) {
			d.play(t, protocol.Thresholds{Parties: 5, Dropouts: 1}, 1, func(s *schedule) {
				s.stepTime.Store(int64(time.Second))
				s.begin(s.remaining, "pilot", nnetKind.with(keys), draft{"analysis": simplifiedNetwork})

				first, absent := s.remaining[0], s.remaining[4]
				s.until(func() error { return first.hasTrained("pilot", 2) })
				absent.stop()
				s.until(func() error { return first.hasTrained("pilot", 4) })
				absent.start()
				s.settle()

				for _, h := range []*hospital{first, absent} {
					text, err := os.ReadFile(filepath.Join(results.Folder(h.dir, "pilot"), "results.json"))
					require.NoError(s.t, err)
					if !strings.Contains(string(text), "hidden units instead of 60") {
						s.t.Errorf("%s has no simplified network: %s", h.name, text)
					}
				}
			})
		})
	}
}

func TestAnAdaptiveRegressionOutlastsARestartUnderEveryScheme(t *testing.T) {
	long.SkipIfShort(t)

	d := newDesk(t)
	for _, scheme := range []string{"'shamir'", "'masked'", "'paillier'"} {
		t.Run(scheme, func(t *testing.T) {
			d.play(t, protocol.Thresholds{Parties: 4, Dropouts: 1}, 1, func(s *schedule) {
				s.begin(s.remaining, "pilot", adaptiveKind, draft{"scheme": scheme, "privacy.epsilon": "6.0"})

				first, absent := s.remaining[0], s.remaining[3]
				s.until(func() error { return first.hasTrained("pilot", 2) })
				absent.stop()
				s.until(func() error { return first.hasTrained("pilot", 4) })
				absent.start()
				s.settle()

				for _, h := range []*hospital{first, absent} {
					text, err := os.ReadFile(filepath.Join(results.Folder(h.dir, "pilot"), "results.json"))
					require.NoError(s.t, err)
					if !strings.Contains(string(text), "Inputs: age.") {
						s.t.Errorf("%s has no model: %s", h.name, text)
					}
				}
			})
		})
	}
}

func TestAPopulationWithoutOnePatientsManyRowsDrawsAWarning(t *testing.T) {
	long.SkipIfShort(t)

	rows := "patient_id,age,back\n"
	for i := range 60 {
		rows += fmt.Sprintf("P%d,%d,%s\n", i, 30+i, []string{"no", "yes"}[i%2])
	}
	for visit := range 12 {
		rows += fmt.Sprintf("P99,%d,no\n", 95+visit)
	}

	d := newDesk(t)
	d.put("dictionary.toml", []byte(dictionary+"younger = 'age < 95'\n"))
	d.play(t, four, 1, func(s *schedule) {
		added, err := tables.Add(s.t.Context(), s.members[0].dir, d.put("table.csv", []byte(rows)))
		require.NoError(s.t, err)
		s.remaining[0].useTable(export{hash: added.Table.Hash, rows: 72, selected: map[string]int{"'younger'": 60}})
		s.begin(s.remaining, "first", nnetKind, nil)
		s.settle()

		second := nnetKind.with(draft{"population": "'younger'"}).text(occasion{name: "second", rounds: 1, seed: 1})
		shown, err := d.propose(s.members[0], second)
		require.NoError(s.t, err)
		if !strings.Contains(strings.Join(strings.Fields(shown.Text), " "), "leaves out 1 of your patients") {
			s.t.Errorf("there is no warning in\n%s", shown.Text)
		}
		s.settle()
	})
}

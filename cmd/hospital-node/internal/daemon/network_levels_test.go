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

const (
	stagedDictionary = "[variable]\nage = { range = [18, 110], step = 1 }\nback = { levels = ['no', 'yes'] }\n" +
		"stage = { levels = ['I', 'II', 'III', 'untested'] }\nreceptor = { levels = ['negative', 'positive', 'untested'] }\n"

	levelLists = `ordered = list("stage" = c("I", "II", "III")), merged = list("receptor" = c("positive", "untested")), ` +
		`merged_by = list("receptor" = c("stage"))`
)

// stagedNetwork returns the key for a regression with the options of --outcome, and some further ones.
func stagedNetwork(options string) draft {
	return draft{"analysis": strings.Replace(simplifiedNetwork, "hidden = 60", options, 1)}
}

// addStagedTables gives every hospital a table in which two inputs share a level. Only three patients of the first have stage III.
func (d *desk) addStagedTables(s *schedule) {
	d.put("dictionary.toml", []byte(stagedDictionary))
	for at, h := range s.hospitals {
		rows := "patient_id,age,back,stage,receptor\n"
		for i := range 80 {
			levels := []string{"I,negative", "I,positive", "II,negative", "II,positive", "untested,untested"}[i%5]
			if at == 0 && i < 3 {
				levels = "III,negative"
			}
			rows += fmt.Sprintf("P%d,%d,%s,%s\n", i, 30+(7*i+at)%53, []string{"no", "yes"}[i%2], levels)
		}

		added, err := tables.Add(s.t.Context(), h.dir, d.put("table.csv", []byte(rows)))
		require.NoError(s.t, err)
		h.useTable(export{hash: added.Table.Hash, rows: 80})
	}
}

func TestJoinedAndMergedLevelsOutlastADropoutUnderEveryScheme(t *testing.T) {
	long.SkipIfShort(t)

	d := newDesk(t)
	for _, keys := range []draft{{"scheme": "'shamir'"}, {"scheme": "'masked'"}, {"scheme": "'paillier'"}, {"helpers": "['h3']"}} {
		t.Run(fmt.Sprint(keys), func(t *testing.T) {
			d.play(t, protocol.Thresholds{Parties: 5, Dropouts: 1}, 1, func(s *schedule) {
				d.addStagedTables(s)
				s.stepTime.Store(int64(time.Second))
				s.begin(s.remaining, "pilot", nnetKind.with(keys), stagedNetwork(levelLists))

				first, absent := s.remaining[0], s.remaining[4]
				s.until(func() error { return first.hasTrained("pilot", 2) })
				absent.stop()
				s.until(func() error { return first.hasTrained("pilot", 4) })
				absent.start()
				s.settle()

				for _, h := range []*hospital{first, absent} {
					text, err := os.ReadFile(filepath.Join(results.Folder(h.dir, "pilot"), "results.json"))
					require.NoError(s.t, err)
					for _, want := range []string{"stage = III counts as II,", "receptor = untested from positive"} {
						if !strings.Contains(string(text), want) {
							s.t.Errorf("the results of %s lack %q: %s", h.name, want, text)
						}
					}
				}
			})
		})
	}
}

func TestTrainingAgainWithAnOrderWarnsTheHospitalWithTheRareStage(t *testing.T) {
	long.SkipIfShort(t)

	d := newDesk(t)
	d.play(t, four, 1, func(s *schedule) {
		d.addStagedTables(s)
		s.begin(s.remaining, "first", nnetKind, stagedNetwork("decay = 1"))
		s.settle()

		second := nnetKind.with(stagedNetwork("decay = 1, " + levelLists)).text(occasion{name: "second", rounds: 1, seed: 1})
		shown, err := d.propose(s.members[0], second)
		require.NoError(s.t, err)
		if !strings.Contains(strings.Join(strings.Fields(shown.Text), " "), "may read stage differently for 3 of your patients") {
			s.t.Errorf("there is no warning in\n%s", shown.Text)
		}

		s.until(func() error {
			shown, err = s.members[1].client.Show(s.t.Context(), "second", "")
			return err
		})
		if strings.Contains(shown.Text, "Compared with") {
			s.t.Errorf("a hospital without that stage is warned:\n%s", shown.Text)
		}
		s.settle()
	})
}

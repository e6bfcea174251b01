package daemon

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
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

		// With test patients, chance would decide which levels are small on one side.
		s.begin(s.remaining, "first", nnetKind, stagedNetwork("test = 0"))
		s.settle()

		second := nnetKind.with(stagedNetwork("test = 0, " + levelLists)).text(occasion{name: "second", rounds: 1, seed: 1})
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

// forgetCodings leaves in a home's memory of its patients only what release 0.13.0 would certainly have stored.
func forgetCodings(t *testing.T, home string) {
	file := filepath.Join(home, "used.jsonl")
	text, err := os.ReadFile(file)
	require.NoError(t, err)

	lines := slices.DeleteFunc(strings.SplitAfter(string(text), "\n"), func(line string) bool {
		return analysis.IsListing(line) || strings.Contains(line, analysis.ExposedCondition(""))
	})
	require.NoError(t, os.WriteFile(file, []byte(strings.Join(lines, "")), 0o600))
}

func TestTrainingAgainIsComparedWithTheCallAndDictionaryOfAnEarlierRelease(t *testing.T) {
	long.SkipIfShort(t)

	const (
		shared   = "[variable]\nage = { range = [18, 110], step = 1 }\nback = { levels = ['no', 'yes'] }\n"
		staged   = shared + "stage = { levels = ['I', 'II', 'III'] }\nspread = { levels = ['no', 'yes'] }\n"
		numeric  = shared + "shock = { range = [0, 10], step = 1 }\n"
		listed   = shared + "shock = { levels = ['0', '1', '9'] }\n"
		flag     = shared + "shock = { levels = ['0', '1'] }\n"
		call     = "{ net = 'nnet(back ~ %s, missing = \"typical\", simplify = TRUE, tolerant = TRUE, rounds = 2, test = 0)' }"
		ordering = `, ordered = list(stage = c("I", "II", "III"))`
		merging  = `, merged = list(stage = c("I", "III")), merged_by = list(stage = c("spread"))`
	)
	d := newDesk(t)
	for _, c := range []struct{ dictionaryBefore, before, dictionaryNow, now, want string }{
		{staged, "." + ordering + merging, staged, ". - spread" + ordering, "may read stage differently for 1 of your patients"},
		{numeric, ".", listed, ".", "may read shock differently for 2 of your patients"},
		{staged, ". - spread" + ordering, staged, "." + ordering + merging, "may read stage differently for 1 of your patients"},
		{numeric, ".", flag, ".", "may read shock differently for 2 of your patients"},
	} {
		d.play(t, four, 1, func(s *schedule) {
			// Only the first hospital has exceptions: one flag without its stage, and two unknown codes.
			for at, h := range s.hospitals {
				rows := "patient_id,age,back,stage,spread,shock\n"
				for i := range 80 {
					values := []string{"I,no,0", "II,no,1", "III,yes,0", "I,no,1", "II,no,"}[i%5]
					if at == 0 && i < 2 {
						values = []string{"I,yes,9", "II,no,9"}[i]
					}
					rows += fmt.Sprintf("P%d,%d,%s,%s\n", i, 30+(7*i+at)%53, []string{"no", "yes"}[i%2], values)
				}

				added, err := tables.Add(t.Context(), h.dir, d.put("table.csv", []byte(rows)))
				require.NoError(s.t, err)
				h.useTable(export{hash: added.Table.Hash, rows: 80})
			}

			d.put("dictionary.toml", []byte(c.dictionaryBefore))
			s.begin(s.remaining, "first", nnetKind, draft{"analysis": fmt.Sprintf(call, c.before)})
			s.settle()
			forgetCodings(t, s.members[0].dir)
			forgetCodings(t, s.members[1].dir)

			d.put("dictionary.toml", []byte(c.dictionaryNow))
			second := nnetKind.with(draft{"analysis": fmt.Sprintf(call, c.now)}).text(occasion{name: "second", rounds: 1, seed: 1})
			shown, err := d.propose(s.members[0], second)
			require.NoError(s.t, err)
			if !strings.Contains(strings.Join(strings.Fields(shown.Text), " "), c.want) {
				s.t.Errorf("want %q in\n%s", c.want, shown.Text)
			}

			s.until(func() error {
				shown, err = s.members[1].client.Show(s.t.Context(), "second", "")
				return err
			})
			if strings.Contains(shown.Text, "Compared with") {
				s.t.Errorf("a hospital without exceptions is warned:\n%s", shown.Text)
			}
			s.settle()
		})
	}
}

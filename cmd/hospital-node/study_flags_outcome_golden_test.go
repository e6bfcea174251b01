package main

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/draft"

	"consilium/internal/base/words"
	"consilium/internal/test/golden"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/node/study"
)

// A repeated line finds its study by the bytes of its name, call and remark, and a private line that misses it pays again. If these golden
// files change, raise the computation number, after which such a line stops and asks for --again.

// combinations returns every command line with one choice from each list.
func combinations(lists ...[]string) (lines []string) {
	if len(lists) == 0 {
		return []string{""}
	}
	for _, first := range lists[0] {
		for _, rest := range combinations(lists[1:]...) {
			lines = append(lines, strings.TrimSpace(first+" "+rest))
		}
	}
	return lines
}

// exactUnlessPrivate adds --exact to a line without --privacy.
func exactUnlessPrivate(line string) string {
	if strings.Contains(line, "--privacy") {
		return line
	}
	return line + " --exact"
}

// callLegend has calls with their remarks, by a short hash.
type callLegend map[string]string

func (l callLegend) keyOf(c outcome.WrittenCall) string {
	text := c.Text + strings.ReplaceAll(c.Remark, "\n", `\n`)
	key := fmt.Sprintf("%x", sha256.Sum256([]byte(text)))[:6]
	l[key] = text
	return key
}

func TestTheCallsOfOutcomeKeepTheirBytes(t *testing.T) {
	t.Parallel()
	dictionary := strings.Replace(scoreDictionary, "e = {range = [0, 9]}", "e = {range = [0, 9], step = 1}", 1) +
		"day = {range = [2020-01-01, 2021-01-01]}\n"
	folder, err := draft.New(draft.Dictionary{Text: []byte(dictionary)})
	require.NoError(t, err)
	defer folder.Remove()

	export := strings.Replace(strings.ReplaceAll(scores(true), "\n", ",2020-05-05\n"), "2020-05-05", "day", 1)
	rows, _, err := table.Read([]byte(export), &table.Mapping{}, folder.Data.Dictionary)
	require.NoError(t, err)
	folder.Data.Tables = []*table.Table{rows}

	var out strings.Builder
	legend := callLegend{}
	for _, line := range combinations(
		[]string{"", "t.csv --away 0"},
		[]string{"--outcome y", "--outcome 'Surv(e, y)'"},
		[]string{"", "--privacy 3"},
		[]string{"", "--reveal coefficients", "--reveal answer"},
		[]string{"", "--model mlp"},
		[]string{"", "--rounds 7", "--rate 0.5", "--decay 2", "--test-fraction 0", "--without c"},
	) {
		command := proposeCommand
		if strings.Contains(line, "--away") {
			command = sweepCommand
		}

		d, _, err := parseDesign(t, command, exactUnlessPrivate(line))
		if err != nil || folder.Write(d.request()) != nil {
			continue
		}

		fmt.Fprintf(&out, "%s\n%s", line, fmt.Sprintln("   ", folder.GeneratedName, legend.keyOf(folder.Model.Call)))
	}

	for _, key := range slices.Sorted(maps.Keys(legend)) {
		fmt.Fprintln(&out, key, legend[key])
	}
	golden.Compare(t, "testdata/outcome_calls.golden", out.String())
}

// oddHeaders returns an export whose headers need quotes, resemble each other, or read as formulas.
func oddHeaders() string {
	random := rand.New(rand.NewPCG(1, 1))
	text := "Age,died,Died in ICU,stay,Length of stay,CRP (mg/l),stay>7,30-day,Größe,alk.phos,hospital,grade,course,a==b,log(dose)\n"
	for range 180 {
		n := random.IntN
		text += fmt.Sprintf("%d,%d,%d,%d,%d,%d,%d,%d,%d,%d,%d,%d,%s,%d,%d\n", 30+n(60), n(2), n(2), 1+n(40), 1+n(40), n(90), n(2), n(2),
			150+n(50), n(99), n(2), 1+n(3), []string{"stable", "relapse"}[n(2)], n(2), n(30))
	}
	return text
}

var outcomeSpellings = []string{
	"died", "DIED", "`died`", " died", "Age", "age", "Died in ICU", "died in icu", "`Died in ICU`", "died_in_icu", "Died.in.ICU",
	"CRP (mg/l)", "`CRP (mg/l)`", "crp", "CRP", "CRP (mg/dl)", "30-day", "`30-day`", "Größe", "groesse", "alk.phos", "alk_phos",
	"hospital", "hospital > 0", "log(dose)", "log(stay)", "stay>7", "`stay>7`", "stay > 7", "stay < 7", "stay_7", "a==b", "`a==b`",
	"stay > 20", "stay>20", "stay  >=  20", "STAY <= 20", "20 < stay", "(stay > 20)", "I(stay > 20)", "`stay > 20`", "`stay` > 20",
	"20 < `stay`", "stay > Age", "stay > 20 & died == 1", "grade != 1", "grade == 1", "died==1", "length_of_stay > 20", "crp > 50",
	"`Length of stay` > 20", "20 < `Length of stay`", "Length of stay > 20", "`CRP (mg/l)` > 50", "`Died in ICU` == 1", "CRP (mg/l) > 50",
	"course", `course == "relapse"`, "course=='relapse'", `Course != "stable"`, "factor(grade)", "factor( Grade )", "as.factor(grade)",
	"factor(grade, levels = c(1, 2, 3))", "Surv(stay, died)", "Surv(stay,died==1)", "Surv(`Length of stay`, `Died in ICU`)",
	"Surv(time = stay, event = died)", `Surv(stay, course == "relapse")`, "unknown",
}

func TestEverySpellingOfAnOutcomeKeepsItsCall(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()
	file := writeTables(t, oddHeaders())

	demo := func(line string) (*draft.Folder, error) {
		d, _, err := parseDesign(t, demoCommand, file+line)
		if err != nil {
			return nil, err
		}
		folder, err := draft.Rehearse(t.Context(), d.request(), d.draftTables(d.tables))
		folder.Remove()
		return folder, err
	}

	var out strings.Builder
	for _, spelling := range outcomeSpellings {
		for _, line := range combinations([]string{"--outcome " + words.Shell(spelling)}, []string{"", "--privacy 3"}) {
			fmt.Fprintln(&out, line)
			d, _, err := parseDesign(t, proposeCommand, exactUnlessPrivate(line))
			if err != nil {
				continue
			}

			proposed, s, err := proposalAt(t, d, words.SplitCommand(file)[0])
			rehearsed, refusal := demo(exactUnlessPrivate(line))
			if (err == nil) != (refusal == nil) || err == nil && !reflect.DeepEqual(rehearsed.Keys, proposed.Keys) {
				t.Errorf("%s: a proposal (%v) and a rehearsal (%v) differ", line, err, refusal)
			}
			if err != nil {
				continue
			}

			if got := study.QuestionsInOrder(s.Analysis)[0]; got != proposed.Model.Call.Text {
				t.Errorf("%s proposes %s, but prints %s", line, got, proposed.Model.Call.Text)
			}
			model, _, _ := strings.Cut(proposed.Model.Call.Text, ", missing") // the other test has the options
			fmt.Fprintln(&out, "   ", "propose", s.Name, strings.Replace(model, ", revision = 6", "", 1))
		}
	}
	golden.Compare(t, "testdata/outcome_spellings.golden", out.String())
}

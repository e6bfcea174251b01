package service

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/cases"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// wardOfTwo are the dictionary and two tables, each of two of the ward's hospitals.
func wardOfTwo(t *testing.T) (dictionary []byte, tables [2]string) {
	t.Helper()
	file, files := cases.Ward(t, t.TempDir())
	dictionary, err := os.ReadFile(file)
	require.NoError(t, err)
	for i := range tables {
		first, err := os.ReadFile(files[2*i])
		require.NoError(t, err)
		second, err := os.ReadFile(files[2*i+1])
		require.NoError(t, err)
		_, rows, _ := strings.Cut(string(second), "\n")
		tables[i] = filepath.Join(t.TempDir(), "table.csv")
		require.NoError(t, os.WriteFile(tables[i], slices.Concat(first, []byte(rows)), 0o600))
	}
	return dictionary, tables
}

// ask proposes a study of questions at the first hospital.
func (f *federation) ask(dictionary []byte, name, more string) (*Shown, *study.Study, error) {
	f.t.Helper()
	text := []byte("name = \"" + name + "\"\ndictionary = \"dictionary.toml\"\n" + more)
	parsed, err := study.Parse(text, func(string) ([]byte, error) { return dictionary, nil })
	require.NoError(f.t, err)
	shown, err := NewClient(f.Homes[0]).Propose(f.t.Context(), Wanted{
		Accept: exactly,
		Person: "L. Keller",
		Files:  map[string][]byte{"dictionary.toml": dictionary, proposal.StudyFile: text},
	})
	return shown, parsed, err
}

// answersOf are those that hospital i has kept.
func (f *federation) answersOf(i int, s *study.Study) []analysis.Answer {
	f.t.Helper()
	data, err := os.ReadFile(filepath.Join(f.Homes[i], "results", s.Name, "state"))
	require.NoError(f.t, err)
	var known analysis.Known
	require.NoError(f.t, known.UnmarshalBinary(data))
	return s.Questions().Answer(known)
}

// Two hospitals answer a regression. What opens sums is refused before the other sees it, and where a question tells
// a few patients of one hospital apart, that hospital reads it, and the other does not.
func TestTwoHospitals(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 2)
		dictionary, files := wardOfTwo(t)
		for i, file := range files {
			_, err := tables.Add(t.Context(), f.Homes[i], file)
			require.NoError(t, err)
		}
		propose := func(name, more string) (*Shown, *study.Study, error) { return f.ask(dictionary, name, more) }
		for more, want := range map[string]string{
			"[analysis]\na = \"table1(age ~ arm)\"\n":                            "invite a third hospital",
			"reveal = \"coefficients\"\n[analysis]\na = \"table1(age ~ arm)\"\n": "a: this reveals sums over all hospitals",
			"[analysis]\na = \"glm(readmitted ~ age, binomial)\"\n":              "write reveal = \"coefficients\" into the study",
		} {
			if _, _, err := propose("refused", more); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want an error with %q", more, err, want)
			}
		}
		if all, err := NewClient(f.Homes[1]).List(t.Context()); err != nil || len(all) > 0 {
			t.Errorf("the other hospital has %v, %v", all, err)
		}

		answer := func(name, question, here string) analysis.Answer {
			shown, parsed, err := propose(name, "reveal = \"coefficients\"\n[analysis]\na = \""+question+"\"\n")
			require.NoError(t, err)
			if !strings.Contains(shown.Text, "split into secret shares. No patient's record leaves") ||
				!strings.Contains(shown.Text, "With the help of a third member without patients") {
				t.Errorf("%s", shown.Text)
			}
			if few := "of this hospital's patients apart"; here != "" && !strings.Contains(shown.Text, here) || here == "" &&
				strings.Contains(shown.Text, few) {
				t.Errorf("%s\ndoes not say %q", shown.Text, here)
			}
			f.answerAll(name, 1)
			for i := range 2 {
				f.wait(i, name, proposal.Finished)
			}
			f.sameResults(name, 0, 1)
			return f.answersOf(0, parsed)[0]
		}
		if a := answer("bmi", "lm(bmi ~ age + sex)", ""); a.Refused != "" || len(a.Terms) != 3 || math.IsNaN(float64(a.Terms[1].StdError)) {
			t.Errorf("%+v", a)
		}
		a := answer("cells", "lm(bmi ~ pain*smoker*arm)", "of this hospital's patients apart (")
		if !strings.HasPrefix(a.Refused, "too few patients") || strings.Contains(a.Refused, "pain") {
			t.Errorf("%+v", a)
		}
	})
}

// Two hospitals fit a regression with the help of a member that has no table, and nothing else. Where it is not named as a helper,
// and where a hospital with patients is, the study is refused.
func TestTwoHospitalsAndAHelper(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		dictionary, files := wardOfTwo(t)
		for i, file := range files {
			_, err := tables.Add(t.Context(), f.Homes[i], file)
			require.NoError(t, err)
		}
		names := f.services[0].memberNames()
		const shares, fit = "reveal = \"coefficients\"\n", "[analysis]\na = \"lm(bmi ~ age + sex)\"\n"
		helpers := func(name string) string { return "helpers = [\"" + name + "\"]\n" }
		for more, want := range map[string]string{
			shares + helpers(names[2]) + "[analysis]\na = \"table1(age ~ arm)\"\n": "a: this reveals sums over all hospitals",
			shares + helpers(names[2]+"x") + fit:                                   "did you mean",
		} {
			if _, _, err := f.ask(dictionary, "refused", more); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want an error with %q", more, err, want)
			}
		}

		shown, parsed, err := f.ask(dictionary, "bmi", shares+helpers(names[2])+fit)
		require.NoError(t, err)
		if want := "helps to compute without patients"; !strings.Contains(shown.Text, want) {
			t.Errorf("got %s, want it to contain %q", shown.Text, want)
		}
		f.wait(2, "bmi", proposal.Asked)
		there, err := NewClient(f.Homes[2]).Show(t.Context(), "bmi", "")
		require.NoError(t, err)
		if len(there.Reasons) > 0 || !strings.Contains(there.Text, "This hospital only helps the others to compute.") {
			t.Errorf("%s", there.Text)
		}
		f.answer(1, "bmi", true)
		rules := []byte("help = { name = \"L. Meier\", reason = \"we help\" }\n")
		require.NoError(t, os.WriteFile(filepath.Join(f.Homes[2], policy.File), rules, 0o600))
		for i := range 3 {
			f.wait(i, "bmi", proposal.Finished)
		}
		f.sameResults("bmi", 0, 1, 2)
		if a := f.answersOf(2, parsed)[0]; a.Refused != "" || len(a.Terms) != 3 || math.IsNaN(float64(a.Terms[1].StdError)) {
			t.Errorf("%+v", a)
		}

		// Both results tell what the second hospital has.
		_, _, err = f.ask(dictionary, "less", shares+helpers(names[1])+fit)
		if want := "own totals"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	})
}

// Three hospitals make a table while a fourth member without one helps: their totals are over three, and no smaller.
func TestThreeHospitalsAndAHelper(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		file, files := cases.Ward(t, t.TempDir())
		dictionary, err := os.ReadFile(file)
		require.NoError(t, err)
		for i := range 3 {
			_, err := tables.Add(t.Context(), f.Homes[i], files[i])
			require.NoError(t, err)
		}
		_, parsed, err := f.ask(dictionary, "ages", "helpers = [\"h4\"]\ntick = \"20ms\"\n[analysis]\na = \"table1(age ~ sex)\"\n")
		require.NoError(t, err)
		f.answerAll("ages", 1, 2, 3)
		for i := range 4 {
			f.wait(i, "ages", proposal.Finished)
		}
		f.sameResults("ages", 0, 1, 2, 3)
		if a := f.answersOf(3, parsed)[0]; a.Refused != "" || a.Rows.Used == 0 {
			t.Errorf("%+v", a)
		}
		events, err := record.Read(f.Homes[0])
		require.NoError(t, err)
		for _, e := range events {
			if e.Kind == record.Round && (len(e.Included) != 3 || !slices.Equal(e.Helpers, []string{"h4"})) {
				t.Errorf("%s", e.Sentence())
			}
		}
	})
}

package service

import (
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/cases"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/node/record"
	"consilium/node/store"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// A study of whose regressions only coefficients open is proposed like any other. It says how many numbers
// open, and has the answers of the same study by sums.
func TestAStudyOfCoefficientsIsProposed(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		dictionary, files := cases.Ward(t, t.TempDir())
		text, err := os.ReadFile(dictionary)
		require.NoError(t, err)
		for i, file := range files {
			_, err := tables.Add(t.Context(), f.Homes[i], file)
			require.NoError(t, err)
		}
		terms := map[string][]analysis.Term{}
		propose := func(name, more string) string {
			own := []byte("name = \"" + name + "\"\ndictionary = \"dictionary.toml\"\ntick = \"20ms\"\n" + more +
				"[analysis]\nReadmission = \"glm(readmitted ~ age + hba1c + smoker, binomial)\"\nBMI = \"lm(bmi ~ age + sex)\"\n" +
				"Patients = \"table1(age ~ arm)\"\n")
			wanted := Wanted{Person: "L. Keller", Files: map[string][]byte{"dictionary.toml": text, proposal.StudyFile: own}}
			shown, err := NewClient(f.Homes[1]).Propose(t.Context(), wanted)
			require.NoError(t, err)
			f.answerAll(shown.Name, 0, 2, 3)
			for i := range 4 {
				f.wait(i, shown.Name, proposal.Finished)
			}
			f.sameResults(shown.Name, 0, 1, 2, 3)
			parsed, err := study.Parse(own, func(string) ([]byte, error) { return text, nil })
			require.NoError(t, err)
			data, err := os.ReadFile(filepath.Join(f.Homes[0], "results", name, "state"))
			require.NoError(t, err)
			var known analysis.Known
			require.NoError(t, known.UnmarshalBinary(data))
			for _, answer := range parsed.Questions().Answer(known) {
				if answer.Refused != "" {
					t.Errorf("%s is refused: %s", answer.Question, answer.Refused)
				}
				terms[name] = append(terms[name], answer.Terms...)
			}
			return shown.Text
		}
		for shown, want := range map[string]string{
			propose("sums", ""):                             "23 totals in each step that lead there. With reveal =",
			propose("alone", "reveal = \"coefficients\"\n"): "related to the outcome: 5 numbers in each step",
			propose("answer", "reveal = \"answer\"\n"):      "and how precise that is: 10 numbers. No step opens that leads there",
		} {
			if !strings.Contains(shown, want) {
				t.Errorf("%s\ndoes not say %s", shown, want)
			}
		}
		for name, near := range map[string]float64{"alone": 1e-5, "answer": 1e-2} {
			if len(terms["sums"]) != 8 || len(terms[name]) != 8 {
				t.Fatalf("%v", terms)
			}
			for i, want := range terms["sums"] {
				got := terms[name][i]
				if got.Term != want.Term || !(math.Abs(float64(got.Estimate-want.Estimate)) <= near*float64(want.StdError)) ||
					!(math.Abs(float64(got.StdError/want.StdError-1)) <= near) {
					t.Errorf("%s: %+v, and by sums %+v", name, got, want)
				}
			}
		}
		asked, err := store.ReadUsed(f.Homes[0])
		if err != nil || len(asked) < 2 || asked[0].Study != "sums" || asked[len(asked)-1].Study != "answer" {
			t.Errorf("the hospital remembers %+v", asked)
		}
		if v, err := record.Verify(f.Homes[0]); err != nil || v.FirstBad != 0 {
			t.Errorf("%+v, %v", v, err)
		}
	})
}

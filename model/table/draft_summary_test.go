package table

import (
	"regexp"
	"strings"
	"testing"
)

// A proposer reads the summary in place of the draft, so it must have every text and number that the draft takes from the table.
func TestTheSummaryOfADraftOmitsNothing(t *testing.T) {
	d := &Dictionary{Missing: []string{"", "k.A."}, Variables: []Variable{
		{Name: "crp", Label: "CRP on arrival", Unit: "mg/l", Range: [2]float64{0.5, 410}, Step: 0.25, Magnitude: 13, Skewed: true, Missing: []string{"999"}},
		{Name: "days", Label: "days", Range: NoRange, NinthDecile: 1700},
		{Name: "seen", Label: "seen", Range: [2]float64{18262, 18628}, Date: true},
		{Name: "smoker", Label: "smoker", Levels: []string{"never", "former"}},
		{Name: "scan", Label: "scan", File: []string{"png"}},
	}}
	questions := map[string]string{"days": "does 8888 mean missing?"}
	summary := d.summary("bern.csv", questions)

	_, text, _ := strings.Cut(d.text("bern.csv", questions), "[variable]")
	for _, word := range append(regexp.MustCompile(`[\w./-]+`).FindAllString(text, -1), "bern.csv", "k.A.") {
		isWorded := word == "range" || word == "magnitude" || strings.HasSuffix(word, "4294967296")
		if !isWorded && !strings.Contains(summary, word) {
			t.Errorf("the summary lacks %q:\n%s", word, summary)
		}
	}
}

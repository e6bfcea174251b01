package migrate

import (
	"math"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/report"
	"consilium/model/table"
	"consilium/node/results"
)

// An old study never gets figures that it did not have.
func TestAnswersAreThoseOfTheStudy(t *testing.T) {
	answer := func(accuracy, auc float64) []analysis.Answer {
		return []analysis.Answer{{Question: "nnet(died ~ age)", Rows: &analysis.Rows{Used: 94}, Note: "Near.",
			Glance: map[string]analysis.Number{"accuracy": analysis.Number(accuracy), "auc": analysis.Number(auc)}}}
	}
	folder := t.TempDir()
	require.NoError(t, results.Answers(folder, report.Page{Name: "old", Dictionary: &table.Dictionary{}, Answers: answer(0.7, 0.8)}))
	without := answer(0.7+1e-15, 0) // an earlier version told more
	delete(without[0].Glance, "auc")
	without[0].Note = "Worded anew."
	without[0].Rows.About = true
	for _, c := range []struct {
		answers []analysis.Answer
		refused bool
	}{{answer(0.7, 0.8), false}, {without, false}, {answer(0, 0.8), true}} {
		c.answers[0].Glance["nevent"] = 0 // which only a later version asks for
		agree := reconcile(folder, c.answers)
		if got := c.answers[0]; agree == c.refused || (got.Refused != "") != c.refused || len(got.Glance) > 2 || c.refused && got.Glance != nil {
			t.Errorf("%+v", got)
		}
	}
}

func TestARefusalMayBeWordedAnew(t *testing.T) {
	refusal := func(why string) []analysis.Answer {
		return []analysis.Answer{{Question: "nnet(died ~ age)", Refused: why}}
	}
	folder := t.TempDir()
	require.NoError(t, results.Answers(folder, report.Page{Name: "old", Dictionary: &table.Dictionary{}, Answers: refusal("too large")}))

	const want = "too large, with advice"
	answers := refusal(want)
	reconcile(folder, answers)
	if got := answers[0].Refused; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNoiseThatWasWrittenAsMissingValuesContradictsNothing(t *testing.T) {
	table1 := func(c analysis.Cell) []analysis.Answer {
		c.Variable, c.Level, c.N = "sex", "male", 900
		return []analysis.Answer{{Question: "table1(sex ~ 1)", Table: []analysis.Cell{c}}}
	}
	folder := t.TempDir()
	written := report.Page{Name: "old", Dictionary: &table.Dictionary{}, Answers: table1(analysis.Cell{Missing: 28})}
	require.NoError(t, results.Answers(folder, written))

	if !reconcile(folder, table1(analysis.Cell{MissingLimit: 90})) || reconcile(folder, table1(analysis.Cell{})) {
		t.Error("only a count that noise explains may differ from the written one")
	}
}

func TestADeviationThatNoiseHidesContradictsNothing(t *testing.T) {
	table1 := func(sd float64) []analysis.Answer {
		return []analysis.Answer{{Question: "table1(stay ~ arm)",
			Table: []analysis.Cell{{Variable: "stay", N: 900, Mean: new(analysis.Number(150)), SD: new(analysis.Number(sd))}},
			Tests: []analysis.Comparison{{Variable: "stay", SMD: new(analysis.Number(30 / sd))}}}}
	}
	folder := t.TempDir()
	require.NoError(t, results.Answers(folder, report.Page{Name: "old", Dictionary: &table.Dictionary{}, Answers: table1(342)}))

	if !reconcile(folder, table1(math.NaN())) || reconcile(folder, table1(153)) {
		t.Error("a standard deviation may be left out, but not differ from the written one")
	}
}

package questions_test

import (
	"testing"

	"consilium/internal/test/cases"
	"consilium/internal/test/realdata"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz/questions"
	"consilium/testnet/cohort"
)

// tables returns those of the hospitals of a case.
func tables(t testing.TB, data string) (*table.Dictionary, []*table.Table) {
	t.Helper()
	var c *cohort.Cohort
	var err error
	if data == "ward" || data == "transplant" {
		dictionary, files := cases.Invented(t, data, t.TempDir())
		c, err = cohort.Read(t.Context(), dictionary, files, cohort.Asked{})
	} else {
		c, err = cohort.FromTask(t.Context(), data, realdata.Of(t, data), 0, 1)
	}
	require.NoError(t, err)
	return c.Dictionary, c.Tables
}

// inventedHeart returns four tables with the columns and the sizes of heart's.
func inventedHeart(t testing.TB) (*table.Dictionary, []*table.Table) {
	t.Helper()
	c, err := cohort.FromTask(t.Context(), "heart", realdata.InventedHeart(t), 0, 1)
	require.NoError(t, err)
	return c.Dictionary, c.Tables
}

// smallWard returns the first patients of each hospital of the ward. A fit on shares costs in proportion to their number.
func smallWard(t testing.TB, patients int) (*table.Dictionary, []*table.Table) {
	t.Helper()
	dictionary, hospitals := tables(t, "ward")
	for i, rows := range hospitals {
		hospitals[i] = rows.Select(func(row int) bool { return row < patients })
	}
	return dictionary, hospitals
}

// ask reads questions.
func ask(t testing.TB, c analysis.Context, texts ...string) (all analysis.Together) {
	t.Helper()
	for _, text := range texts {
		q, err := analysis.Ask(text, c)
		require.NoError(t, err)
		all = append(all, q)
	}
	return all
}

// run answers questions on shares.
func run(all analysis.Together, hospitals []*table.Table, o interactivetest.Options) ([]*questions.Result, interactivetest.Report) {
	results := make([]*questions.Result, len(hospitals))
	programs := make([]interactive.Program, len(hospitals))
	for i, rows := range hospitals {
		study := &questions.Study{Ask: all, Rows: rows, Seed: [32]byte{byte(o.Seed), byte(i)}}
		programs[i] = func(c *interactive.Channel) (err error) {
			results[i], err = study.Run(c)
			return err
		}
	}
	return results, interactivetest.Run(o, programs...)
}

// TestAsR compares the coefficients, which alone open, with those that R finds in the rows of all hospitals.
func TestAsR(t *testing.T) {
	for _, name := range []string{"heart-odds-ratios", "diabetes442-linear", "ward-logistic-by-hospital"} {
		t.Run(name, func(t *testing.T) {
			c := cases.Read(t, name)
			dictionary, hospitals := tables(t, c.Data)
			all := ask(t, analysis.Context{Dictionary: dictionary, Coefficients: true}, c.Ask...)
			results, report := run(all, hospitals, interactivetest.Options{Seed: 1})
			require.NoError(t, report.Err())
			t.Logf("%d steps, %d sums, %d solved, %d rounds, %d bytes", results[0].Steps, results[0].Sums, results[0].Solved,
				report.Rounds, report.Sent[1])
			c.Check(t, all.Answer(results[0].Known), false)
		})
	}
}

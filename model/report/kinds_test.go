package report

import (
	"strings"
	"testing"

	"consilium/internal/test/cases"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
)

// TestEveryKindIsShown checks each kind of question: its answer has a table or a figure for people, and the right explanation.
func TestEveryKindIsShown(t *testing.T) {
	long.SkipIfShort(t)

	for _, k := range analysis.Kinds() {
		t.Run(k.Name, func(t *testing.T) {
			for _, data := range []string{"ward", "transplant"} {
				file, tables := cases.Invented(t, data, t.TempDir())
				d, err := table.ReadDictionary(file)
				require.NoError(t, err)
				text := strings.Replace(k.Examples[0], "hidden = 4", "hidden = 4, rounds = 2", 1)
				q, err := analysis.Ask(text, analysis.Context{Dictionary: d})
				if err != nil { // it is about the other data
					continue
				}
				a := answerOf(t, q, d, tables)
				if a.Refused != "" || len(grids(a, d)) == 0 && len(remarks(a, d)) == 0 {
					t.Errorf("people see nothing but:\n%s", Text(a, d))
				}
				if counts := kindOf(a).title == crosstabKind.title; counts != (k.Name == "table") {
					t.Errorf("it is explained as %q", kindOf(a).title)
				}
				return
			}
			t.Errorf("no data for %s", k.Examples[0])
		})
	}
}

// answerOf returns the first answer to a question about the patients of some tables.
func answerOf(t *testing.T, q *analysis.Question, d *table.Dictionary, files []string) analysis.Answer {
	t.Helper()
	var hospitals []*table.Table
	for _, file := range files {
		rows, _, err := table.Open(t.Context(), &table.Mapping{File: file}, d)
		require.NoError(t, err)
		hospitals = append(hospitals, rows)
	}
	known := analysis.Known{}
	for q.Next(known) > 0 {
		sum := make([]float64, q.Next(known))
		for _, rows := range hospitals {
			for i, x := range q.Add(known, rows) {
				sum[i] += x
			}
		}
		var err error
		known, err = q.Take(known, sum)
		require.NoError(t, err)
	}
	return q.Answer(known)[0]
}

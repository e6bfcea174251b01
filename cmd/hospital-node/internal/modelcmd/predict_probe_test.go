package modelcmd

import (
	"math"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node/trainer"
)

func TestOnlyAnInvalidValueThatAProgramReadsWithholdsItsRow(t *testing.T) {
	d, err := table.ParseDictionary([]byte("[variable]\na = {range = [0, 9]}\nb = {range = [0, 9]}\nc = {levels = ['x', 'y', 'z']}"))
	require.NoError(t, err)
	const rows = "a,b,c\n1,1,x\n99,1,x\n99,99,x\n1,1,other\n"

	for name, c := range map[string]struct {
		program func(a, b, c float64) float64 // a gap is 0
		scored  string
	}{
		"a constant":       {func(a, b, c float64) float64 { return 1 }, "++++"},
		"one number":       {func(a, b, c float64) float64 { return b }, "++-+"},
		"a difference":     {func(a, b, c float64) float64 { return a - b }, "+--+"},
		"a product":        {func(a, b, c float64) float64 { return a * b }, "+--+"},
		"the middle level": {func(a, b, c float64) float64 { return math.Mod(c, 2) }, "+++-"},
	} {
		p, err := readNewPatients(t.Context(), []byte(rows), table.Mapping{Lenient: true}, d, []string{"a", "b", "c"}, false)
		require.NoError(t, err)
		require.NoError(t, p.findUnaffected(func(t *table.Table) (found trainer.Predictions, _ error) {
			for row := range t.Rows {
				value := func(name string) float64 {
					if math.IsNaN(t.Columns[name][row]) {
						return 0
					}
					return t.Columns[name][row]
				}
				found.Values = append(found.Values, c.program(value("a"), value("b"), value("c")))
			}
			return found, nil
		}))

		predictions := make([]float64, p.Rows)
		p.withhold([]table.NewColumn{{Values: predictions}}, nil)
		for row, x := range predictions {
			if math.IsNaN(x) != (c.scored[row] == '-') {
				t.Errorf("%s: got %v, want the rows %s", name, predictions, c.scored)
			}
		}
	}
}

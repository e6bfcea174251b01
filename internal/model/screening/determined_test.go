package screening

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/model/table"
)

func TestDetermined(t *testing.T) {
	d := &table.Dictionary{Variables: []table.Variable{
		{Name: "eye"}, {Name: "motor"}, {Name: "total"}, {Name: "similar"}, {Name: "constant"}, {Name: "seldom"},
		{Name: "ever", Levels: []string{"no", "yes"}}, {Name: "smoking", Levels: []string{"never", "former", "current"}},
	}}
	tableOf := func(rows int, edit func(row int, values map[string]float64)) *table.Table {
		random := rand.New(rand.NewPCG(1, 2))
		rowsOf := &table.Table{Dictionary: d, Rows: rows, Columns: map[string][]float64{}}
		for row := range rows {
			v := map[string]float64{"eye": float64(random.IntN(4)), "motor": float64(random.IntN(6)), "smoking": float64(random.IntN(3))}
			v["total"] = v["eye"] + v["motor"]
			v["similar"] = v["motor"] + random.NormFloat64()/3
			v["ever"] = min(1, v["smoking"])
			v["constant"] = 0.1
			v["seldom"] = math.NaN()
			if row%10 == 0 {
				v["seldom"] = random.Float64()
			}

			edit(row, v)
			for name, x := range v {
				rowsOf.Columns[name] = append(rowsOf.Columns[name], x)
			}
		}
		return rowsOf
	}
	withGaps := func(row int, v map[string]float64) {
		if name := []string{"total", "eye", "", "", "", "", "", ""}[row%8]; name != "" {
			v[name] = math.NaN()
		}
	}

	inputs := []string{"eye", "motor", "total", "similar", "constant", "seldom", "ever", "smoking"}
	for name, c := range map[string]struct {
		tables []*table.Table
		want   []string
	}{
		"complete":     {[]*table.Table{tableOf(200, func(int, map[string]float64) {})}, []string{"total", "ever"}},
		"with gaps":    {[]*table.Table{tableOf(100, withGaps), tableOf(100, withGaps)}, []string{"total", "ever"}},
		"too few rows": {[]*table.Table{tableOf(12, withGaps)}, nil},
		"no table":     {nil, nil},
	} {
		if got := Determined(inputs, c.tables); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

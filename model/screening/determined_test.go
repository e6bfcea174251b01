package screening

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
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
		"complete":     {[]*table.Table{tableOf(200, func(int, map[string]float64) {})}, []string{"total"}},
		"with gaps":    {[]*table.Table{tableOf(100, withGaps), tableOf(100, withGaps)}, []string{"total"}},
		"too few rows": {[]*table.Table{tableOf(12, withGaps)}, nil},
		"no table":     {nil, nil},
	} {
		if got := Determined(inputs, c.tables).Inputs; !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestDeterminedLevels(t *testing.T) {
	// Each input is a pattern of levels that repeats down the rows.
	for name, c := range map[string]struct {
		x, y         string
		hasException bool // the first row has the last one's x
		want         string
	}{
		"a shared level":           {x: "nabcabca", y: "npppqqqq", want: "{[] map[y:[q n]] map[y:[x]]}"},
		"the commonest is shared":  {x: "nnnnnabcabca", y: "nnnnnpppqqqq", want: "{[] map[y:[q n]] map[y:[x]]}"},
		"a flag for one level":     {x: "aabbbcd", y: "0000001", want: "{[] map[x:[b d]] map[x:[y]]}"},
		"a flag for two levels":    {x: "aaabccd", y: "0000111", want: "{[] map[x:[a c]] map[x:[y]]}"},
		"a flag with an exception": {x: "abcdefghijklmnopqrst", y: "00000000001111111111", hasException: true, want: "{[] map[x:[t b]] map[x:[y]]}"},
		"a coarser category":       {x: "abcdef", y: "ppqqrr", want: "{[y] map[] map[]}"},
		"two flags":                {x: "001", y: "110", want: "{[y] map[] map[]}"},
		"no relation":              {x: "nabc", y: "npq", want: "{[] map[] map[]}"},
	} {
		rows := &table.Table{Dictionary: &table.Dictionary{}, Rows: 840, Columns: map[string][]float64{}}
		for input, pattern := range map[string]string{"x": c.x, "y": c.y} {
			texts := strings.Split(pattern, "")
			v := table.Variable{Name: input, Levels: slices.Compact(slices.Sorted(slices.Values(texts)))}
			rows.Dictionary.Variables = append(rows.Dictionary.Variables, v)
			for row := range rows.Rows {
				rows.Columns[input] = append(rows.Columns[input], float64(slices.Index(v.Levels, texts[row%len(texts)])))
			}
		}
		if c.hasException {
			rows.Columns["x"][0] = rows.Columns["x"][rows.Rows-1]
		}

		if got := fmt.Sprint(Determined([]string{"x", "y"}, []*table.Table{rows})); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestAFlagYieldsOnlyToAnOrderedInput(t *testing.T) {
	stages := []string{"I", "II", "III", "IV"}
	for name, c := range map[string]struct {
		levels []string
		f, g   string // patterns of flags beside the levels 0, 0, 1, 2, 3, 3
		want   string
	}{
		"the last stage":       {stages, "000011", "01010", "{[f] map[] map[]}"},
		"two flags":            {stages, "000011", "000111", "{[f g] map[] map[]}"},
		"two parts of a stage": {stages, "000010", "000001", "{[g] map[] map[]}"},
		"unrelated flags":      {stages, "0000011", "01010", "{[] map[] map[]}"},
		"no order":             {[]string{"a", "b", "c", "d"}, "000011", "01010", "{[] map[x:[a d]] map[x:[f]]}"},
	} {
		flag := []string{"no", "yes"}
		d := &table.Dictionary{Variables: []table.Variable{{Name: "x", Levels: c.levels}, {Name: "f", Levels: flag}, {Name: "g", Levels: flag}}}
		rows := &table.Table{Dictionary: d, Rows: 840, Columns: map[string][]float64{}}
		for input, pattern := range map[string]string{"x": "001233", "f": c.f, "g": c.g} {
			for row := range rows.Rows {
				rows.Columns[input] = append(rows.Columns[input], float64(pattern[row%len(pattern)]-'0'))
			}
		}

		if got := fmt.Sprint(Determined([]string{"x", "f", "g"}, []*table.Table{rows})); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestAFlagStaysIfAnyPatientHasItWithoutTheStage(t *testing.T) {
	const merged, yielded = "{[] map[x:[I IV]] map[x:[f]]}", "{[f] map[] map[]}"
	for _, c := range []struct {
		stageGaps, flagGaps int // among 600 rows
		want                string
	}{{1, 0, merged}, {30, 0, merged}, {180, 150, merged}, {150, 150, yielded}, {0, 180, yielded}} {
		d := &table.Dictionary{Variables: []table.Variable{
			{Name: "x", Levels: []string{"I", "II", "III", "IV"}},
			{Name: "f", Levels: []string{"no", "yes"}},
		}}
		stage := slices.Repeat([]float64{0, 0, 0, 1, 2, 3}, 100)
		flag := slices.Repeat([]float64{0, 0, 0, 0, 0, 1}, 100)
		copy(stage, slices.Repeat([]float64{math.NaN()}, c.stageGaps))
		copy(flag, slices.Repeat([]float64{math.NaN()}, c.flagGaps))

		rows := &table.Table{Dictionary: d, Rows: len(stage), Columns: map[string][]float64{"x": stage, "f": flag}}
		if got := fmt.Sprint(Determined([]string{"x", "f"}, []*table.Table{rows})); got != c.want {
			t.Errorf("%d and %d gaps: got %s, want %s", c.stageGaps, c.flagGaps, got, c.want)
		}
	}
}

func TestOneExtremePatientDeterminesNoInput(t *testing.T) {
	d := &table.Dictionary{Variables: []table.Variable{{Name: "ast"}, {Name: "alt"}, {Name: "sum"}, {Name: "rounded"}}}
	for _, extreme := range [][2]float64{{9200, 6100}, {-9200, 6100}, {9e7, -6e7}} {
		random := rand.New(rand.NewPCG(1, 2))
		rows := &table.Table{Dictionary: d, Rows: 600, Columns: map[string][]float64{}}
		for row := range rows.Rows {
			ast, alt := 20+20*random.Float64(), 20+20*random.Float64()
			if row == 5 {
				ast, alt = extreme[0], extreme[1]
			}
			for name, x := range map[string]float64{"ast": ast, "alt": alt, "sum": ast + alt, "rounded": math.Round(2 * ast)} {
				rows.Columns[name] = append(rows.Columns[name], x)
			}
		}

		got := Determined([]string{"ast", "alt", "sum", "rounded"}, []*table.Table{rows}).Inputs
		if want := []string{"sum", "rounded"}; !slices.Equal(got, want) {
			t.Errorf("with one patient at %v, %q are determined, want %q", extreme, got, want)
		}
	}
}

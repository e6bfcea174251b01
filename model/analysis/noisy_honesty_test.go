package analysis

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/privacy"
	"consilium/model/table"
)

var strokes = &table.Dictionary{Variables: []table.Variable{
	numeric("age", 16, 100, 0), numeric("years", 16, 100, 0), numeric("pressure", 70, 300, 0),
	{Name: "sex", Range: [2]float64{0, 1}, Step: 1, Levels: []string{"female", "male"}},
	{Name: "state", Range: [2]float64{0, 2}, Step: 1, Levels: []string{"alert", "drowsy", "comatose"}},
	{Name: "died", Range: [2]float64{0, 1}, Step: 1, Levels: []string{"no", "yes"}},
}}

// strokeTables returns three hospitals of 1,400 patients, of whom every nth is comatose. years nearly equals age.
func strokeTables(nth int) (tables []*table.Table) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 3 {
		rows := &table.Table{Dictionary: strokes, Rows: 1400, Columns: map[string][]float64{}}
		for i := range rows.Rows {
			age := min(98, max(36, 72+11*r.NormFloat64()))
			state := num.Indicator(r.Float64() < 0.25)
			if i%nth == 0 {
				state = 2
			}
			died := num.Indicator(r.Float64() < 1/(1+math.Exp(2-0.06*(age-72)-1.4*state)))
			for j, x := range []float64{age, age + r.Float64()/10, 110 + 110*r.Float64(), float64(r.IntN(2)), state, died} {
				rows.Columns[strokes.Variables[j].Name] = append(rows.Columns[strokes.Variables[j].Name], x)
			}
		}
		tables = append(tables, rows)
	}
	return tables
}

func askStrokes(t *testing.T, text string, epsilon float64, tables []*table.Table, seed uint64) Answer {
	t.Helper()
	noise := Noise{Cost: privacy.Rho(epsilon, 1e-5), Certain: 2, Hospitals: 3, Privacy: privacy.Guarantee{Epsilon: epsilon, Delta: 1e-5}}
	return askNoisy(t, noise, tables, seed, question(t, text, Context{Dictionary: strokes}))[0]
}

func TestEachCoefficientHasItsOwnWidening(t *testing.T) {
	tables := strokeTables(60)
	for _, text := range []string{
		"glm(died ~ age + pressure + sex + state, binomial)",
		`glm(died ~ age + pressure + sex + relevel(state, "comatose"), binomial)`,
		"lm(pressure ~ age + sex + state)",
	} {
		exact := ask(t, Together{question(t, text, Context{Dictionary: strokes})}, tables)[0]

		answered := 0
		for seed := range uint64(6) {
			a := askStrokes(t, text, 3, tables, seed)
			if a.Refused != "" {
				continue
			}
			answered++
			if !strings.Contains(a.Note, "most that of") || !strings.Contains(a.Note, "epsilon = 3, delta = 0.00001") {
				t.Errorf("%s, seed %d: the note lacks the widest interval or epsilon: %s", text, seed, a.Note)
			}
			for i, term := range a.Terms {
				stated, actual := (*term.More)[result.Widening], term.StdError/exact.Terms[i].StdError
				t.Logf("seed %d, %s: stated %.2f, actual %.2f", seed, term.Term, stated, actual)
				if !(stated > actual/2.5 && stated < actual*2) {
					t.Errorf("%s, seed %d: %s is said to be %.2f times as wide, want about %.2f", text, seed, term.Term, stated, actual)
				}
			}
		}
		if answered == 0 {
			t.Errorf("%s is never answered", text)
		}
	}
}

func TestANoisyRefusalNamesItsVariables(t *testing.T) {
	for _, c := range []struct {
		text string
		nth  int
		want string
	}{
		{"glm(died ~ age + pressure + sex + state, binomial)", 280, "for state = comatose:"},
		{"lm(pressure ~ age + sex + state)", 1400, "for state = comatose:"},
		{"glm(died ~ age + pressure + sex + years, binomial)", 5, "for age and years:"},
		{"lm(pressure ~ age + sex + years)", 5, "for age and years:"},
	} {
		for seed := range uint64(3) {
			if a := askStrokes(t, c.text, 3, strokeTables(c.nth), seed); !strings.Contains(a.Refused, c.want) {
				t.Errorf("%s, seed %d: the refusal is %q, want one with %q", c.text, seed, a.Refused, c.want)
			}
		}
	}
}

func TestANoisyTable1SeparatesItsNoiseFromItsFigures(t *testing.T) {
	// A third of those who died lack the pressure. Nothing else is missing.
	tables := strokeTables(5)
	meanAge := 0.0
	for _, rows := range tables {
		meanAge += num.Sum(rows.Columns["age"]) / 4200
		for i := 0; i < rows.Rows; i += 3 {
			if rows.Columns["died"][i] == 1 {
				rows.Columns["pressure"][i] = math.NaN()
			}
		}
	}

	const runs = 100
	var invented, overlooked, covered int
	for seed := range uint64(runs) {
		for _, c := range askStrokes(t, "table1(age + pressure + state ~ died)", 1, tables, seed).Table {
			switch lacks := c.Variable == "pressure" && c.Group != "no"; {
			case lacks && c.Missing == 0:
				overlooked++
			case !lacks && (c.Missing != 0 || c.MissingLimit == 0):
				invented++
			}
			if c.Variable == "age" && c.Group == "" && math.Abs(float64(*c.Mean)-meanAge) <= float64(*c.MeanMargin) {
				covered++
			}
		}
	}
	if invented > 10 || overlooked > 0 || covered < 90 || covered == runs {
		t.Errorf("%d cells invent missing values and %d overlook them, want hardly any; %d margins of %d cover the mean, want about 95",
			invented, overlooked, covered, runs)
	}
}

// A skewed value lies at the bottom of its range, where the noise of a variance is largest.
func TestANoisyStandardDeviationIsWithinItsMarginOrHidden(t *testing.T) {
	const runs = 200
	for _, c := range []struct {
		top, epsilon       float64
		minShown, maxShown int
	}{{1000, 3, runs, runs}, {2000, 3, 1, runs}, {2000, 1, 0, runs / 4}, {5000, 1, 0, 0}} {
		d := &table.Dictionary{Variables: []table.Variable{numeric("marker", 0, c.top, 0)}}
		r := rand.New(rand.NewPCG(1, 2))
		var tables []*table.Table
		var sum, squares float64
		for range 3 {
			values := make([]float64, 700)
			for i := range values {
				values[i] = min(1000, 153*r.ExpFloat64())
				sum += values[i]
				squares += values[i] * values[i]
			}
			tables = append(tables, &table.Table{Dictionary: d, Rows: len(values), Columns: map[string][]float64{"marker": values}})
		}
		want := math.Sqrt(squares/2100 - sum*sum/2100/2100)

		noise := Noise{Cost: privacy.Rho(c.epsilon, 1e-5), Certain: 2, Hospitals: 3}
		var shown, missed, withinHalf int
		for seed := range uint64(runs) {
			a := askNoisy(t, noise, tables, seed, question(t, "table1(marker)", Context{Dictionary: d}))[0]
			got, margin := float64(*a.Table[0].SD), float64(*a.Table[0].SDMargin)
			if math.IsNaN(got) != math.IsNaN(margin) || math.IsNaN(got) != strings.Contains(a.Note, "deviations of marker") {
				t.Fatalf("the note on %.0f ± %.0f is %q", got, margin, a.Note)
			}
			if math.IsNaN(got) {
				continue
			}

			shown++
			if !(math.Abs(got-want) <= margin) {
				missed++
			}
			if math.Abs(got-want) <= margin/2 {
				withinHalf++
			}
		}

		t.Logf("range to %v, epsilon %v: %d shown, %d missed, %d within half the margin", c.top, c.epsilon, shown, missed, withinHalf)
		if shown < c.minShown || shown > c.maxShown || missed > runs*8/100 || withinHalf > runs*85/100 {
			t.Errorf("range to %v, epsilon %v: %d of %d are shown, want %d to %d; %d miss %.0f, want at most about 5 %%; %d are within half "+
				"their margin, want at most about 70 %%", c.top, c.epsilon, shown, runs, c.minShown, c.maxShown, missed, want, withinHalf)
		}
	}
}

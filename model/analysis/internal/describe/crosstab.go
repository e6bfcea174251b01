package describe

import (
	"math"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// Contingency counts patients by two categories.
type Contingency struct {
	Rows, Columns *table.Variable
	sparse        bool // levels without patients are left out
}

var CrosstabKind = rcall.Kind{
	Name:     "table",
	Examples: []string{"table(smoker, died)", "table(sex, died, strata(hospital))"},
	Answers:  "counts, χ²; for four cells the odds ratio and Fisher's exact test; within hospitals Mantel and Haenszel's odds ratio",
	InR:      "`chisq.test`, `fisher.test`, `mantelhaen.test`",
	Exact:    "all",
	Refused:  "a level is at fewer than three hospitals",
	Asks:     "How many patients have each combination of {of}?",
	Title:    "Patients by {of}",
	Results:  []string{"counts of patients"},
	Read:     crosstab,
	Modes: rcall.Modes{
		rcall.ModeSums:         {rcall.OptionHospitalStrata},
		rcall.ModeNoise:        nil,
		rcall.ModeCoefficients: {rcall.OptionHospitalStrata},
		rcall.ModeAnswer:       {rcall.OptionHospitalStrata},
	},
}

// crosstab reads table(a, b) and table(a, b, strata(hospital)).
func crosstab(c rcall.Call) (*engine.Spec, error) {
	const example = "table(smoker, readmitted)"
	if len(c.Args) != 2 && len(c.Args) != 3 {
		return nil, c.Errorf("table takes two categories, as in %s; add strata(hospital) as a third argument to "+
			"stratify by hospital", example)
	}

	rows, err := c.Category(c.Args[0])
	if err != nil {
		return nil, err
	}

	columns, err := c.Category(c.Args[1])
	if err != nil {
		return nil, err
	}

	spec := &engine.Spec{
		Needs:     []string{rows.Name, columns.Name},
		Tabulates: true,
		Method:    Contingency{rows, columns, c.IsSparse(rows) || c.IsSparse(columns)},
	}

	if len(c.Args) == 2 {
		return spec, nil
	}
	if strata, _, err := c.Strata(c.Args[2]); err != nil {
		return nil, err
	} else if !strata {
		return nil, c.Args[2].Errorf("a third argument can only be strata(hospital)")
	}

	if len(rows.Levels) != 2 || len(columns.Levels) != 2 {
		return nil, c.Errorf("with strata(hospital) both categories must have two levels each")
	}
	spec.MustVary = columns.Name
	spec.Method = mantelHaenszel{rows, columns}
	return spec, nil
}

// Cells returns the size of the table.
func (t Contingency) Cells() int { return len(t.Rows.Levels) * len(t.Columns.Levels) }

// Step sums the counts, once.
func (t Contingency) Step(state engine.State) engine.Step {
	if state[keyCounts] != nil {
		return engine.Step{}
	}
	return engine.StoreCounts(keyCounts, t.Cells(), func(rows *table.Table) []float64 { return crossed(rows, t.Rows, t.Columns) })
}

// crossed returns the contingency table of two categories, with a row of b's levels for each level of a.
func crossed(rows *table.Table, a, b *table.Variable) []float64 {
	cells := make([]float64, len(a.Levels)*len(b.Levels))
	for i, x := range rows.Columns[a.Name] {
		cells[int(x)*len(b.Levels)+int(rows.Columns[b.Name][i])]++
	}
	return cells
}

// Result returns the table, Pearson's test, and the odds ratio of four cells.
func (t Contingency) Result(state engine.State) result.Answer {
	cells := state[keyCounts]
	levels := [][]string{t.Rows.Levels, t.Columns.Levels}
	if t.sparse {
		cells, levels = withoutEmptyMargins(cells, levels)
	}

	width := len(levels[1])
	expected, statistic, corrected, df := PearsonTest(cells, width)
	a := result.Answer{
		Levels: levels,
		Glance: map[string]result.Number{
			"nobs": result.Number(state.Scalar(engine.KeyRows)), "statistic": result.Number(corrected), "parameter": result.Number(df),
			"p.value": fit.ChiSquaredTail(corrected, df), "statistic.uncorrected": result.Number(statistic)},
	}
	AddCounts(&a, cells, expected, width)
	if df == 0 {
		a.Glance = map[string]result.Number{"nobs": a.Glance["nobs"]}
		engine.AddNote(&a, "There is no test, since all patients have the same level of one variable.")
		return a
	}
	if len(cells) == 4 {
		a.OddsRatio = woolf(cells)
		a.Fisher = fisher(cells)
	}
	return a
}

// withoutEmptyMargins drops the rows and the columns in which there is no patient.
func withoutEmptyMargins(cells []float64, levels [][]string) (kept []float64, names [][]string) {
	width := len(levels[1])
	margins := [][]float64{make([]float64, len(levels[0])), make([]float64, width)}
	for i, n := range cells {
		margins[0][i/width] += n
		margins[1][i%width] += n
	}

	for i, n := range cells {
		if margins[0][i/width] > 0 && margins[1][i%width] > 0 {
			kept = append(kept, n)
		}
	}

	names = make([][]string, 2)
	for side, margin := range margins {
		for _, at := range num.NonEmpty(margin) {
			names[side] = append(names[side], levels[side][at])
		}
	}

	return kept, names
}

// AddCounts writes counts, width of them in a row, beside the expected ones.
func AddCounts(a *result.Answer, cells, expected []float64, width int) {
	for from := 0; from < len(cells); from += width {
		var countRow []result.Count
		var expectedRow []result.Number
		for j := range width {
			countRow = append(countRow, Rounded(cells[from+j]))
			expectedRow = append(expectedRow, result.Number(expected[from+j]))
		}
		a.Counts = append(a.Counts, countRow)
		a.Expected = append(a.Expected, expectedRow)
	}
}

func (t Contingency) Reveals() string {
	return "The number of patients for each two values of " + t.Rows.Name + " and " + t.Columns.Name + "."
}

// PearsonTest is Pearson's test. It compares counts with those expected if rows and columns were independent, and leaves out
// empty levels. For four cells, corrected is the statistic with Yates's correction, and otherwise the same (R's chisq.test).
func PearsonTest(cells []float64, width int) (expected []float64, statistic, corrected float64, df int) {
	rows := make([]float64, len(cells)/width)
	columns := make([]float64, width)
	total := 0.0
	for i, n := range cells {
		rows[i/width] += n
		columns[i%width] += n
		total += n
	}

	expected = make([]float64, len(cells))
	yates := 0.5 // Yates's correction is never more than any difference
	for i, n := range cells {
		expected[i] = rows[i/width] * columns[i%width] / total
		if expected[i] > 0 {
			yates = min(yates, math.Abs(n-expected[i]))
		}
	}

	df = (num.CountPositive(rows) - 1) * (num.CountPositive(columns) - 1)
	if num.CountPositive(rows) != 2 || num.CountPositive(columns) != 2 {
		yates = 0
	}

	for i, n := range cells {
		if expected[i] > 0 {
			deviation := math.Abs(n - expected[i])
			statistic += deviation * deviation / expected[i]
			corrected += (deviation - yates) * (deviation - yates) / expected[i]
		}
	}
	return expected, statistic, corrected, df
}

// woolf returns the odds ratio with its interval (Woolf 1955, Annals of Human Genetics 19, 251).
func woolf(n []float64) []result.Number {
	ratio := n[0] * n[3] / (n[1] * n[2])
	factor := math.Exp(num.Z95 * math.Sqrt(1/n[0]+1/n[1]+1/n[2]+1/n[3]))
	return []result.Number{result.Number(ratio), result.Number(ratio / factor), result.Number(ratio * factor)}
}

// Rounded returns a noisy count as a whole number that is not negative.
func Rounded(x float64) result.Count { return result.Count(math.Round(max(0, x))) }

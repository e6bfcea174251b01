package modelcmd

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/fitted"
	"consilium/model/formula"
	"consilium/model/table"
)

// newPatients is the table that predict scores. It decides which rows may have a prediction, and explains those that have none.
type newPatients struct {
	*table.Table
	unclipped *table.Table // nil without --clip
	report    *table.Report
	layout    *table.Layout
	inputs    []table.Variable // of the model, with the variables from which they are computed

	unaffected map[int]bool      // by row: see findUnaffected
	replaced   map[string][]bool // by input and row; nil unless the model is tolerant

	unmarkedFar     []string // see markFarValues
	hasUnclearUnits bool     // every prediction is marked as replaced
}

// neededVariables returns a model's inputs, and the variables of its population. A simplified network may keep one only for that.
func neededVariables(m *fitted.Model) []string {
	population, err := formula.Parse(m.Population)
	if err != nil { // there is none
		return m.Variables()
	}
	return slices.Concat(m.Variables(), population.Names())
}

// readNewPatients reads a file for a model with some inputs. The caller checks the report for open decisions.
func readNewPatients(data []byte, m table.Mapping, d *table.Dictionary, inputs []string, clip bool) (p *newPatients, err error) {
	p = &newPatients{inputs: d.Only(inputs).Variables}
	p.Table, p.report, p.layout, err = table.ReadWithLayout(data, &m, d)
	if err != nil || !clip {
		return p, err
	}

	p.unclipped = p.Table
	m.Options.Clip = true
	p.Table, p.report, p.layout, err = table.ReadWithLayout(data, &m, d)
	return p, err
}

// anyInput reports whether a test holds for one of a row's inputs in t.
func (p *newPatients) anyInput(t *table.Table, row int, is func(float64) bool) bool {
	return slices.ContainsFunc(p.inputs, func(v table.Variable) bool { return is(t.Columns[v.Name][row]) })
}

// withhold blanks the predictions of the rows with an invalid input, and of those that outside marks, which may be nil. A model that
// accepts missing values has scored an invalid one as missing, although it may be the most extreme of all.
func (p *newPatients) withhold(columns []table.NewColumn, outside []bool) {
	for row := range p.Rows {
		if p.anyInput(p.Table, row, table.IsInvalid) && !p.unaffected[row] || outside != nil && outside[row] {
			for _, c := range columns {
				c.Values[row] = math.NaN()
			}
		}
	}
}

// clippedColumn marks the predictions that rest on a clipped value.
func (p *newPatients) clippedColumn(predictions []float64) table.NewColumn {
	return markPredictions("clipped", predictions, p.isClipped)
}

// isClipped reports whether one of a row's inputs was out of range, and has a value now. It needs --clip.
func (p *newPatients) isClipped(row int) bool {
	return slices.ContainsFunc(p.inputs, func(v table.Variable) bool {
		return table.IsOutOfRange(p.unclipped.Columns[v.Name][row]) && !table.IsGap(p.Columns[v.Name][row])
	})
}

// markPredictions returns a column that says yes for the rows that have a prediction and pass a test.
func markPredictions(name string, predictions []float64, is func(row int) bool) table.NewColumn {
	c := table.NewColumn{Name: name, Values: make([]float64, len(predictions)), Levels: []string{"no", "yes"}}
	for row, x := range predictions {
		if !math.IsNaN(x) && is(row) {
			c.Values[row] = 1
		}
	}
	return c
}

// forPopulation returns the table with each clipped value far beyond its end of the range. Otherwise clipping a child's age to 18 would
// move the child into a population of adults.
func (p *newPatients) forPopulation() *table.Table {
	if p.unclipped == nil {
		return p.Table
	}

	t := *p.Table
	t.Columns = maps.Clone(t.Columns)
	for _, v := range p.inputs {
		column := slices.Clone(t.Columns[v.Name])
		middle := (v.Range[0] + v.Range[1]) / 2
		for row, x := range p.unclipped.Columns[v.Name] {
			if table.IsOutOfRange(x) {
				column[row] = math.Copysign(math.MaxFloat32, column[row]-middle)
			}
		}
		t.Columns[v.Name] = column
	}
	return &t
}

// describeReading says how the file was read, and which inputs the rows with and without a prediction lack.
func (p *newPatients) describeReading(predictions []float64) string {
	report := *p.report
	report.Missing = nil // it would call every incomplete row left out
	lines := []string{strings.TrimSuffix(report.Text(false), "\n")}

	if causes := p.causes(func(row int) bool { return math.IsNaN(predictions[row]) }); causes != nil {
		lines = append(lines, "left out "+table.DescribeCauses(causes))
	}
	if causes := p.causes(func(row int) bool { return !math.IsNaN(predictions[row]) }); causes != nil {
		lines = append(lines, "scored   although "+table.DescribeCauses(causes))
	}
	return strings.Join(lines, "\n")
}

// causes counts the inputs that some rows lack.
func (p *newPatients) causes(in func(row int) bool) (all []table.MissingCause) {
	some := p.Select(in)
	for _, v := range p.inputs {
		all = append(all, table.MissingCauses(v.Name, some.Columns[v.Name])...)
	}
	return all
}

// joinedWarnings explains the rows with one of a network's joined levels.
func (p *newPatients) joinedWarnings(joined map[string][]string) (warnings []string) {
	for _, v := range p.inputs {
		levels := joined[v.Name]
		if len(levels) == 0 {
			continue
		}

		isJoined := func(x float64) bool { return !math.IsNaN(x) && slices.Contains(levels, v.Levels[int(x)]) }
		if rows := table.CountValues(p.Columns[v.Name], isJoined); rows > 0 {
			warnings = append(warnings, fmt.Sprintf("There is no prediction for %s with %s = %s, because the study had too few such patients.",
				words.Count(rows, "row"), v.Name, words.Or(levels)))
		}
	}
	return warnings
}

// rangeWarnings says what became of the rows with a value out of range.
func (p *newPatients) rangeWarnings(predictions []float64) (warnings []string) {
	var withheld, clipped int
	for row, x := range predictions {
		if p.anyInput(p.Table, row, table.IsOutOfRange) && !p.unaffected[row] {
			withheld++
		} else if p.unclipped != nil && !math.IsNaN(x) && p.isClipped(row) {
			clipped++
		}
	}

	if withheld > 0 {
		warnings = append(warnings, fmt.Sprintf("There is no prediction for %s with a value outside the model's range. If such values are "+
			"measurements, and not codes such as 0 or 999, predict --clip scores them at the nearer end of the range.", words.Count(withheld, "row")))
	}
	if clipped > 0 {
		warnings = append(warnings, fmt.Sprintf("The column clipped marks %s in which a value was replaced by the nearer end of its range. "+
			"The true outcome may be more extreme than predicted.", words.Count(clipped, "row")))
	}
	return warnings
}

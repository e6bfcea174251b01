package modelcmd

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/fitted"
	"consilium/model/localfit"
	"consilium/model/table"
	"consilium/model/validation"
)

// newPatients is the table that predict scores. It decides which rows may have a prediction, and explains those that have none.
type newPatients struct {
	*table.Table
	unclipped *table.Table // nil without --clip
	report    *table.Report
	layout    *table.Layout
	inputs    []table.Variable // of the model, with the variables from which they are computed
	direct    []string         // the inputs that the model itself takes
	fillsGaps bool             // the model fills in missing inputs
	isFitted  bool             // the model is no program, which decides by itself what a row without inputs means

	unaffected  map[int]bool      // by row: see findUnaffected
	replaced    map[string][]bool // by input and row, for those with a mark; nil unless the model is tolerant
	anyReplaced []bool            // by row
}

// readNewPatients reads a file for a model with some inputs. The caller checks [newPatients.undecided].
func readNewPatients(ctx context.Context, data []byte, m table.Mapping, d *table.Dictionary, inputs []string, clip bool) (*newPatients, error) {
	p := &newPatients{inputs: d.Only(inputs).Variables, direct: inputs}
	var err error
	if clip {
		strict := m
		strict.Options.Tolerance = nil
		if p.unclipped, _, _, err = table.ReadNew(ctx, data, &strict, d); err != nil {
			return nil, err
		}
	}

	m.Options.Clip = clip
	p.Table, p.report, p.layout, err = table.ReadNew(ctx, data, &m, d)
	return p, err
}

// readPatientsFor reads a file as a model's training has read its tables.
func readPatientsFor(ctx context.Context, model *fitted.Model, data []byte, m table.Mapping, clip bool) (*newPatients, error) {
	m.Options.Tolerance = validation.ToleranceOf(model)
	p, err := readNewPatients(ctx, data, m, model.Dictionary, validation.NeededVariables(model), clip)
	if err != nil {
		return nil, err
	}

	p.direct = model.Variables()
	p.isFitted = true
	p.fillsGaps = model.Network != nil && model.Network.Missing != ""
	if n := model.Network; n != nil && (n.Tolerant || n.Cutoff > 0) {
		p.markReplaced(model)
	}
	if model.Network != nil { // its centres also show the unit of an input without a magnitude
		for _, f := range localfit.Scales(model, p.Table) {
			p.report.DoubtUnit(&m, model.Dictionary.Find(f.Input), f.Sign)
		}
	}
	return p, p.undecided()
}

// undecided returns the decisions that the file needs before it is scored, or nil.
func (p *newPatients) undecided() error {
	validation.DropOtherQuestions(p.report, p.inputs)
	if questions := p.report.OpenQuestions(); questions != nil {
		return table.WithQuestions(fmt.Errorf("%w\nCorrect the rows, or give such a line by --answer, or in a file by --mapping",
			p.report.Err()), questions)
	}
	return p.report.Err()
}

// anyInput reports whether a test holds for one of a row's inputs.
func (p *newPatients) anyInput(row int, is func(float64) bool) bool {
	return slices.ContainsFunc(p.inputs, func(v table.Variable) bool { return is(p.Columns[v.Name][row]) })
}

// withhold blanks the predictions of the rows with an invalid input or without any, and of those that outside marks, which may be nil.
func (p *newPatients) withhold(columns []table.NewColumn, outside []bool) {
	for row := range p.Rows {
		isInvalid := validation.HasInvalid(p.Table, p.inputs, row) && !p.unaffected[row]
		if isInvalid || p.isFitted && validation.LacksAll(p.Table, p.direct, row) || outside != nil && outside[row] {
			for _, c := range columns {
				c.Values[row] = math.NaN()
			}
		}
	}
}

// inputsWhere returns a function that names a row's inputs which pass a test. testOf returns nil for an input that passes in no row.
func (p *newPatients) inputsWhere(testOf func(input string) func(row int) bool) func(row int) []string {
	var names []string
	var tests []func(int) bool
	for _, v := range p.inputs {
		if test := testOf(v.Name); test != nil {
			names = append(names, v.Name)
			tests = append(tests, test)
		}
	}

	return func(row int) []string {
		found := []string{}
		for i, passes := range tests {
			if passes(row) {
				found = append(found, names[i])
			}
		}
		return found
	}
}

// filledRows is the test for [newPatients.inputsWhere] of whether the model has filled in an input.
func (p *newPatients) filledRows(input string) func(row int) bool {
	values := p.Columns[input]
	if !slices.Contains(p.direct, input) || !slices.ContainsFunc(values, validation.IsLacking) {
		return nil
	}
	return func(row int) bool { return validation.IsLacking(values[row]) }
}

// isClipped reports whether one of a row's inputs was out of range, and has a value now. It needs --clip.
func (p *newPatients) isClipped(row int) bool {
	return slices.ContainsFunc(p.inputs, func(v table.Variable) bool {
		return table.IsOutOfRange(p.unclipped.Columns[v.Name][row]) && !table.IsGap(p.Columns[v.Name][row])
	})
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
	var lacking []float64
	for _, v := range p.inputs {
		lacking = lacking[:0]
		for row, x := range p.Columns[v.Name] {
			if math.IsNaN(x) && in(row) {
				lacking = append(lacking, x)
			}
		}
		all = append(all, table.MissingCauses(v.Name, lacking)...)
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
		if math.IsNaN(x) && p.anyInput(row, table.IsOutOfRange) && !p.unaffected[row] {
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

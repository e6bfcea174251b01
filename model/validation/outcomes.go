package validation

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis/result"
	"consilium/model/fitted"
	"consilium/model/formula"
	"consilium/model/nnetcall"
	"consilium/model/table"
)

// A model's file has neither the range of its outcome, nor its other level, nor its codes for a missing value. So this file reads an
// outcome only where the cells leave no doubt. Stray cells are left out, and counted.

var (
	errAbsent    = errors.New("the file has no outcomes")
	errOtherRows = errors.New("its column changes which rows are read as patients")
)

// OutcomeOf returns the left side of an nnet's formula, without I() or factor() around it.
func OutcomeOf(m *fitted.Model) formula.Expr {
	call, _ := nnetcall.Read(m.Question)
	return unwrap(call.Outcome)
}

func unwrap(e formula.Expr) formula.Expr {
	for e.Kind == formula.Call && len(e.Args) > 0 && slices.Contains([]string{"I", "factor", "as.factor", "ordered", "as.ordered"}, e.Text) {
		e = e.Args[0]
	}
	return e
}

// IsTrue reports whether the level of a comparison says that it holds. Questions and dictionaries spell that differently.
func IsTrue(level string) bool { return level == "TRUE" || level == formula.Truth[1] }

// outcomes has a value for each row: a number, 1 for an event, 0 for none, or NaN.
type outcomes struct {
	values          []float64
	event, nonEvent string // empty for a number
	stray           int    // rows whose cell is no value of the outcome

	read  *table.Table // which says what rows belong to one patient
	times []float64    // of a survival outcome, and otherwise nil
}

// file is a table of new patients for a model, from which one outcome is read.
type file struct {
	outcome  formula.Expr
	unit     string
	isBinary bool

	ninthDecile float64 // of a survival time, or 0

	model   *fitted.Model
	layout  *table.Layout
	unused  []string // the headers that the model does not read
	mapping table.Mapping
}

// findAndRead returns the outcomes, and the headers of their columns if these differ from their names.
func (f file) findAndRead() (found outcomes, headers []string, err error) {
	known := &table.Dictionary{Variables: slices.Clone(f.model.Dictionary.Variables)}
	for _, name := range f.outcome.Names() {
		known.Variables = append(known.Variables, table.Variable{Name: name})
	}
	f.mapping = *f.mapping.KeyedBy(known)

	if headers, err = f.findColumns(); err == nil {
		found, err = f.readOutcomes()
	}
	return found, headers, err
}

func (f file) readOutcomes() (outcomes, error) {
	e := f.outcome
	if f.isBinary && e.Kind == formula.Name {
		return f.readClasses(e.Text, cmp.Or(f.model.Outcome.Level, "1"), true)
	}

	isEquality := e.Kind == formula.Operator && (e.Text == "==" || e.Text == "!=")
	if isEquality && e.Args[0].Kind == formula.Name && e.Args[1].Kind == formula.Text {
		return f.readClasses(e.Args[0].Text, e.Args[1].Text, (e.Text == "==") == IsTrue(f.model.Outcome.Level))
	}
	return f.readNumbers(e)
}

// findColumns maps the outcome's variables to headers such as "Stay (days)", and returns these. The model's file has no label of its
// outcome, and no unit of a compared one, so the reader alone would not take them.
func (f *file) findColumns() (headers []string, err error) {
	mapped := map[string]string{}
	maps.Copy(mapped, f.mapping.Column)
	f.mapping.Column = mapped
	for _, name := range f.outcome.Names() {
		pair := func(name string) table.HeadingMatch {
			return table.PairHeadings([]table.SoughtVariable{{Name: name, Unit: f.unit}}, f.unused, table.OtherUnit)[0]
		}
		match := pair(name)
		twin := pair(table.WithoutTwinNumber(name))

		switch _, isMapped := mapped[name]; {
		case isMapped, match.Closeness <= table.FoldedName && !match.IsAmbiguous:
		case match.Closeness <= table.Overqualified && !match.IsAmbiguous:
			mapped[name] = f.unused[match.Columns[0]]
			headers = append(headers, mapped[name])
		case twin.Closeness <= table.Overqualified, twin.Closeness == table.OtherUnit:
			return nil, fmt.Errorf("%q may not be its column; if it is, write column.%s = %[1]q in a table.toml", f.unused[twin.Columns[0]], name)
		}
	}
	return headers, nil
}

// read reads one more variable beside the model's own, which keep their columns.
func (f file) read(v table.Variable) (*table.Table, error) {
	if f.model.Dictionary.Find(v.Name) != nil {
		return nil, fmt.Errorf("the model also uses %s to predict", v.Name)
	}

	t, report, err := f.layout.ReadAlso(&f.mapping, v)
	if err != nil {
		return nil, err
	}
	if len(report.ColumnsOf(v.Name)) == 0 {
		return nil, errAbsent
	}
	for _, finding := range report.Findings {
		switch {
		case finding.Variable != v.Name:
		case finding.IsDoubt:
			return nil, fmt.Errorf("%s: %s: %s", v.Name, finding.Message, finding.Hint)
		case finding.Decide:
			return nil, fmt.Errorf("%s: %s", v.Name, finding.Message)
		case finding.IsOnLimits(): // leaving out the most extreme outcomes would bias the score
			return nil, fmt.Errorf("%s is a limit in %s; recode these in a table.toml", v.Name, words.Count(finding.Rows, "row"))
		}
	}
	if table.CountValues(t.Columns[v.Name], table.IsGap) == t.Rows {
		return nil, errAbsent
	}
	return t, nil
}

var opposites = map[string]string{"yes": "no", "Yes": "No", "1": "0", "TRUE": "FALSE"}

// readClasses reads a column of two values, of which level is known. isEvent says whether that or the other is the event.
func (f file) readClasses(name, level string, isEvent bool) (outcomes, error) {
	others, err := f.findOtherValues(name, level)
	switch {
	case errors.Is(err, errAbsent):
		return outcomes{}, err
	case err != nil && opposites[level] != "": // a column that table.toml computes has no texts; any other error recurs below
		others = []string{opposites[level]}
	case err != nil:
		return outcomes{}, err
	case len(others) > 0 && level == "1" && canonical(others[0]) == "2" && f.outcome.Kind == formula.Name:
		return outcomes{}, errors.New("its column is coded 1 and 2, where the model's event 1 may mean none; recode it in a table.toml")
	case len(others) == 0:
		others = []string{"not " + level}
	}

	levels := []string{others[0], level}
	if !isEvent {
		slices.Reverse(levels)
	}
	t, err := f.read(table.Variable{Name: name, Levels: levels})
	if err != nil {
		return outcomes{}, err
	}

	values := t.Columns[name]
	events := table.CountValues(values, func(x float64) bool { return x == 1 })
	smallest := min(events, t.Rows-table.CountValues(values, math.IsNaN)-events)
	stray := table.CountValues(values, table.IsInvalid)
	if stray > 0 && !table.AreStray(stray, smallest) {
		return outcomes{}, fmt.Errorf("its column has a third value in %s, and the model does not say what that means; recode it in a "+
			"table.toml", words.Count(stray, "row"))
	}
	return outcomes{values: values, event: levels[1], nonEvent: levels[0], stray: stray, read: t}, nil
}

// findOtherValues returns the values of a column after table.toml's recoding, apart from one level and the missing ones. The
// commonest is first.
func (f file) findOtherValues(name, level string) (others []string, err error) {
	recode := f.mapping.Recode[name]
	f.mapping.Recode = maps.Clone(f.mapping.Recode)
	delete(f.mapping.Recode, name) // it is applied below
	t, err := f.read(table.Variable{Name: name, Identifier: true})
	if err != nil {
		return nil, err
	}

	seen := map[string]bool{}
	for _, text := range slices.Concat([]string{level, "?"}, table.FixedMissing, f.mapping.Missing, f.model.Dictionary.Missing) {
		seen[canonical(text)] = true
	}
	meaningOf := func(text string) string {
		if meaning, isRecoded := recode[text]; isRecoded {
			return fmt.Sprint(meaning)
		}
		return text
	}
	for _, text := range slices.Concat(t.Files[name], slices.Sorted(maps.Keys(recode))) { // a recoded gap is not among the texts
		if text = meaningOf(text); !seen[canonical(text)] {
			seen[canonical(text)] = true
			others = append(others, text)
		}
	}

	rows := map[string]int{}
	for _, x := range t.Columns[name] {
		text := ""
		if !math.IsNaN(x) {
			text = t.Files[name][int(x)]
		}
		rows[canonical(meaningOf(text))]++
	}
	slices.SortStableFunc(others, func(a, b string) int { return rows[canonical(b)] - rows[canonical(a)] })
	return others, nil
}

// canonical is equal for the spellings that the reader takes for one level: Yes and yes, or 1.0 and 1.
func canonical(text string) string {
	if x, err := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64); err == nil {
		return fmt.Sprint(x)
	}
	return strings.ToLower(text)
}

// readNumbers reads a numeric outcome, or a comparison of numbers.
func (f file) readNumbers(e formula.Expr) (found outcomes, err error) {
	var t *table.Table
	stray := 0
	columns := map[string]formula.Column{}
	for _, name := range e.Names() {
		if t, err = f.read(table.Variable{Name: name, Unit: f.unit, Range: table.NoRange, NinthDecile: f.ninthDecile}); err != nil {
			return found, err
		}
		if err := checkNumbers(name, t.Columns[name]); err != nil {
			return found, err
		}
		stray += table.CountValues(t.Columns[name], table.IsInvalid)
		columns[name] = formula.Column{Values: t.Columns[name]}
	}
	if t == nil {
		return found, errAbsent
	}

	c, err := e.Evaluate(t.Rows, columns)
	if err != nil || f.isBinary != (c.Levels != nil) || f.isBinary && !IsTrue(f.model.Outcome.Level) {
		return found, errors.New("it cannot be computed without the study's dictionary")
	}

	found = outcomes{values: c.Values, stray: stray, read: t}
	if f.isBinary {
		found.event = strings.TrimSuffix(strings.TrimPrefix(e.String(), "("), ")")
		found.nonEvent = "not " + e.String()
	}
	return found, nil
}

// checkNumbers refuses texts beyond a stray few, and what may be codes for a missing value.
func checkNumbers(name string, values []float64) error {
	if rows := table.CountValues(values, table.IsInvalid); rows >= result.MinCount && 100*rows > len(values) {
		return fmt.Errorf("%s is a text in %s; recode these in a table.toml", name, words.Count(rows, "row"))
	}

	plain := slices.DeleteFunc(slices.Clone(values), func(x float64) bool { return math.IsNaN(x) || slices.Contains(table.MissingCodes, x) })
	if len(plain) == 0 {
		return nil
	}
	codes := table.CodesBeyond(slices.Min(plain), slices.Max(plain))
	if rows := table.CountValues(values, func(x float64) bool { return slices.Contains(codes, x) }); rows > 0 {
		return fmt.Errorf("%s seems to be a code such as -9 or 999 in %s; list it under missing in a table.toml", name, words.Count(rows, "row"))
	}
	return nil
}

package model

import (
	"context"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"consilium/model/formula"
	"consilium/model/table"
)

// Report counts a table's rows, used and dropped.
type Report struct {
	Rows    int // rows in the table
	Dropped int // rows left out because a feature has no value

	Doubt error // about values that may be codes for an unknown outcome, or nil
}

// Dictionary describes the task's columns, as for a study with questions. The last variable is the label, which is computed if
// the task has a rule.
func (t *Task) Dictionary() *table.Dictionary {
	d := &table.Dictionary{Missing: append([]string{""}, t.Table.Missing...)}
	for _, f := range t.Features {
		d.Variables = append(d.Variables, table.Variable{Name: f.Column, Range: [2]float64{f.Min, f.Max}, Levels: f.Levels,
			Missing: f.Missing})
	}
	label := table.Variable{Name: t.Label.Column, Range: [2]float64{t.Label.Min, t.Label.Max}}
	if t.Label.Binary() {
		r, err := parseRule(t.Label.Rule)
		if err != nil {
			panic("model: label rule used before it was validated: " + err.Error())
		}
		label = table.Variable{Name: t.Label.Rule, Levels: formula.Truth, Value: &r}
	}
	d.Variables = append(d.Variables, label)
	return d
}

// Mapping returns a hospital's mapping, completed to read the task's table. With it, every mistake in the table needs a decision.
func (t *Task) Mapping(m *table.Mapping) *table.Mapping {
	own := *m
	// Strict, because the headroom of the sums relies on the declared ranges. The task's columns name those of a file without a header.
	own.Strict = true
	own.Unnamed = t.Table.Columns
	return &own
}

// ReadTableFile reads a file as [Task.ReadTable] does. Errors name the file without its folder.
func (t *Task) ReadTableFile(path string) (*Dataset, Report, error) {
	return t.Read(context.Background(), &table.Mapping{File: filepath.Base(path), Folder: filepath.Dir(path)})
}

// ReadTable reads a table that has the task's own format.
func (t *Task) ReadTable(r io.Reader, name string) (*Dataset, Report, error) {
	data, err := table.LoadFrom(r)
	if err != nil {
		return nil, Report{}, fmt.Errorf("read table %s: %w", name, err)
	}
	return t.read(data, &table.Mapping{File: name})
}

// Read reads a hospital's table by its mapping, so names, units and words may be the hospital's own. It drops and counts rows in
// which a feature has no value. Any other deviation from the task is an error that names the column and the lines. A table
// without usable rows, or with one class, is no error.
func (t *Task) Read(ctx context.Context, m *table.Mapping) (*Dataset, Report, error) {
	data, err := m.Load(ctx)
	if err != nil {
		return nil, Report{}, fmt.Errorf("read table: %w", err)
	}
	return t.read(data, m)
}

func (t *Task) read(text []byte, m *table.Mapping) (*Dataset, Report, error) {
	data, r, _, err := t.readRows(text, m)
	if err != nil {
		return nil, Report{}, fmt.Errorf("read table %w", err)
	}
	return data, r, nil
}

// readRows also returns which rows are used.
func (t *Task) readRows(text []byte, m *table.Mapping) (data *Dataset, r Report, used []int, err error) {
	if err := t.Validate(); err != nil {
		return nil, r, nil, fmt.Errorf("%s: task: %w", m.Source(), err)
	}
	d := t.Dictionary()
	m = t.Mapping(m)
	m.Options.AsksDoubts = true
	rows, report, err := table.Read(text, m, d)
	if err != nil {
		return nil, r, nil, err
	}

	// A plain file cannot confirm a feature's values, so only the doubts about the label's column are passed on.
	ofLabel := table.Report{Source: report.Source}
	for _, f := range report.Findings {
		if f.IsDoubt && f.Variable != "" && d.Find(f.Variable) == nil {
			ofLabel.Findings = append(ofLabel.Findings, f)
		}
	}
	report.Findings = slices.DeleteFunc(report.Findings, func(f table.Finding) bool { return f.IsDoubt })
	if err := report.Err(); err != nil {
		return nil, r, nil, err
	}

	data, r, used, err = t.encode(rows, m.Source())
	r.Doubt = ofLabel.Err()
	return data, r, used, err
}

// Encode turns a table into rows that models train on. The table was read with the task's dictionary and [Task.Mapping], and fits
// the task. source names the table in errors.
func (t *Task) Encode(rows *table.Table, source string) (*Dataset, Report, error) {
	data, r, _, err := t.encode(rows, source)
	return data, r, err
}

// encode is Encode that also returns the indices of the rows that it keeps.
func (t *Task) encode(rows *table.Table, source string) (data *Dataset, r Report, used []int, err error) {
	data = &Dataset{Features: t.FeatureNames(), Binary: t.Label.Binary()}
	variables := t.Dictionary().Variables
	label := rows.Columns[variables[len(variables)-1].Name]
	for row := range rows.Rows {
		if math.IsNaN(label[row]) {
			return nil, r, nil, fmt.Errorf("%s: the label %s is missing in row %d: remove the row or enter its outcome", source,
				t.labelColumn(), row+1)
		}
		start := len(data.X)
		if !t.addFeatures(data, rows, row) {
			data.X = data.X[:start]
			r.Dropped++
			continue
		}
		used = append(used, row)
		data.Y = append(data.Y, label[row])
		data.Patients = append(data.Patients, rows.Patients[row])
	}
	r.Rows = rows.Rows
	if len(used) > t.MaxRows {
		return nil, r, nil, fmt.Errorf("%s: there are %d complete rows, but the task's max_rows is %d", source, len(used), t.MaxRows)
	}
	return data, r, used, nil
}

// addFeatures encodes a row, and reports whether no feature was missing. A category is one-hot without its first level, for which
// all columns are zero.
func (t *Task) addFeatures(data *Dataset, rows *table.Table, row int) (complete bool) {
	complete = true
	for _, f := range t.Features {
		x := rows.Columns[f.Column][row]
		complete = complete && !math.IsNaN(x)
		if f.Kind == Number {
			data.X = append(data.X, x)
			continue
		}
		for level := 1; level < len(f.Levels); level++ {
			data.X = append(data.X, map[bool]float64{true: 1}[x == float64(level)]) // 1 at the row's level, else 0
		}
	}
	return complete
}

// operators are in the order in which they are tried: a longer one before its prefix.
var operators = []string{">=", "<=", "==", "!=", ">", "<"}

// parseRule reads a label rule such as "num > 0" or "died == yes". The column's name may have any characters.
func parseRule(text string) (e formula.Expr, err error) {
	at := strings.IndexAny(text, "<>=!")
	if at < 0 {
		return e, fmt.Errorf(`label rule %q has no operator; write it as "column > number" with one of >, >=, <, <=, ==, !=`, text)
	}
	found := slices.IndexFunc(operators, func(o string) bool { return strings.HasPrefix(text[at:], o) })
	if found < 0 {
		return e, fmt.Errorf("label rule %q has an unknown operator; use one of >, >=, <, <=, ==, !=", text)
	}
	column := strings.TrimSpace(text[:at])
	operator := operators[found]
	if column == "" {
		return e, fmt.Errorf("label rule %q names no column before %q", text, operator)
	}
	bound := formula.Expr{Kind: formula.Number, Text: strings.TrimSpace(text[at+len(operator):])}
	if _, ok := parseNumber(bound.Text); !ok {
		if operator != "==" && operator != "!=" || strings.ContainsAny(bound.Text, "<>=!") || bound.Text == "" {
			return e, fmt.Errorf("label rule %q: write a number after %q", text, operator)
		}
		bound.Kind = formula.Text
	}
	return formula.Expr{Kind: formula.Operator, Text: operator, Args: []formula.Expr{{Kind: formula.Name, Text: column}, bound}}, nil
}

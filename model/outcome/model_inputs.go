package outcome

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/strict"
	"consilium/internal/base/words"
	"consilium/model/screening"
	"consilium/model/table"
)

// readWithout finds the variables of --without. It accepts a column that is no variable anyway, as happens in one hospital's draft.
func (m *Model) readWithout() error {
	for _, name := range m.spec.Without {
		v, _, err := m.readColumn("--without", name)
		if err != nil {
			return err
		}
		if v != nil && v.File == nil && !v.Identifier {
			m.without = words.Add(m.without, v.Name)
		}
	}
	slices.Sort(m.without)
	return nil
}

// readInputs finds the variables of --inputs that --without does not name, and leaves all others out.
func (m *Model) readInputs() error {
	if m.spec.Inputs == nil {
		return nil
	}

	for _, name := range m.spec.Inputs {
		v, left, err := m.readColumn("--inputs", name)
		switch {
		case err != nil:
			return err
		case v == nil:
			return fmt.Errorf("--inputs %s: the column cannot be used as a variable: %s", words.Shell(name), left.Why)
		case v.File != nil, v.Identifier:
			return fmt.Errorf("--inputs %s: an identifier, a file or free text cannot be an input, so name only other columns", words.Shell(name))
		case !slices.Contains(m.without, v.Name):
			m.named = words.Add(m.named, v.Name)
		}
	}
	if m.named == nil {
		return errors.New("--inputs leaves no input: name at least one column that is not in --without")
	}

	used := slices.Concat(m.named, m.Outcome.Names())
	for _, v := range m.Dictionary.Variables {
		if v.File == nil && !v.Identifier && !slices.Contains(used, v.Name) {
			m.without = words.Add(m.without, v.Name)
		}
	}
	slices.Sort(m.named)
	slices.Sort(m.without)
	return nil
}

// readColumn returns the variable that a flag names, or else why its column is none. The outcome is an error.
func (m *Model) readColumn(flag, name string) (*table.Variable, *table.LeftOut, error) {
	name = strings.Trim(name, "` ")
	v := m.findVariable(name)
	left := cmp.Or(FindLeftOut(m.LeftOut, name), FindLeftOut(m.LeftOut, table.WithoutTwinNumber(name)))

	switch {
	case name == "":
		return nil, nil, fmt.Errorf("%s has an empty name: separate the columns by single commas", flag)
	case v == nil && left == nil:
		var known []string
		for _, v := range m.Dictionary.Variables {
			known = append(known, v.Name)
		}
		return nil, nil, fmt.Errorf("%s %s: there is no such column%s", flag, words.Shell(name),
			cmp.Or(strict.DidYouMean(name, known), "; the variables are "+words.And(known)))
	case v != nil && slices.Contains(m.Outcome.Names(), v.Name):
		return nil, nil, fmt.Errorf("%s %s: the outcome is never an input, so name only other columns", flag, words.Shell(name))
	}
	return v, left, nil
}

// Used returns the variables for some columns, or nil if one of them has none.
func (data Data) Used(columns []string) (names []string) {
	for _, column := range columns {
		v := data.findVariable(strings.Trim(column, "` "))
		if v == nil {
			return nil
		}
		names = append(names, v.Name)
	}
	return names
}

// findVariable is [table.Dictionary.Called], except that crp_day_3 finds "CRP (day 3)", and a column that is left out finds no twin.
func (data Data) findVariable(name string) *table.Variable {
	isLeftOut := slices.ContainsFunc(data.LeftOut, func(l table.LeftOut) bool { return l.Column == name })
	if isLeftOut {
		return data.Dictionary.Find(name)
	}
	if v := data.Dictionary.Called(name); v != nil {
		return v
	}

	for i, v := range data.Dictionary.Variables {
		if table.PlainName(v.Label+" "+v.Unit, "_") == table.PlainName(name, "_") {
			return &data.Dictionary.Variables[i]
		}
	}
	return nil
}

// chooseInputs expands the dot, and finds the inputs that are left out by default.
func (m *Model) chooseInputs() error {
	// The plainest call has the same dot as any other.
	r := m.spec.Request
	r.Rows = CompleteRows
	r.Without = m.without
	call := r.text(r.firstOptions(1))
	if r.IsPrivate { // only its own method takes a single level, or many columns
		r.Options = nil
		call = r.adaptiveCall().Text
	}
	q, err := m.Ask(call)
	if err != nil && r.IsPrivate {
		return err
	} else if err != nil {
		return cmp.Or(m.checkWidth(), err)
	}

	// Without imputation, a question also reads the variables that it subtracts.
	read := Except(q.Variables(), m.Outcome.Names())
	for _, v := range m.Dictionary.Variables {
		if slices.Contains(read, v.Name) {
			m.dot = append(m.dot, v.Name)
		}
	}
	if m.IsGiven || m.named != nil {
		return nil
	}

	for _, name := range Except(m.dot, m.without) {
		if why := screening.Unsuited(m.Dictionary.Find(name), m.Tables); why != "" {
			m.unsuited = append(m.unsuited, table.LeftOut{Column: name, Why: why})
		}
	}
	if len(m.Inputs()) == 0 { // then they must be what the person means
		m.unsuited = nil
	}
	return nil
}

// maxModelColumns is the limit that questions with exact sums set on a model matrix.
const maxModelColumns = 200

// checkWidth returns an error if the dot stands for too many columns. It names the inputs with many levels.
func (m *Model) checkWidth() error {
	excluded := slices.Concat(m.without, m.Outcome.Names())
	var inputs, columns int
	var wide []string
	for _, v := range m.Dictionary.Variables {
		if v.File == nil && !v.Identifier && !slices.Contains(excluded, v.Name) {
			inputs++
			columns += max(1, len(v.Levels)-1)
			if len(v.Levels) > maxModelColumns/10 {
				wide = append(wide, v.Name)
			}
		}
	}

	if columns <= maxModelColumns {
		return nil
	}
	return fmt.Errorf("its %d inputs need %d columns, one for each number and each level but the first, and a model has at most %d: "+
		"leave some out, as with --without %s", inputs, columns, maxModelColumns, cmp.Or(strings.Join(wide, ","), "A,B"))
}

// Inputs returns the variables of the dot that neither the flag nor a default leaves out.
func (m *Model) Inputs() []string {
	return Except(m.dot, slices.Concat(m.without, columnsOf(m.unsuited)))
}

// AllLeftOut returns every column and variable that is neither an input nor the outcome. With --inputs it returns only those named there.
func (m *Model) AllLeftOut() []table.LeftOut {
	if m.named != nil {
		return slices.Clone(m.unsuited)
	}

	isInput := func(l table.LeftOut) bool { return slices.Contains(m.dot, l.Column) } // it has another source than that column
	left := slices.Concat(slices.DeleteFunc(slices.Clone(m.LeftOut), isInput), m.unsuited)

	outcomes := m.Outcome.Names()
	for _, v := range m.Dictionary.Variables {
		l := table.LeftOut{Column: v.Name}
		switch {
		case slices.Contains(m.without, v.Name):
			l.Why = "--without names it"
		case slices.Contains(m.dot, v.Name), slices.Contains(outcomes, v.Name):
			continue
		case v.Identifier:
			l.Why = "it is an identifier"
		case v.File != nil:
			l.Why = "only a program can read files and free text"
		default:
			l.Why = "it shares a source with the outcome"
		}
		left = append(left, l)
	}
	return left
}

// FindLeftOut returns the column that a person means by a name, or nil.
func FindLeftOut(left []table.LeftOut, name string) *table.LeftOut {
	at := slices.IndexFunc(left, func(l table.LeftOut) bool {
		return strings.EqualFold(l.Column, name) || table.PlainName(l.Column, "_") == table.PlainName(name, "_")
	})
	if at < 0 {
		at = slices.IndexFunc(left, func(l table.LeftOut) bool { return table.VariableName(l.Column) == strings.ToLower(name) })
	}
	if at < 0 {
		return nil
	}
	return &left[at]
}

func columnsOf(left []table.LeftOut) (names []string) {
	for _, l := range left {
		names = append(names, l.Column)
	}
	return names
}

// Except returns a copy of names without the others.
func Except(names, others []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(others, name) })
}

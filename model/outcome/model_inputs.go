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
		name = strings.Trim(name, "` ")
		v := m.findVariable(name)
		left := cmp.Or(FindLeftOut(m.LeftOut, name), FindLeftOut(m.LeftOut, table.WithoutTwinNumber(name)))
		switch {
		case name == "":
			return errors.New("--without has an empty name: separate the columns by single commas")
		case v == nil && left == nil:
			var known []string
			for _, v := range m.Dictionary.Variables {
				known = append(known, v.Name)
			}
			return fmt.Errorf("--without %s: there is no such column%s", words.Shell(name),
				cmp.Or(strict.DidYouMean(name, known), "; the variables are "+words.And(known)))
		case v == nil, v.File != nil, v.Identifier:
		case slices.Contains(m.Outcome.Names(), v.Name):
			return fmt.Errorf("--without %s: the outcome is never an input, so name only other columns", words.Shell(name))
		default:
			m.without = words.Add(m.without, v.Name)
		}
	}
	slices.Sort(m.without)
	return nil
}

// findVariable is [table.Dictionary.Called], except that crp_day_3 finds "CRP (day 3)", and a column that is left out finds no twin.
func (m *Model) findVariable(name string) *table.Variable {
	isLeftOut := slices.ContainsFunc(m.LeftOut, func(l table.LeftOut) bool { return l.Column == name })
	if isLeftOut {
		return m.Dictionary.Find(name)
	}
	if v := m.Dictionary.Called(name); v != nil {
		return v
	}

	for i, v := range m.Dictionary.Variables {
		if table.PlainName(v.Label+" "+v.Unit, "_") == table.PlainName(name, "_") {
			return &m.Dictionary.Variables[i]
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
	q, err := m.Ask(r.text(r.firstOptions(1)))
	if err != nil {
		return cmp.Or(m.checkWidth(), err)
	}

	// Without imputation, a question also reads the variables that it subtracts.
	read := Except(q.Variables(), m.Outcome.Names())
	for _, v := range m.Dictionary.Variables {
		if slices.Contains(read, v.Name) {
			m.dot = append(m.dot, v.Name)
		}
	}
	if m.IsGiven {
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

// maxModelColumns is the limit that questions set on a model matrix.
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

// AllLeftOut returns every column and variable that is neither an input nor the outcome.
func (m *Model) AllLeftOut() []table.LeftOut {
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

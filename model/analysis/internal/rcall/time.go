package rcall

import (
	"slices"

	"consilium/model/formula"
)

// IsPlainTime reports whether it is safe to reveal exact counts of exits along this time. If not, package survival searches for its
// intervals with coarse counts.
//
// The danger is a question that places one known patient far from all others on the time axis. Suppose the time is age, and one patient
// is known to be 28. With subset = hiv & (age < 29 | age > 70), the number of exits before 70 is 1 if that patient has HIV and 0
// otherwise. The time pmin(age, 29) with subset = hiv isolates the patient in the same way.
//
// So a time is plain if it is a recorded one (see recordedTime), and if the question does not both cut or select by that time and select
// by another column.
func (c Call) IsPlainTime(time formula.Expr) bool {
	recorded, ok := c.recordedTime(time)
	if !ok {
		return false
	}

	isRecorded := func(name string) bool { return slices.Contains(recorded, name) }
	isOther := func(name string) bool { return !isRecorded(name) }
	hasLimit := c.expanded(time).Find(func(e formula.Expr) bool { return IsCall(e, "pmin", "pmax") }) != nil
	if (hasLimit || c.choosesBy(isRecorded)) && c.choosesBy(isOther) {
		return false
	}

	// A number that the dictionary computes is undefined outside its range.
	return !slices.ContainsFunc(c.Expr.Names(), func(name string) bool {
		v := c.Dictionary.Find(name)
		return v != nil && v.Value != nil && v.Levels == nil && c.reads(*v.Value, isRecorded) && c.reads(*v.Value, isOther)
	})
}

// choosesBy reports whether such a column decides which patients the question uses.
func (c Call) choosesBy(isColumn func(name string) bool) bool {
	for _, condition := range []*formula.Expr{c.Population, c.subset} {
		if condition != nil && c.reads(*condition, isColumn) {
			return true
		}
	}

	// A term chooses patients, too, where its value is undefined. Comparisons alone, as in died & days <= 365, never are.
	return c.expanded(c.Expr).Find(func(e formula.Expr) bool { return canBeUndefined(e) && c.reads(e, isColumn) }) != nil
}

// reads reports whether an expression depends on such a column, directly or through a computed variable.
func (c Call) reads(e formula.Expr, isColumn func(name string) bool) bool {
	return slices.ContainsFunc(c.expanded(e).Names(), isColumn)
}

// canBeUndefined reports whether the outermost operation of an expression has arguments for which it has no value.
func canBeUndefined(e formula.Expr) bool {
	return IsCall(e, "log", "log2", "log10", "log1p", "sqrt", "exp", "cut", "factor", "ordered") ||
		e.Kind == formula.Operator && (e.Text == "/" && e.Args[1].Names() != nil || e.Text == "^")
}

// expanded replaces the variables that the dictionary computes by their definitions.
func (c Call) expanded(e formula.Expr) formula.Expr {
	for range len(c.Dictionary.Variables) { // no chain of definitions is longer
		changed := false
		e = e.Replace(func(part formula.Expr) formula.Expr {
			if v := c.Dictionary.Find(part.Text); part.Kind == formula.Name && v != nil && v.Value != nil && v.Value.Kind != formula.Name {
				changed = true
				return *v.Value
			}
			return part
		})
		if !changed {
			break
		}
	}
	return e
}

// recordedTime returns the columns of a time that is one column or the difference of two, in any unit and with any last day.
func (c Call) recordedTime(time formula.Expr) (columns []string, ok bool) {
	isColumn := func(e formula.Expr) bool { return e.Kind == formula.Name }
	for e := c.expanded(time); ; {
		varying := slices.DeleteFunc(slices.Clone(e.Args), func(a formula.Expr) bool { return a.Names() == nil })
		switch {
		case isColumn(e), e.Text == "-" && len(e.Args) == 2 && isColumn(e.Args[0]) && isColumn(e.Args[1]):
			return e.Names(), true
		case len(varying) != 1:
			return nil, false
		case IsCall(e, "I", "as.numeric", "pmin", "pmax", "days", "weeks", "months", "years"),
			e.Kind == formula.Operator && slices.Contains([]string{"+", "-", "*", "/"}, e.Text):
			e = varying[0]
		default:
			return nil, false
		}
	}
}

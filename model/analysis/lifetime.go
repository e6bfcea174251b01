package analysis

import (
	"consilium/model/formula"
	"consilium/model/table"
)

// survOutcome is how long patients were observed, and how that ended: Surv(time, event), or Surv(from, to, event) of patients who
// came later.
type survOutcome struct {
	entry *table.Variable // nil: all were
	exit  *table.Variable
	event *table.Variable
}

// readSurv reads Surv(…) of one event.
func readSurv(c call, e formula.Expr) (survOutcome, error) {
	l, err := readCauses(c, e)
	if err == nil && l.causeNames() != nil {
		last := e.Args[len(e.Args)-1]
		err = last.Errorf("%s has several causes, and here is one needed, as in %[1]s == %q", last, l.event.Levels[1])
	}
	return l, err
}

// readCauses reads Surv(…), in which the event can have several causes.
func readCauses(c call, e formula.Expr) (l survOutcome, err error) {
	if e.Kind != formula.Call || e.Text != "Surv" || len(e.Args) != 2 && len(e.Args) != 3 {
		return l, e.Errorf("here stands how long patients were observed and whether it happened, as in Surv(days, died)")
	}
	if e, err = positionalSurv(e); err != nil {
		return l, err
	}

	ends := e.Args[:len(e.Args)-1]
	times := make([]*table.Variable, len(ends))
	for i, a := range ends {
		if times[i], err = c.numeric(a); err != nil {
			return l, err
		}
		if d := c.findDerived(times[i].Name); d != nil && d.Range[0] < 0 && d.Range[1] > 0 {
			d.Range[0] = 0 // a negative difference of two times is missing
		}
		if times[i].Range[0] < 0 {
			return l, a.Errorf("%s can be negative in the dictionary; a time begins at 0", times[i].Name)
		}
	}
	if l.exit = times[len(times)-1]; len(times) == 2 {
		l.entry = times[0]
	}
	last := e.Args[len(ends)]
	if last.Kind != formula.Operator {
		v, err := c.variable(last)
		switch {
		case err != nil:
			return l, err
		case len(v.Levels) > 2:
			l.event = v
			return l, c.checkOrder(last, v, "the first one has to be censoring")
		case v.Levels == nil && v.Range == [2]float64{1, 2} && v.Step == 1: // R's other coding
			last = operator("==", last, numberExpr(2, last.At))
		}
	}

	l.event, err = c.event(last)
	return l, err
}

// positionalSurv puts the named arguments of Surv(time = …, event = …) in their places.
func positionalSurv(e formula.Expr) (formula.Expr, error) {
	parameters := []string{"time", "time2", "event"}
	args, err := bindArguments(e, parameters...)

	e.Args = nil
	for _, name := range parameters {
		if a, ok := args[name]; ok {
			e.Args = append(e.Args, a)
		}
	}
	if err == nil && len(e.Args) < 2 {
		err = e.Errorf("Surv needs a time and an event, as in Surv(days, died)")
	}

	return e, err
}

// causeNames returns those of the event, or nil if there is only one. The first level of several is none.
func (l survOutcome) causeNames() []string {
	if len(l.event.Levels) < 3 {
		return nil
	}
	return l.event.Levels[1:]
}

// variables names all that it is made of.
func (l survOutcome) variables() []string {
	names := []string{l.exit.Name, l.event.Name}
	if l.entry != nil {
		names = append(names, l.entry.Name)
	}
	return names
}

// invalid returns ends that do not come after the beginning. R leaves out such patients, too.
func (l survOutcome) invalid() map[string]func(rows *table.Table, row int) bool {
	if l.entry == nil {
		return nil
	}
	return map[string]func(rows *table.Table, row int) bool{l.exit.Name: func(rows *table.Table, row int) bool {
		return rows.Columns[l.exit.Name][row] <= rows.Columns[l.entry.Name][row]
	}}
}

// endings returns in how many ways an observation can end: without an event, and with each cause.
func (l survOutcome) endings() int { return max(2, len(l.event.Levels)) }

// ended returns how a patient's observation ended, which is 0 without an event.
func (l survOutcome) ended(rows *table.Table, row int) int {
	return int(rows.Columns[l.event.Name][row])
}

// begins returns when it began.
func (l survOutcome) begins(rows *table.Table, row int) float64 {
	if l.entry == nil {
		return 0
	}
	return rows.Columns[l.entry.Name][row]
}

package survival

import (
	"math"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/formula"
	"consilium/model/table"
)

// Outcome is a right-censored survival time: Surv(time, event), or Surv(from, to, event) with delayed entry.
type Outcome struct {
	Entry *table.Variable // nil: all patients are at risk from time 0
	Exit  *table.Variable
	Event *table.Variable

	Uncensored bool // Surv(time): every exit is an event
	derived    bool // the question could single out a patient by the time: see derived.go
}

// ReadSurv reads Surv(…) of one event.
func ReadSurv(c rcall.Call, e formula.Expr) (Outcome, error) {
	l, err := ReadCauses(c, e)
	if err == nil && l.CauseNames() != nil {
		last := e.Args[len(e.Args)-1]
		err = last.Errorf("%s has several causes, but a single event is needed here, as in %[1]s == %s", last, words.Literal(l.Event.Levels[1]))
	}
	return l, err
}

// ReadCauses reads Surv(…), in which the event can have several causes.
func ReadCauses(c rcall.Call, e formula.Expr) (l Outcome, err error) {
	if e.Kind != formula.Call || e.Text != "Surv" || len(e.Args) == 0 || len(e.Args) > 3 {
		return l, e.Errorf("the outcome must be a survival time with its event, as in Surv(days, died)")
	}
	if e, err = positionalSurv(e); err != nil {
		return l, err
	}

	ends := e.Args[:max(1, len(e.Args)-1)]
	times := make([]*table.Variable, len(ends))
	for i, a := range ends {
		if times[i], err = c.Numeric(a); err != nil {
			return l, err
		}
		if d := c.FindDerived(times[i].Name); d != nil && d.Range[0] < 0 && d.Range[1] > 0 {
			d.Range[0] = 0 // a negative difference of two times is missing
		}
		if times[i].Range[0] < 0 && !c.DropsNegative {
			return l, a.Errorf("%s can be negative in the dictionary, but a survival time cannot", times[i].Name)
		}
	}
	l.derived = !c.IsPlainTime(ends[len(ends)-1])
	l.Exit = times[len(times)-1]
	if len(times) == 2 {
		l.Entry = times[0]
	}
	if len(e.Args) == 1 {
		l.Event = c.Uncensored(l.Exit)
		l.Uncensored = true
		return l, nil
	}

	last := e.Args[len(ends)]
	if last.Kind != formula.Operator {
		v, err := c.Variable(last)
		switch {
		case err != nil:
			return l, err
		case len(v.Levels) > 2:
			l.Event = v
			return l, c.CheckOrder(last, v, "the first one has to be censoring")
		case v.Levels == nil && v.Range == [2]float64{1, 2} && v.Step == 1: // R's other coding
			last = rcall.Operator("==", last, rcall.NumberExpr(2, last.At))
		}
	}

	l.Event, err = c.Event(last)
	return l, err
}

// positionalSurv puts the named arguments of Surv(time = …, event = …) in their places.
func positionalSurv(e formula.Expr) (formula.Expr, error) {
	parameters := []string{"time", "time2", "event"}
	args, err := rcall.BindArguments(e, parameters...)

	e.Args = nil
	for _, name := range parameters {
		if a, ok := args[name]; ok {
			e.Args = append(e.Args, a)
		}
	}

	return e, err
}

// CauseNames returns the competing causes, or nil if there is one kind of event. The first level is censoring.
func (l Outcome) CauseNames() []string {
	if len(l.Event.Levels) < 3 {
		return nil
	}
	return l.Event.Levels[1:]
}

// HasOtherCauses reports whether the event is one value of a variable that has at least two more, as outcome == "relapse" is.
func (l Outcome) HasOtherCauses(d *table.Dictionary) bool {
	return l.Event.Value != nil && l.Event.Value.Find(func(e formula.Expr) bool {
		if e.Kind != formula.Operator || e.Text != "==" || len(e.Names()) != 1 {
			return false
		}
		v := d.Find(e.Names()[0])
		return v != nil && (len(v.Levels) > 2 || v.Levels == nil && v.Range[1]-v.Range[0] > max(1, v.Step))
	}) != nil
}

// Variables returns the names of the variables in Surv(…).
func (l Outcome) Variables() []string {
	names := []string{l.Exit.Name, l.Event.Name}
	if l.Entry != nil {
		names = append(names, l.Entry.Name)
	}
	return names
}

// Invalid returns the rule by which an exit that is not after the entry counts as missing. R leaves out such patients, too.
func (l Outcome) Invalid() map[string]func(rows *table.Table, row int) bool {
	if l.Entry == nil {
		return nil
	}
	return map[string]func(rows *table.Table, row int) bool{l.Exit.Name: func(rows *table.Table, row int) bool {
		return rows.Columns[l.Exit.Name][row] <= rows.Columns[l.Entry.Name][row]
	}}
}

// Advice says what to do if the disclosure rules refuse a level of the event. The rules also refuse a large level that too few
// hospitals have, so it never says that the level is rare. It never moves patients between censoring and an event, which would bias
// the curve.
func (l Outcome) Advice() map[string]func(level int) string {
	return map[string]func(int) string{l.Event.Name: func(level int) string {
		switch {
		case level == 0:
			return "ask about more patients, or with more hospitals that have censored patients"
		case len(l.CauseNames()) < 3:
			return "ask about more patients, or a longer follow-up"
		}
		return "join it with another cause in the dictionary, but not with " + l.Event.Levels[0] + ", which is censoring"
	}}
}

// endings returns in how many ways an observation can end: without an event, and with each cause.
func (l Outcome) endings() int { return max(2, len(l.Event.Levels)) }

// ended returns how a patient's observation ended, which is 0 without an event.
func (l Outcome) ended(rows *table.Table, row int) int {
	return int(rows.Columns[l.Event.Name][row])
}

// begins returns a patient's entry time.
func (l Outcome) begins(rows *table.Table, row int) float64 {
	if l.Entry == nil {
		return 0
	}
	return rows.Columns[l.Entry.Name][row]
}

// NelsonAalen returns each patient's cumulative hazard from entry to exit, by the Nelson–Aalen estimate within this hospital.
func (l Outcome) NelsonAalen(rows *table.Table) []float64 {
	ends := rows.Columns[l.Exit.Name]
	begins := slices.Repeat([]float64{math.Inf(-1)}, rows.Rows)
	if l.Entry != nil {
		begins = rows.Columns[l.Entry.Name]
	}

	to := slices.Sorted(slices.Values(ends))
	from := slices.Sorted(slices.Values(begins))
	var events, sums []float64 // times, and the hazard until then
	for i, happened := range rows.Columns[l.Event.Name] {
		if happened == 1 {
			events = append(events, ends[i])
		}
	}

	slices.Sort(events)
	hazard := 0.
	for _, time := range events {
		// At risk are the patients who entered before this time, minus those who left before it.
		ended, _ := slices.BinarySearch(to, time)
		begun, _ := slices.BinarySearch(from, time)
		hazard += 1 / float64(begun-ended)
		sums = append(sums, hazard)
	}

	until := func(time float64) float64 {
		if n, _ := slices.BinarySearch(events, math.Nextafter(time, math.Inf(1))); n > 0 {
			return sums[n-1]
		}
		return 0
	}

	hazards := make([]float64, rows.Rows)
	for i := range hazards {
		hazards[i] = until(ends[i]) - until(begins[i])
	}
	return hazards
}

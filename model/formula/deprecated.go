package formula

import "slices"

// This file keeps the exported names of a disclosure rule that is no longer applied. It expanded a computed variable into its summands,
// and a condition into its disjuncts, so that each part could be checked for describing few patients.

// Term is one summand of an expression, with its value in each row.
//
// Deprecated: no disclosure rule expands expressions.
type Term struct {
	Text      string
	Values    []float64 // NaN is missing
	Condition bool      // the term contains a condition
	varies    bool
}

// maxTerms bounds an expansion, which grows exponentially with products of sums.
const maxTerms = 64

// Terms returns the summands of the expression with products multiplied out: (a + b)*c gives a*c and b*c. The arguments of
// functions and powers are expanded too, and a name in known stands for its own terms. An expression of one term has none.
//
// Deprecated: no disclosure rule expands expressions.
func (e Expr) Terms(rows int, columns map[string]Column, known map[string][]Term) ([]Term, error) {
	x := expansion{rows: rows, columns: columns, known: known}
	outer, err := x.terms(e)
	if err != nil {
		return nil, err
	}

	var all []Term
	for _, t := range slices.Concat(outer, x.inner) {
		if t.varies && !slices.ContainsFunc(all, func(other Term) bool { return other.Text == t.Text }) {
			all = append(all, t)
		}
	}

	if len(all) < 2 {
		return nil, nil
	}
	return all, nil
}

type expansion struct {
	rows    int
	columns map[string]Column
	known   map[string][]Term
	inner   []Term // what functions, powers and quotients are computed from
}

func (x *expansion) terms(e Expr) (all []Term, err error) {
	operator := ""
	if e.Kind == Operator {
		operator = e.Text
	}

	switch {
	case e.Kind == Name && x.known[e.Text] != nil:
		all = x.known[e.Text]
	case operator == "+" || operator == "-":
		for _, a := range e.Args {
			part, err := x.terms(a)
			if err != nil {
				return nil, err
			}
			all = append(all, part...)
		}
	case operator == "*":
		all, err = x.product(e)
	case operator == "/":
		all, err = x.quotient(e)
	default:
		all, err = x.whole(e)
	}

	if err == nil && len(all)+len(x.inner) > maxTerms {
		err = e.Errorf("the expression expands to more than %d terms: make it simpler", maxTerms)
	}
	return all, err
}

func (x *expansion) product(e Expr) (all []Term, err error) {
	left, err := x.terms(e.Args[0])
	if err != nil {
		return nil, err
	}

	right, err := x.terms(e.Args[1])
	if err != nil {
		return nil, err
	}

	for _, a := range left {
		for _, b := range right {
			all = append(all, combined(a, b, "*"))
		}
	}
	return all, nil
}

func (x *expansion) quotient(e Expr) (all []Term, err error) {
	above, err := x.terms(e.Args[0])
	if err != nil {
		return nil, err
	}

	below, err := x.whole(e.Args[1])
	if err != nil {
		return nil, err
	}

	for _, a := range above {
		all = append(all, combined(a, below[0], "/"))
	}
	return all, x.also(e.Args[1])
}

func combined(a, b Term, operator string) Term {
	t := Term{
		Text:      "(" + a.Text + " " + operator + " " + b.Text + ")",
		Values:    make([]float64, len(a.Values)),
		Condition: a.Condition || b.Condition,
		varies:    a.varies || b.varies,
	}

	for i, v := range a.Values {
		t.Values[i] = arithmetic[operator](v, b.Values[i])
	}
	return t
}

// whole returns an expression as one term, and keeps the terms of the arguments of a function or power.
func (x *expansion) whole(e Expr) ([]Term, error) {
	values, err := e.number(x.rows, x.columns)
	if err != nil {
		return nil, err
	}

	t := Term{Text: e.String(), Values: values, varies: len(e.Names()) > 0}
	t.Condition = e.Compares() || slices.ContainsFunc(e.Names(), func(name string) bool { return x.columns[name].Levels != nil })
	if e.Kind == Call || e.Kind == Operator && e.Text == "^" {
		for _, a := range e.Args {
			if err := x.also(a); err != nil {
				return nil, err
			}
		}
	}
	return []Term{t}, nil
}

// also records the terms of an expression that is an argument or a divisor, and so is no summand itself.
func (x *expansion) also(e Expr) error {
	terms, err := x.terms(e)
	x.inner = append(x.inner, terms...)
	return err
}

// Clauses returns the disjunctive normal form of the condition, or of its negation if yes is false: a and (b or c) gives
// a and b, and a and c. Conditions used as numbers, as in (a) + (b) >= 1, are included with their negations.
//
// Deprecated: no disclosure rule expands expressions.
func (e Expr) Clauses(yes bool) (all []Expr, err error) {
	join := e.Kind == Operator && (e.Text == "or" && yes || e.Text == "and" && !yes)
	switch {
	case e.Kind == Operator && e.Text == "not":
		return e.Args[0].Clauses(!yes)
	case !join && !(e.Kind == Operator && (e.Text == "and" || e.Text == "or")):
		return e.atom(yes)
	}

	left, err := e.Args[0].Clauses(yes)
	if err != nil {
		return nil, err
	}

	right, err := e.Args[1].Clauses(yes)
	switch {
	case err != nil:
		return nil, err
	case join:
		all = append(left, right...)
	case len(left)*len(right) <= maxTerms:
		for _, l := range left {
			for _, r := range right {
				all = append(all, Expr{Kind: Operator, Text: "and", Args: []Expr{l, r}, At: e.At})
			}
		}
	}

	if len(all) == 0 || len(all) > maxTerms {
		return nil, e.Errorf("the expression expands to more than %d conditions: make it simpler", maxTerms)
	}
	return all, nil
}

// atom returns the clauses of a condition without and, or and not: itself or its negation, and both forms of each comparison inside it.
func (e Expr) atom(yes bool) ([]Expr, error) {
	all := []Expr{e}
	if !yes {
		all[0] = Expr{Kind: Operator, Text: "not", Args: []Expr{e}, At: e.At}
	}

	for _, a := range e.Args {
		a.walk(func(part Expr) {
			if part.Kind == Operator && precedence[part.Text] == comparison {
				all = append(all, part, Expr{Kind: Operator, Text: "not", Args: []Expr{part}, At: part.At})
			}
		})
	}

	if len(all) > maxTerms {
		return nil, e.Errorf("the expression has more than %d conditions: simplify it", maxTerms)
	}
	return all, nil
}

// Compares reports whether the expression contains a condition.
//
// Deprecated: no disclosure rule expands expressions.
func (e Expr) Compares() (compares bool) {
	e.walk(func(part Expr) { compares = compares || part.Kind == Operator && precedence[part.Text] <= comparison })
	return compares
}

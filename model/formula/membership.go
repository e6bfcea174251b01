package formula

import (
	"math"
	"strconv"
)

// maxMembers bounds the values of x %in% 1:30.
const maxMembers = 30

// membership rewrites x %in% c(a, b) as (x == a or x == b) and not is.na(x). As in R it is false, and not missing, where x is missing.
func (p *parser) membership(e Expr) Expr {
	x := e.Args[0]
	set := e.Args[1]
	values := []Expr{set}

	switch {
	case set.Kind == Call && set.Text == "c":
		values = set.Args
	case set.Kind == Operator && set.Text == ":":
		from, err := strconv.Atoi(set.Args[0].Text)
		to, other := strconv.Atoi(set.Args[1].Text)
		values = nil
		for i := 0; err == nil && other == nil && to-from < maxMembers && i <= to-from; i++ {
			values = append(values, Expr{Kind: Number, Text: strconv.Itoa(from + i), At: set.At})
		}
	}

	if x.Kind != Name || len(values) == 0 {
		// The error takes its column from the current token, and should point at %in%.
		p.Expr = e
		p.fail("%%in%% takes a variable and some values, as in stage %%in%% c(1, 2)")
		return e
	}

	join := func(operator string, args ...Expr) Expr {
		return Expr{Kind: Operator, Text: operator, Args: args, At: e.At}
	}
	found := join("==", x, values[0])
	for _, v := range values[1:] {
		found = join("or", found, join("==", x, v))
	}

	return join("and", found, join("not", Expr{Kind: Call, Text: "is.na", Args: []Expr{x}, At: e.At}))
}

// isMissing evaluates is.na(x).
func (e Expr) isMissing(rows int, columns map[string]Column) (Column, error) {
	c, err := e.Args[0].Evaluate(rows, columns)
	if err != nil {
		return Column{}, err
	}

	values := make([]float64, rows)
	for i, x := range c.Values[:rows] {
		if math.IsNaN(x) {
			values[i] = 1
		}
	}

	return Column{Values: values, Levels: Truth}, nil
}

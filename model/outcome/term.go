package outcome

import (
	"slices"
	"strings"

	"consilium/model/formula"
	"consilium/model/table"
)

// Term returns the left side of the formula for the value of --outcome, given the headers of the tables. The value is a header, or else a
// formula, which keeps its spelling.
func Term(typed string, headers []string) string {
	text, e, isFormula := parseTyped(typed)
	asName := formula.Expr{Kind: formula.Name, Text: text}.String()
	if !isFormula {
		return asName
	}

	own := table.ParseHeading(text)
	byName := map[string][]table.Heading{}
	for _, header := range headers {
		h := table.ParseHeading(header)
		byName[h.Name] = append(byName[h.Name], h)
	}

	similar := byName[own.Name]
	isSame := func(h table.Heading) bool {
		return h.Signs == own.Signs && (own.Unit == "" || table.SameUnit(h.Unit, own.Unit))
	}
	isUnknown := func(name string) bool { return byName[table.VariableName(name)] == nil }
	switch {
	case slices.ContainsFunc(similar, isSame):
		return asName
	case e.Names() != nil && !slices.ContainsFunc(e.Names(), isUnknown), slices.ContainsFunc(similar, own.Contradicts):
		return text
	case similar != nil: // stay > 7 finds stay_7 where there is no stay
		return asName
	case IsInequality(e) || e.Text == "==" || e.Kind == formula.Call: // the error then names the unknown variable
		return text
	}
	return asName
}

// MayBeFormula reports whether [Term] depends on the headers.
func MayBeFormula(typed string) bool {
	_, _, isFormula := parseTyped(typed)
	return isFormula
}

// parseTyped removes the backticks around the whole of a text, and parses it. "CRP (mg/l)" parses as a call, but of no function.
func parseTyped(typed string) (text string, e formula.Expr, isFormula bool) {
	text = typed
	if e, err := formula.Parse(typed); err != nil || e.Kind == formula.Name {
		text = strings.Trim(typed, "`")
	}

	e, err := formula.Parse(text)
	isFunction := slices.Contains(factors, e.Text) || slices.Contains([]string{"Surv", "I", "log", "sqrt"}, e.Text)
	return text, e, err == nil && (e.Kind == formula.Operator || e.Kind == formula.Call && isFunction)
}

// IsInequality reports whether an outcome is a comparison other than ==.
func IsInequality(e formula.Expr) bool {
	return e.Kind == formula.Operator && slices.Contains([]string{"<", "<=", ">", ">=", "!="}, e.Text)
}

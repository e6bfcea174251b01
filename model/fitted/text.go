package fitted

import (
	"fmt"
	"strconv"
	"strings"
)

// String returns a factor as people write it: age, log(crp), ns(age)2, [sex = male].
func (f Factor) String() string {
	switch {
	case f.Level != "":
		return "[" + f.Variable + " = " + f.Level + "]"
	case f.Spline != nil:
		return "ns(" + Factor{Variable: f.Variable, Function: f.Spline.Of}.String() + ")" + strconv.Itoa(f.Spline.Column)
	case f.Function != "":
		return f.Function + "(" + f.Variable + ")"
	}
	return f.Variable
}

func (c Column) String() string {
	factors := make([]string, len(c.Factors))
	for i, f := range c.Factors {
		factors[i] = f.String()
	}
	return strings.Join(factors, "·")
}

func (o Outcome) String() string {
	if o.Level != "" {
		return o.Variable + " = " + o.Level
	}
	return o.Variable
}

// Describe writes Formula and Predicts.
func (m *Model) Describe() { m.Formula, m.Predicts = m.formula(), m.predicts() }

// predicts says in a few words what the model predicts.
func (m *Model) predicts() string {
	switch m.Scale {
	case Probability:
		return fmt.Sprintf("probability p of %s", m.Outcome)
	case Class:
		return fmt.Sprintf("probability p of each level of %s (%s)", m.Outcome, strings.Join(m.Network.Levels, ", "))
	case Hazard:
		return fmt.Sprintf("hazard of %s, as a multiple of that of the average patient", m.Outcome)
	}
	if m.Outcome.Unit != "" {
		return fmt.Sprintf("expected %s, in %s", m.Outcome, m.Outcome.Unit)
	}
	return fmt.Sprintf("expected %s", m.Outcome)
}

// formula returns the model as people write it, with six digits. [sex = male] is 1 for men and 0 for others.
func (m *Model) formula() string {
	left := map[Scale]string{Probability: "logit(p)", Count: "log(expected " + m.Outcome.String() + ")",
		Value: "expected " + m.Outcome.String(), Hazard: "log(hazard ratio)", Class: "log(p) + constant"}[m.Scale]
	if m.Network != nil {
		var inputs []string
		for _, c := range m.Network.Columns {
			inputs = append(inputs, c.String())
		}
		return fmt.Sprintf("%s = a network with layers of %d hidden units, of %s", left, m.Network.Hidden, strings.Join(inputs, ", "))
	}

	var b strings.Builder
	for _, c := range m.Coefficients {
		if c.Estimate == nil {
			continue
		}
		term := strconv.FormatFloat(*c.Estimate, 'g', 6, 64)
		if size, negative := strings.CutPrefix(term, "-"); b.Len() > 0 && negative {
			term = " - " + size
		} else if b.Len() > 0 {
			term = " + " + term
		}
		b.WriteString(term)
		if len(c.Factors) > 0 {
			b.WriteString("·" + c.String())
		}
	}

	if m.Offset != nil {
		b.WriteString(" + " + m.Offset.String())
	}
	return left + " = " + b.String()
}

package validation

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/analysis/result"
	"consilium/model/fitted"
	"consilium/model/formula"
	"consilium/model/table"
)

// Survival has the discrimination of predicted hazard ratios, and what only a baseline hazard can give.
type Survival struct {
	Concordance         float64   `json:"concordance"`                    // Harrell's C
	ConcordanceInterval []float64 `json:"concordance.conf.int,omitempty"` // at 95 %; nil if a patient has several rows

	// Until is the end of the baseline hazard. Later events count as neither observed nor expected.
	Until float64 `json:"until,omitzero"`
	Risk  *Risk   `json:"risk,omitempty"`

	variable string // the time's name
}

// Risk compares the mean predicted risk up to a time with Kaplan and Meier's estimate.
type Risk struct {
	Time        float64       `json:"time"`
	Predicted   float64       `json:"predicted"`
	KaplanMeier result.Number `json:"kaplan_meier"` // NaN if the last patient was censored earlier
}

func (s *Survival) describe(events, slope string) string {
	if s.Until > 0 {
		events += fmt.Sprintf(" up to %s = %.6g", words.Printable(s.variable), s.Until)
	}
	text := fmt.Sprintf("C %.2f (%s), %s, %s.", s.Concordance, describeInterval(s.ConcordanceInterval), events, slope)
	switch r := s.Risk; {
	case r == nil:
	case math.IsNaN(float64(r.KaplanMeier)):
		text += fmt.Sprintf("\nThe mean risk up to %v is %.1f %%. No patient was followed for so long.", r.Time, 100*r.Predicted)
	default:
		text += fmt.Sprintf("\nThe mean risk up to %v is %.1f %%, and Kaplan–Meier's estimate %.1f %%.", r.Time, 100*r.Predicted, 100*r.KaplanMeier)
	}
	return text
}

// survivalFormula returns the formula of an nnet or a coxph of Surv(…), or nil. The risks of crr are not Kaplan and Meier's.
func survivalFormula(m *fitted.Model) *formula.Expr {
	call, _ := analysis.Parse(m.Question)
	if call.Text != "nnet" && call.Text != "coxph" || len(call.Args) == 0 {
		return nil
	}
	if e := call.Args[0]; e.Text == "~" && len(e.Args) == 2 && e.Args[0].Text == "Surv" && len(e.Args[0].Args) > 0 {
		return &e
	}
	return nil
}

// describeSurv returns Surv(…) without the parentheses that String puts around each operation.
func describeSurv(surv formula.Expr) string {
	var arguments []string
	for _, a := range surv.Args {
		text := a.String()
		if a.Kind == formula.Operator && strings.HasPrefix(text, "(") {
			text = text[1 : len(text)-1]
		}
		arguments = append(arguments, text)
	}
	return "Surv(" + strings.Join(arguments, ", ") + ")"
}

// hasStrata reports whether a formula has strata that the patients of one hospital do not share.
func hasStrata(e formula.Expr) bool {
	if e.Kind == formula.Call && e.Text == "strata" {
		return !slices.Equal(e.Names(), []string{"hospital"})
	}
	return slices.ContainsFunc(e.Args, hasStrata)
}

// readSurvival is findAndRead for both arguments of Surv(time, event). A row without a time has no outcome.
func (f file) readSurvival() (found outcomes, headers []string, err error) {
	model := survivalFormula(f.model)
	var arguments []formula.Expr
	for _, a := range model.Args[0].Args {
		if a.Kind == formula.Operator && a.Text == "=" {
			a = a.Args[1]
		}
		arguments = append(arguments, unwrap(a))
	}
	if given := model.Args[0].Args; len(given) == 2 && (isNamed(given[0], "event") || isNamed(given[1], "time")) {
		slices.Reverse(arguments)
	}

	time := f
	time.outcome, time.unit, time.isBinary = arguments[0], "", false
	if b := f.model.Baseline; b != nil && time.outcome.Kind == formula.Name {
		time.unit, time.ninthDecile = b.Unit, b.NinthDecile
	}
	times, headers, err := time.findAndRead()
	switch {
	case err != nil:
		return found, headers, err
	case len(arguments) != 2 || hasStrata(model.Args[1]):
		return found, headers, errors.New("that needs the form Surv(time, event), and no strata but the hospital")
	}

	f.outcome = arguments[1]
	if f.outcome.Kind == formula.Name && f.outcome.Text != f.model.Outcome.Variable { // R's coding by 1 and 2 has become status == 2
		if f.outcome, err = formula.Parse(f.model.Outcome.Variable); err != nil {
			return found, headers, err
		}
	}
	found, ofEvent, err := f.findAndRead()
	headers = append(headers, ofEvent...)
	if err != nil {
		return found, headers, err
	}
	if len(times.values) != len(found.values) {
		return found, headers, errOtherRows
	}

	found.times = times.values
	for row, t := range found.times {
		if !math.IsNaN(found.values[row]) && (t < 0 || math.IsInf(t, 0) || table.IsInvalid(t)) {
			found.stray++
		}
		if !(t >= 0) || math.IsInf(t, 0) {
			found.values[row] = math.NaN()
		}
	}
	return found, headers, nil
}

func isNamed(argument formula.Expr, name string) bool {
	return argument.Kind == formula.Operator && argument.Text == "=" && argument.Args[0].Text == name
}

package report

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/fitted"
)

// addSurvival gives the equation of a model with a baseline hazard its hazard ratios, and the rule for absolute risks.
func (shown *equation) addSurvival(e *fitted.Equation, m *fitted.Model) {
	ratios := []string{"hazard ratio", ""} // the head and the intercept
	for _, t := range e.Terms {
		ratios = append(ratios, hazardRatio(t, e, m))
	}
	for i, ratio := range ratios {
		shown.Grid[i] = slices.Insert(shown.Grid[i], 2, ratio)
	}

	b := m.Baseline
	var points []string
	for i, time := range b.Times {
		points = append(points, fmt.Sprintf("%s at %v", words.Significant(b.Hazards[i], 4), time))
	}
	risk := "risk"
	if b.Competing {
		risk = "net risk, as if no other event could come first,"
	}
	shown.Rules = slices.Insert(shown.Rules, 1,
		"A hazard ratio is for one more unit of a number. That of a level is against the reference, or else against the other levels.",
		fmt.Sprintf("The %s up to a time is 1 - exp(-H × exp(score)). By %s, H is %s, and linear in between.",
			risk, b.Variable, strings.Join(points, ", ")))
}

// hazardRatio returns that of a number or a level, and "" for any other term.
func hazardRatio(t fitted.EquationTerm, e *fitted.Equation, m *fitted.Model) string {
	if t.Function != "" || t.Level != "" && m.Dictionary.Find(t.Variable).Levels == nil {
		return ""
	}

	// If several levels have a term, all common ones have. Only the differences of their coefficients then mean something.
	levels := slices.DeleteFunc(slices.Clone(e.Terms), func(other fitted.EquationTerm) bool {
		return other.Variable != t.Variable || other.Level == ""
	})
	switch {
	case t.Level == "" || len(levels) == 1:
		return ratioText(t.Coefficients[0])
	case t.Level == levels[0].Level:
		return "reference"
	}
	return ratioText(t.Coefficients[0] - levels[0].Coefficients[0])
}

// ratioText writes exp(x). A ratio near 1 gets the decimals that show two digits of its effect.
func ratioText(x float64) string {
	if size := math.Abs(x); size > 0 && size < 0.1 {
		return fmt.Sprintf("%.*f", min(12, 1-int(math.Floor(math.Log10(size)))), math.Exp(x))
	}
	return digits(analysis.Number(math.Exp(x)), 3)
}

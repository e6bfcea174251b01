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
		ratios = append(ratios, hazardRatio(t.Coefficients[0]))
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
		"A hazard ratio is for one more unit of a number, or for a statement that is true.",
		fmt.Sprintf("The %s up to a time is 1 - exp(-H × exp(score)), where H is linear between these values of %s: %s.",
			risk, b.Variable, strings.Join(points, ", ")))
}

// hazardRatio writes exp(coefficient). A ratio near 1 gets the decimals that show two digits of its effect.
func hazardRatio(coefficient float64) string {
	if size := math.Abs(coefficient); size > 0 && size < 0.1 {
		return fmt.Sprintf("%.*f", min(12, 1-int(math.Floor(math.Log10(size)))), math.Exp(coefficient))
	}
	return digits(analysis.Number(math.Exp(coefficient)), 3)
}

package report

import (
	"fmt"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/fitted"
)

// describeBaseline returns the rule for the absolute risks of a survival model.
func describeBaseline(b *fitted.Baseline) string {
	var points []string
	for i, time := range b.Times {
		points = append(points, fmt.Sprintf("%s at %v", words.Significant(b.Hazards[i], 4), time))
	}
	risk := "risk"
	if b.Competing {
		risk = "net risk, as if no other event could come first,"
	}
	return fmt.Sprintf("The %s up to a time is 1 - exp(-H × exp(score)). By %s, H is %s, and linear in between.",
		risk, b.Variable, strings.Join(points, ", "))
}

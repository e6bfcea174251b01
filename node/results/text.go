package results

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"consilium/internal/base/words"
	"consilium/model"
)

// Coefficients formats a regression table for a terminal, with z statistics for a binary outcome and t statistics otherwise. It
// returns "" for an empty list.
func Coefficients(list []model.Coefficient, binary bool) string {
	if len(list) == 0 {
		return ""
	}
	statistic := "z"
	if !binary {
		statistic = "t"
	}
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 3, ' ', tabwriter.AlignRight)
	fmt.Fprintln(w, "coefficient\testimate\tstd. error\t"+statistic+"\tp\t")
	for _, c := range list {
		z := "–"
		p := "–"
		if c.Z != nil {
			z = fmt.Sprintf("%.3f", *c.Z)
			p = probability(*c.P)
		}
		fmt.Fprintf(w, "%s\t%.5g\t%.4g\t%s\t%s\t\n", c.Name, c.Estimate, c.StdError, z, p)
	}
	w.Flush()
	return "\n" + b.String()
}

func probability(p float64) string {
	if p < 0.0001 {
		return "< 0.0001"
	}
	return fmt.Sprintf("%.4f", p)
}

// Number formats a metric of a model, or a dash for nil.
func Number(x *float64) string {
	if x == nil {
		return "–"
	}
	if *x >= 10 || *x <= -10 {
		return fmt.Sprintf("%.2f", *x)
	}
	return fmt.Sprintf("%.4f", *x)
}

// Metrics formats metrics on one line, in the order of their names: "accuracy 0.8100", "loss 0.4210" and so on.
func Metrics(metrics map[string]float64) string {
	var list []string
	for name, value := range metrics {
		list = append(list, fmt.Sprintf("%s %.4f", words.Printable(name), value))
	}
	slices.Sort(list)
	return strings.Join(list, "  ")
}

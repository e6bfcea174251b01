package report

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/plain"
	"consilium/model/table"
)

// Limits of the summary at the top of the results page: its sentences, and the p value below which it mentions a term.
const (
	maxSummaryLines = 6
	significant     = 0.05
)

// inShort sums the results up in a few sentences: how many patients have the outcome, and what it is related to.
func inShort(answers []analysis.Answer, d *table.Dictionary) (lines []string) {
	for _, a := range answers {
		asked := plain.Read(a.Question, d)
		line := ""
		switch {
		case len(a.Table) > 0 && asked.HaveIt:
			line = howMany(a, asked)
		case len(a.Terms) > 0 && asked.Outcome != "":
			line = relatedTo(a, asked, d)
		}
		if line != "" && len(lines) < maxSummaryLines {
			lines = append(lines, line)
		}
	}
	return lines
}

// howMany returns a line such as "Readmission: 347 of 1,480 patients (23 %)".
func howMany(a analysis.Answer, asked plain.Asked) string {
	sizes := groupSizes(a.Table)
	with := ""
	for _, c := range a.Table {
		if c.Group != "" {
			with = c.Group // the last one is yes
		}
	}
	some := sizes[with]
	all := sizes[""]
	if some == nil || all == nil || *all == 0 {
		return ""
	}
	if a.Privacy != nil {
		return fmt.Sprintf("%s: about %.0f %% of %s.", words.Capital(asked.By), 100*float64(*some)/float64(*all), people(a.Rows))
	}
	return fmt.Sprintf("%s: %s of %s (%.0f %%).", words.Capital(asked.By), words.Thousands(int(*some)), words.Count(int(*all), "patient"),
		100*float64(*some)/float64(*all))
}

// relatedTo says which items make the outcome more or less frequent. It says nothing of a model with interactions: no single coefficient
// shows the effect of an item there.
func relatedTo(a analysis.Answer, asked plain.Asked, d *table.Dictionary) string {
	var more, less []string
	add := func(name string, up bool) {
		name = related(name, d)
		if up {
			more = append(more, name)
		} else {
			less = append(less, name)
		}
	}

	for _, s := range a.Splines {
		if s.Whole == nil || s.Curve == nil || !(float64(s.Whole.PValue) < significant) {
			continue
		}
		// A spline has no single coefficient, so its direction is that from the first point of its curve to the last.
		add(splineVariable(s), s.Curve[len(s.Curve)-1].Estimate > s.Curve[0].Estimate)
	}

	for _, t := range a.Terms {
		if isSplineColumn(t.Term, a) || t.Ratio != a.Terms[0].Ratio { // a spline's column, or a threshold of an ordinal model
			continue
		}
		if estimated := !math.IsNaN(float64(t.Estimate)); estimated && math.IsNaN(float64(t.PValue)) {
			return "" // an estimate without a p value (NaN): nothing can be claimed
		}
		if strings.Contains(t.Term, ":") && d.Find(t.Term) == nil { // an interaction
			return ""
		}
		if t.Term != interceptTerm && float64(t.PValue) < significant {
			add(t.Term, t.Estimate > 0)
		}
	}

	up := "more frequent"
	down := "less frequent"
	// The outcome is a number, or the ordered category of R's polr.
	if a.Terms[0].Ratio == "" || asked.Kind == "polr" {
		up = "higher"
		down = "lower"
	}
	outcome := words.Capital(asked.Outcome)
	switch {
	case more != nil && less != nil:
		return fmt.Sprintf("%s is %s with %s, and %s with %s.", outcome, up, words.And(more), down, words.And(less))
	case more != nil:
		return fmt.Sprintf("%s is %s with %s.", outcome, up, words.And(more))
	case less != nil:
		return fmt.Sprintf("%s is %s with %s.", outcome, down, words.And(less))
	}
	return fmt.Sprintf("%s is not clearly related to %s.", outcome, words.And(asked.Of))
}

// related returns words such as "sex: male" or "higher age".
func related(name string, d *table.Dictionary) string {
	for _, v := range d.Variables {
		if level, ok := strings.CutPrefix(name, v.Name); ok && slices.Contains(v.Levels, level) {
			return plain.Label(v.Name, d) + ": " + level
		}
	}
	return "higher " + plain.Label(name, d)
}

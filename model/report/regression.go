package report

import (
	"fmt"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/plain"
	"consilium/model/table"
)

// wholeTerms returns a line with the joint test of each term that has several coefficients or is an interaction.
func wholeTerms(a analysis.Answer) (lines []string) {
	for _, t := range a.TermTests {
		if t.DF > 1 || strings.Contains(t.Term, ":") {
			statistic := "χ²"
			if strings.HasPrefix(t.Test, "F") {
				statistic = "F"
			}
			lines = append(lines, fmt.Sprintf("%s as a whole (%s): %s = %s, df = %d, p = %s.", t.Term, t.Test, statistic,
				digits(t.Statistic, 4), t.DF, probability(t.PValue)))
		}
	}
	return lines
}

// followUps returns the tables that follow the first one on the page: effects within groups, and how alike groups are.
func followUps(a analysis.Answer, d *table.Dictionary) (list []tableView) {
	for i, g := range []grid{subgroups(a), balance(a)} {
		if g == nil {
			continue
		}
		t := gridTable([]string{"Within groups", "How alike the groups are, without weights and with them"}[i], g)
		for j, row := range t.Rows {
			t.Rows[j].Name = inWords(row.Name, d)
		}
		list = append(list, t)
	}
	return list
}

// inWords writes "armnew where smoker = current" with labels: "Treatment: new, where smoking is current".
func inWords(row string, d *table.Dictionary) string {
	term, where, within := strings.Cut(row, " where ")
	level := func(text string) string {
		name, value, category := strings.Cut(text, " = ")
		if !category {
			return plain.Label(name, d)
		}
		return plain.Label(name, d) + " is " + value
	}
	if !within {
		return words.Capital(level(term))
	}
	var conditions []string
	for text := range strings.SplitSeq(where, " and ") {
		conditions = append(conditions, level(text))
	}
	return termName(term, d) + ", where " + words.And(conditions)
}

// subgroups returns the table of subgroup effects: a term's effect within each level of a variable that it interacts with.
func subgroups(a analysis.Answer) grid {
	if len(a.Effects) == 0 {
		return nil
	}
	g := grid{{"Within groups", "difference", "95 % interval", "p"}}
	if ratio := a.Terms[0].Ratio; ratio != "" {
		g[0][1] = ratio + " ratio"
	}
	for _, e := range a.Effects {
		if times := readableUnits(e.Term); times != 1 {
			e.Term = scaled(e.Term, times)
			e.Term.Term += " per " + units(times, "")
		}
		x := effectOf(e.Term)
		g = append(g, []string{e.Term.Term + " where " + e.Where, digits(x[0], 3), interval(x[1], x[2], 3), probability(e.PValue)})
	}
	return g
}

// balance returns the covariate balance of a propensity-weighted analysis: the groups' means and their standardised mean difference
// (SMD), before and after weighting.
func balance(a analysis.Answer) grid {
	if len(a.Balance) == 0 {
		return nil
	}
	g := grid{{"Balance", "without weights", "SMD", "with weights", "SMD"}}
	for _, b := range a.Balance {
		row := []string{b.Variable}
		if b.Level != "" {
			row[0] += " = " + b.Level
		}
		for _, m := range []analysis.Means{b.Before, b.After} {
			var means []string
			for _, x := range m.Mean {
				means = append(means, digits(x, 3))
			}
			smd := ""
			if m.SMD != nil {
				smd = fixed(*m.SMD, 2)
			}
			row = append(row, strings.Join(means, " / "), smd)
		}
		g = append(g, row)
	}
	return g
}

// propensity shows the model from which the weights were computed.
func propensity(a analysis.Answer) grid {
	if a.Weights == nil || a.Weights.Propensity == nil {
		return nil
	}
	g := terms(analysis.Answer{Terms: a.Weights.Propensity})
	g[0][0] = a.Weights.Treatment + " = " + a.Weights.Groups[1]
	return g
}

// standardErrorLines says how standard errors and intervals were computed, where that was not from the model.
func standardErrorLines(a analysis.Answer) (lines []string) {
	if e := a.Errors; e != nil && e.Clusters > 0 {
		lines = append(lines, fmt.Sprintf("Standard errors allow for patients who are alike: there are %s.",
			words.Count(e.Clusters, "cluster")))
	} else if e != nil {
		lines = append(lines, "Standard errors are robust: they hold even if the model is not quite right.")
	}
	if w := a.Weights; w != nil {
		var as []string
		for i, n := range w.Effective {
			text := digits(n, 3)
			if w.Groups != nil {
				text += " (" + w.Groups[i] + ")"
			}
			as = append(as, text)
		}
		lines = append(lines, fmt.Sprintf("Weights: %s in all, none above %s. The effective sample size is %s.",
			digits(w.Sum, 4), digits(w.Largest, 3), words.And(as)))
	}
	return lines
}

package report

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/analysis/result"
	"consilium/model/nnetcall"
	"consilium/model/plain"
	"consilium/model/table"
)

// Text returns an answer for a terminal. The dictionary has the labels and units. An AUC has one interval: the bounds that the grouping
// of scores leaves open appear only where there is no confidence interval.
func Text(a analysis.Answer, d *table.Dictionary) string { return Lead{}.Text(a, d) }

// Text is [Text] with this beginning for a network.
func (l Lead) Text(a analysis.Answer, d *table.Dictionary) string {
	a = a.Protected()
	if _, hasInterval := a.Glance["auc.conf.low"]; hasInterval {
		a.Glance = maps.Clone(a.Glance)
		delete(a.Glance, "auc.bound.low")
	}

	if a.Network != nil {
		return strings.Map(visible, l.networkText(a, d)) + equationText(a, l.IsShort)
	}

	texts := []string{heading(a, d)}
	for _, g := range grids(a, d) {
		texts = append(texts, g.text())
	}
	for _, line := range remarks(a, d) {
		texts = append(texts, line+"\n")
	}
	return strings.Map(visible, strings.Join(texts, "\n"))
}

// Shown returns the same in parts, for pages of other programs. The first row of each table is the header; lines has the text
// around the tables.
func Shown(a analysis.Answer, d *table.Dictionary) (tables [][][]string, lines []string) {
	a = a.Protected()
	tables = [][][]string{}
	lines = []string{}
	for _, g := range grids(a, d) {
		for _, row := range g {
			for i := range row {
				row[i] = strings.Map(visible, row[i])
			}
		}
		tables = append(tables, g)
	}
	for _, line := range remarks(a, d) {
		lines = append(lines, strings.Map(visible, line))
	}
	if e := equationOf(a); e != nil {
		return append(tables, e.Grid), append(e.Rules, lines...)
	}
	return tables, lines
}

// visible replaces characters that would change a terminal, or the direction of a text. Titles and levels come from other
// hospitals.
func visible(r rune) rune {
	if r != '\n' && unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
		return unicode.ReplacementChar
	}
	return r
}

// grids returns the tables of a protected answer.
func grids(a analysis.Answer, d *table.Dictionary) (list []grid) {
	if len(a.Table) > 0 {
		list = append(list, baseline(a, d))
	}
	for _, g := range []grid{balance(a), propensity(a)} {
		if g != nil {
			list = append(list, g)
		}
	}

	if len(a.Curve) > 0 {
		// Without a dictionary the groups keep R's names, as the terms below do.
		list = append(list, curve(a, nil))
		if len(a.Median) > 0 {
			list = append(list, medians(a, nil))
		}
	}
	if len(a.Terms) > 0 {
		list = append(list, terms(a))
	}
	if g := subgroups(a); g != nil {
		list = append(list, g)
	}

	for _, s := range a.Splines {
		if s.Curve != nil {
			list = append(list, splineGrid(s, a, d))
		}
	}
	if len(a.Counts) > 0 {
		list = append(list, crosstab(a))
	}
	return list
}

// remarks returns the lines around the tables, or in place of them.
func remarks(a analysis.Answer, d *table.Dictionary) (list []string) {
	if a.Refused != "" {
		return []string{"Not answered: " + refusal(a) + "."}
	}
	for _, text := range []string{event(a), tests(a), splineTests(a, d), glance(a), interpolation(a), rangeRemark(a, d), a.Note} {
		if text != "" {
			list = append(list, text)
		}
	}
	return list
}

// refusal returns why there is no answer. A private study has spent its ε all the same, or a part of it.
func refusal(a analysis.Answer) string {
	if _, statesItself := nnetcall.Read(a.Question); a.Refused == "" || a.Privacy == nil || statesItself {
		return a.Refused
	}
	return fmt.Sprintf("%s (this study has %v)", a.Refused, a.Privacy)
}

// rangeRemark explains the rows "missing" of a Table 1. No separate count of the values out of range leaves a hospital.
func rangeRemark(a analysis.Answer, d *table.Dictionary) string {
	if !slices.ContainsFunc(a.Table, func(c analysis.Cell) bool { return c.Missing != 0 && hasRange(c.Variable, d) }) {
		return ""
	}
	return "The counts of missing values include any values outside the dictionary's ranges."
}

// heading says what was asked, and about whom.
func heading(a analysis.Answer, d *table.Dictionary) string {
	if a.Rows == nil {
		return titledQuestion(a) + "\n"
	}
	return titledQuestion(a) + "\n" + patients(a, d) + "\n"
}

func titledQuestion(a analysis.Answer) string {
	if a.Title == "" {
		return a.Question
	}
	return a.Title + ": " + a.Question
}

// people says how many patients there are: "about 1,500 patients".
func people(r *analysis.Rows) string {
	if r.About {
		return "about " + words.Count(r.Told(), "patient")
	}
	if r.Patients > 0 {
		return words.RowsOf(r.Used, r.Patients)
	}
	return words.Count(r.Told(), "patient")
}

// patients says which patients the answer covers, and which it leaves out.
func patients(a analysis.Answer, d *table.Dictionary) string {
	text := words.Capital(people(a.Rows)) + "." + flow(a.Rows, d)

	var missing []string
	for _, name := range slices.Sorted(maps.Keys(a.Rows.LeftOut)) {
		state := "missing"
		if name == a.Rows.Weight {
			state = "0 or missing"
		} else if hasRange(name, d) {
			state = "missing or out of range"
		} else if a.Network != nil { // only a training passes over unknown texts
			state = "missing or not among its levels"
		}
		missing = append(missing, fmt.Sprintf("%s is %s for %s", plain.Label(name, d), state, countText(a.Rows.Missing(name))))
	}
	if missing != nil {
		text += " " + words.Capital(words.And(missing)) + "."
	}
	return text + imputedText(a, d)
}

// hasRange reports whether a variable or term may lack a value because of a range. The hospitals sum such values together with the
// missing ones, so an answer cannot tell them apart.
func hasRange(name string, d *table.Dictionary) bool {
	if d == nil {
		return false
	}
	v := d.Find(name)
	if v == nil {
		return strings.Contains(name, "(") // a term such as I(age/10)
	}
	return v.Value != nil || v.Levels == nil && !v.Identifier
}

// flow says how many patients of the tables an answer leaves out, and why. It says nothing if all are analysed.
func flow(rows *analysis.Rows, d *table.Dictionary) string {
	f := rows.Flow
	if f == nil || f.Outside == 0 && f.Incomplete == 0 && !f.AtLeast {
		return ""
	}

	bound := ""
	if f.AtLeast {
		bound = "at least "
	}
	var reasons []string
	switch {
	case f.Outside != 0:
		reasons = append(reasons, bound+countText(f.Outside)+" outside the population")
	case f.AtLeast:
		reasons = append(reasons, "fewer than 5 at each hospital outside the population")
	}
	if _, byWeight := rows.LeftOut[rows.Weight]; byWeight && f.Incomplete != 0 {
		reasons = append(reasons, countText(f.Incomplete)+" with a weight of 0 or a missing value")
	} else if f.Incomplete != 0 {
		reason := " with missing values"
		if slices.ContainsFunc(slices.Collect(maps.Keys(rows.LeftOut)), func(name string) bool { return hasRange(name, d) }) {
			reason += " or values out of range"
		}
		reasons = append(reasons, countText(f.Incomplete)+reason)
	}

	if f.Tables < 0 { // suppressed
		return fmt.Sprintf(" Left out: %s.", words.And(reasons))
	}
	return fmt.Sprintf(" Left out of %s%s in the tables: %s.", bound, countText(f.Tables), words.And(reasons))
}

// countText writes a count that may be hidden, for a sentence.
func countText(n analysis.Count) string {
	if n < 0 {
		return "fewer than 5"
	}
	return words.Thousands(int(n))
}

// imputedText says how many values were imputed, and for which variables.
func imputedText(a analysis.Answer, d *table.Dictionary) string {
	if a.Imputation == nil || a.Refused != "" {
		return ""
	}
	if len(a.Filled) == 0 {
		return " Nobody lacks a value."
	}
	var filled []string
	for _, name := range slices.Sorted(maps.Keys(a.Filled)) {
		filled = append(filled, fmt.Sprintf("%s for %s", plain.Label(name, d), countText(a.Filled[name])))
	}
	return fmt.Sprintf(" Missing values were imputed %d times: %s.", a.M, words.And(filled))
}

// terms returns the table of a regression's coefficients, with their ratios if the model has any.
func terms(a analysis.Answer) grid {
	if a.Terms[0].Ratio == "" {
		g := grid{{"", "estimate", "95 % interval", "std. error", "p"}}
		for _, t := range a.Terms {
			g = append(g, []string{t.Term, digits(t.Estimate, 4), interval(t.ConfLow, t.ConfHigh, 4), digits(t.StdError, 3),
				probability(pValueOf(t))})
		}
		return withWidening(g, a.Terms)
	}
	g := grid{{"", a.Terms[0].Ratio + " ratio", "95 % interval", "estimate", "std. error", "p"}}
	for _, t := range a.Terms {
		if times := readableUnits(t); times != 1 {
			t = scaled(t, times)
			t.Term += ", per " + units(times, "")
		}
		ratio := t.Ratios()
		shown := []string{digits(ratio[0], 3), interval(ratio[1], ratio[2], 3)}
		if t.Ratio == "" { // such as a threshold
			shown = []string{none, none}
		}
		g = append(g, append(append([]string{t.Term}, shown...), digits(t.Estimate, 4), digits(t.StdError, 3), probability(pValueOf(t))))
	}
	return withWidening(g, a.Terms)
}

const wideningHead = "widened by noise"

// withWidening adds a column behind the intervals of a regression with noise.
func withWidening(g grid, terms []analysis.Term) grid {
	const behindInterval = 3
	if widening(terms[0]) == "" {
		return g
	}

	g[0] = slices.Insert(g[0], behindInterval, wideningHead)
	for i, t := range terms {
		g[1+i] = slices.Insert(g[1+i], behindInterval, widening(t))
	}
	return g
}

// widening writes the factor by which noise has widened a term's interval, or "" if the term has none.
func widening(t analysis.Term) string {
	if t.More == nil || (*t.More)[result.Widening] == 0 {
		return ""
	}
	return "×" + fixed((*t.More)[result.Widening], 2)
}

// pValueOf returns the p value that matches a term's confidence interval: that of the profile likelihood if there is one.
func pValueOf(t analysis.Term) analysis.Number {
	if t.More != nil {
		if p, ok := (*t.More)["p.profile"]; ok {
			return p
		}
	}
	return t.PValue
}

// crosstab returns a contingency table, with the levels of the first variable as rows.
func crosstab(a analysis.Answer) grid {
	g := grid{append([]string{""}, a.Levels[1]...)}
	for i, row := range a.Counts {
		line := []string{a.Levels[0][i]}
		for _, n := range row {
			line = append(line, n.String())
		}
		g = append(g, line)
	}
	return g
}

// tests returns a line for each test.
func tests(a analysis.Answer) string {
	var lines []string
	add := func(name string, t *analysis.Test) {
		if t != nil && t.DF == 0 {
			return // there is one group
		}
		if t != nil && math.IsNaN(float64(t.Statistic)) { // NaN: the statistic is withheld, since it would reveal suppressed cells
			lines = append(lines, fmt.Sprintf("%s: p = %s.", name, probability(t.PValue)))
		} else if t != nil {
			lines = append(lines, fmt.Sprintf("%s: χ² = %s, df = %d, p = %s.", name, digits(t.Statistic, 4), t.DF, probability(t.PValue)))
		}
	}

	if _, tested := a.Glance["p.value"]; tested && a.Counts != nil {
		statistic, shown := a.Glance["statistic"]
		if !shown {
			statistic = analysis.Number(math.NaN())
		}
		add("Pearson's test", &analysis.Test{
			Statistic: statistic,
			DF:        int(a.Glance["parameter"]),
			PValue:    a.Glance["p.value"],
		})
	}

	add("Log-rank test", a.LogRank)
	add("Log-rank test within hospitals", a.LogRankStrata)
	for _, test := range a.Gray {
		add("Gray's test, "+test.Cause, &test.Test)
	}
	for _, test := range a.GrayStrata {
		add("Gray's test within hospitals, "+test.Cause, &test.Test)
	}

	// The tests of proportional hazards, as in R's cox.zph.
	for _, z := range a.ZPH {
		name := "Does the hazard ratio of " + z.Term + " change with time"
		if z.Term == "GLOBAL" {
			name = "Does any hazard ratio change with time"
		}
		if z.Transform == a.ZPH[0].Transform { // R's default; the others are in the JSON
			add(name, &z.Test)
		}
	}

	ratio := func(name string, estimate, low, high, p analysis.Number) {
		if math.IsNaN(float64(estimate)) && math.IsNaN(float64(low)) {
			lines = append(lines, fmt.Sprintf("%s: p = %s.", name, probability(p)))
			return
		}
		lines = append(lines,
			fmt.Sprintf("%s: odds ratio %s, 95 %% interval %s, p = %s.", name, digits(estimate, 3), interval(low, high, 3), probability(p)))
	}

	if f := a.Fisher; f != nil {
		ratio("Fisher's exact test", f.Estimate, f.Conf[0], f.Conf[1], f.PValue)
	}
	if m := a.MantelHaenszel; m != nil {
		ratio("Mantel–Haenszel, within hospitals", m.Estimate, m.Conf[0], m.Conf[1], m.PValue)
	}
	lines = slices.Concat(lines, twoSample(a), wholeTerms(a), standardErrorLines(a))
	// probability writes a small p as "<0.001", which takes no equals sign.
	return strings.ReplaceAll(strings.Join(lines, "\n"), "= <", "< ")
}

// twoSample returns the line of a t test or a rank sum test.
func twoSample(a analysis.Answer) []string {
	switch t := a.TwoSample; {
	case t == nil:
		return nil
	case t.Estimate == nil:
		return []string{fmt.Sprintf("%s: W = %s, p = %s.", t.Method, short(t.Statistic, 8), probability(t.PValue))}
	default:
		return []string{fmt.Sprintf("%s: t = %s, df = %s, p = %s. First group less second: %s, 95 %% interval %s.", t.Method,
			digits(t.Statistic, 4), short(*t.DF, 5), probability(t.PValue), digits(*t.Estimate, 4), interval(*t.ConfLow, *t.ConfHigh, 4))}
	}
}

// event names what a binary outcome or a survival time counts.
func event(a analysis.Answer) string {
	if a.Event == "" {
		return ""
	}

	return "The event is " + a.Event + "."
}

// glances are the single figures that are shown, with their labels for people.
var glances = []struct{ name, label string }{
	{"nevent", "events"}, {"nobs.test", "patients held back for testing"}, {"accuracy", "accuracy"}, {"mse", "mean squared error"},
	{"auc", "AUC"},
	{"concordance", "concordance"}, {"std.error.concordance", "its standard error"},
	{"logLik", "log-likelihood"}, {"AIC", "AIC"}, {"BIC", "BIC"}, {"deviance", "deviance"},
	{"null.deviance", "null deviance"},
	{"theta", "theta"}, {"poisson.logLik", "log-likelihood of Poisson's regression"},
	{"lambda", "lambda"}, {"df", "effective coefficients"},
	{"groups", "groups"}, {"sd", "standard deviation between groups"}, {"logLik.REML", "restricted log-likelihood"},
	{"sigma", "residual standard deviation"}, {"r.squared", "R²"}, {"adj.r.squared", "adjusted R²"}, {"statistic", "statistic"},
	{"parameter", "degrees of freedom"}, {"df.residual", "residual degrees of freedom"}, {"p.value", "p"},
}

// aucLimits returns what follows the AUC: its confidence interval if it has one, and its bounds if it needs them.
func aucLimits(glance map[string]analysis.Number) string {
	var limits []string
	if low, ok := glance["auc.conf.low"]; ok {
		limits = append(limits, "95 % interval "+fixed(low, 2)+" to "+fixed(glance["auc.conf.high"], 2))
	}
	if low, ok := glance["auc.bound.low"]; ok {
		limits = append(limits, "from grouped scores, so the exact AUC of these patients is between "+fixed(low, 2)+" and "+
			fixed(glance["auc.bound.high"], 2))
	}

	if limits == nil {
		return ""
	}
	return " (" + strings.Join(limits, "; ") + ")"
}

// glance returns the line with a model's summary statistics.
func glance(a analysis.Answer) string {
	if tested, isKnown := a.Glance["nobs.test"]; isKnown && tested == 0 { // the reader must learn where the figures come from instead
		return words.Capital(testFigures(a))
	}
	return words.Capital(strings.Join(listGlance(a), ", "))
}

func listGlance(a analysis.Answer) (list []string) {
	if a.Counts != nil {
		return nil // the figures are those of the test
	}
	for _, g := range glances {
		if x, ok := a.Glance[g.name]; ok {
			value := short(x, 5)
			if a.Network != nil && g.name == "accuracy" { // like the AUC beside it
				value = fixed(x, 2)
			}
			if g.name == "auc" {
				if len(value) < len("0.70") {
					value = fixed(x, 2)
				}
				value += aucLimits(a.Glance)
			}
			if low, has := a.Glance["concordance.conf.low"]; has && g.name == "concordance" {
				value = fmt.Sprintf("%s (95 %% interval %s to %s)", fixed(x, 2), fixed(low, 2), fixed(a.Glance["concordance.conf.high"], 2))
			}
			if g.name == "p.value" {
				value = probability(x)
			}
			if a.Rows != nil && a.Rows.Patients > 0 {
				g.label = strings.Replace(g.label, "patients", "rows", 1)
			}
			list = append(list, g.label+" "+value)
		}
	}
	return list
}

package report

import (
	"maps"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/analysis"
)

// CSV returns an answer's main table with all digits, and with the column names of R's broom::tidy where it has any. An answer fills
// only the fields of its kind, which therefore choose the table. Small counts are suppressed, as in every other form.
func CSV(a analysis.Answer) string {
	a = a.Protected()
	var g grid
	switch {
	case len(a.Terms) > 0:
		g = grid{{"term", "estimate", "std.error", "statistic", "p.value", "conf.low", "conf.high"}}
		if ratio := a.Terms[0].Ratio; ratio != "" {
			g[0] = append(g[0], ratio+".ratio", "ratio.low", "ratio.high")
		}
		for _, t := range a.Terms {
			row := []string{t.Term, exact(t.Estimate), exact(t.StdError), exact(t.Statistic), exact(t.PValue), exact(t.ConfLow),
				exact(t.ConfHigh)}
			if t.Ratio != "" {
				for _, r := range t.Ratios() {
					row = append(row, exact(r))
				}
			}
			g = append(g, row)
		}
	case len(a.Curve) > 0:
		g = grid{{"strata", "time", "n.risk", "n.event", "n.censor", "estimate", "std.error", "conf.low", "conf.high"}}
		for _, p := range a.Curve {
			g = append(g, []string{p.Strata, exact(p.Time), p.Risk.String(), p.Event.String(), p.Censor.String(),
				exact(p.Estimate), exact(p.StdError), exact(p.ConfLow), exact(p.ConfHigh)})
		}
		if a.Curve[0].Cause != "" {
			g[0] = append(g[0], "cause")
			for i, p := range a.Curve {
				g[1+i] = append(g[1+i], p.Cause)
			}
		}
		if slices.ContainsFunc(a.Curve, func(p analysis.Point) bool { return hasBounds(p.Bounds) }) {
			g[0] = append(g[0], "bound.low", "bound.high")
			for i, p := range a.Curve {
				bounds := []string{"", ""}
				if hasBounds(p.Bounds) {
					bounds = []string{exact(p.Bounds[0]), exact(p.Bounds[1])}
				}
				g[1+i] = append(g[1+i], bounds...)
			}
		}
	case len(a.Table) > 0:
		g = grid{{"variable", "level", "group", "n", "missing", "percent", "mean", "sd", "q1", "median", "q3"}}
		for _, c := range a.Table {
			g = append(g, []string{c.Variable, c.Level, c.Group, c.N.String(), c.Missing.String(),
				optional(c.Percent), optional(c.Mean), optional(c.SD), optional(c.Q1), optional(c.Median), optional(c.Q3)})
		}
		if a.Privacy != nil {
			g[0] = append(g[0], "missing.limit", "mean.margin", "sd.margin")
			for i, c := range a.Table {
				limit := ""
				if c.MissingLimit > 0 {
					limit = c.MissingLimit.String()
				}
				g[1+i] = append(g[1+i], limit, optional(c.MeanMargin), optional(c.SDMargin))
			}
		}
	case len(a.Counts) > 0:
		g = crosstab(a)
	case a.MantelHaenszel != nil:
		m := a.MantelHaenszel
		g = grid{{"odds.ratio", "conf.low", "conf.high", "p.value"},
			{exact(m.Estimate), exact(m.Conf[0]), exact(m.Conf[1]), exact(m.PValue)}}
	case a.Network != nil:
		g = grid{{"name", "value"}}
		for _, name := range slices.Sorted(maps.Keys(a.Glance)) {
			g = append(g, []string{name, exact(a.Glance[name])})
		}
	default:
		g = grid{{"refused"}, {a.Refused}}
	}
	return words.CSV(g)
}

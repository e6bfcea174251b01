package cases

import (
	"maps"
	"slices"
	"testing"
)

// This file has the comparisons for survival analysis and rank tests. The package comment explains their parameters.

// cox compares a Cox model with the figures that R has of it.
func cox(t testing.TB, got []map[string]any, r map[string]any, coarse bool) {
	t.Helper()
	sameCox(t, got[0], r, coarse)
}

func sameCox(t testing.TB, got, r map[string]any, coarse bool) {
	t.Helper()
	g := glance(got)
	for name, want := range r {
		switch name {
		case "terms", "pairs":
			Same(t, name, got[name], want)
		case "logLik":
			logLik := want.([]any)
			Same(t, "logLik", g["logLik"], logLik[1])
			// R gives the log-likelihood of the null model and of the fit. Twice their difference is the likelihood-ratio statistic.
			Same(t, "statistic", g["statistic"], 2*(logLik[1].(float64)-logLik[0].(float64)))
		case "std.error":
			Same(t, "concordance's error", g["std.error.concordance"], want)
		case "zph":
			for transform, tests := range want.(map[string]any) {
				proportional(t, transform, got["zph"], tests.([]any), coarse)
			}
		default:
			Same(t, name, g[name], want)
		}
	}
}

// proportional compares the tests of proportional hazards (cox.zph). The transform "km" uses the pooled Kaplan–Meier curve, which a study
// knows only in intervals, so there the statistic need only be near.
func proportional(t testing.TB, transform string, got any, want []any, coarse bool) {
	t.Helper()
	list, _ := got.([]any)
	for _, w := range want {
		w := w.(map[string]any)
		at := slices.IndexFunc(list, func(test any) bool {
			g := test.(map[string]any)
			return g["transform"] == transform && g["term"] == w["term"]
		})
		if at < 0 {
			t.Errorf("there is no test of %v by %s", w["term"], transform)
			continue
		}
		found := list[at].(map[string]any)
		statistic := w["statistic"].(float64)
		if coarse && transform == "km" {
			near(t, "zph/"+w["term"].(string), found["statistic"], statistic, max(0.15, 0.05*statistic))
			continue
		}
		Same(t, "zph/"+transform+"/"+w["term"].(string), found, w)
	}
}

// causeSpecific compares a cause-specific Cox model for each of two competing causes.
func causeSpecific(t testing.TB, got []map[string]any, r map[string]any, coarse bool) {
	t.Helper()
	for i, cause := range []string{"relapse", "died"} {
		sameCox(t, got[i], r[cause].(map[string]any), coarse)
	}
}

// incidence compares curves by cause, and the tests between groups: over all, and within hospitals.
func incidence(t testing.TB, got []map[string]any, r map[string]any, coarse bool) {
	t.Helper()
	Same(t, "nobs", glance(got[0])["nobs"], r["nobs"])
	Same(t, "events", got[0]["events"], r["events"])
	for _, w := range r["curve"].([]any) {
		want := maps.Clone(w.(map[string]any))
		delete(want, "std.error.cuminc") // Aalen's standard error, as cuminc gives it, is not compared
		var curve []any
		for _, p := range got[0]["curve"].([]any) {
			if p.(map[string]any)["cause"] == want["cause"] {
				curve = append(curve, p)
			}
		}
		// Since −1: all events count, also those at time 0.
		point := at(curve, want["strata"].(string), -1, want["time"].(float64))
		point["cause"] = want["cause"]
		if !coarse {
			Same(t, "curve", point, want)
		} else {
			nearSummary(t, got[0], want)
		}
	}
	Same(t, "gray.strata.hospital", got[1]["gray.strata.hospital"], r["gray.strata.hospital"])
	Same(t, "gray.strata.hospital", got[0]["gray.strata.hospital"], r["gray.strata.hospital"])
	for i, w := range r["gray"].([]any) {
		test := got[0]["gray"].([]any)[i]
		want := w.(map[string]any)["statistic"].(float64)
		if coarse {
			near(t, "gray", test.(map[string]any)["statistic"], want, 0.08*want)
		} else {
			Same(t, "gray", test, w)
		}
	}
}

// fineGray compares Fine–Gray models: two stratified ones, with Efron's and Breslow's handling of ties, and an approximate one without
// strata.
func fineGray(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	for i, ties := range []string{"efron", "breslow"} {
		var terms []any
		for _, w := range r[ties].([]any) {
			term := maps.Clone(w.(map[string]any))
			term["hazard.ratio"] = term["ratio"]
			delete(term, "ratio")
			terms = append(terms, term)
		}
		Same(t, ties, got[i]["terms"], terms)
		Same(t, "nobs", glance(got[i])["nobs"], r["nobs"])
		Same(t, "nevent", glance(got[i])["nevent"], r["nevent"])
	}
	nearTerms(t, got[2], r["without.strata"].(map[string]any)["terms"].([]any), 0.04)
}

// pooled compares a Cox model without strata. It is only near R's, since it takes the hazard to be constant within intervals.
func pooled(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	Same(t, "nobs", glance(got[0])["nobs"], r["nobs"])
	Same(t, "nevent", glance(got[0])["nevent"], r["nevent"])
	nearTerms(t, got[0], r["terms"].([]any), 0.02)
}

// nearTerms checks that estimates are within 0.15 standard errors of R's, and that the standard errors have a relative error of at most
// share.
func nearTerms(t testing.TB, got map[string]any, r []any, share float64) {
	t.Helper()
	for i, w := range r {
		want := w.(map[string]any)
		found := got["terms"].([]any)[i].(map[string]any)
		se := want["std.error"].(float64)
		near(t, want["term"].(string), found["estimate"], want["estimate"], 0.15*se)
		near(t, want["term"].(string)+"'s error", found["std.error"], se, share*se)
	}
	if got["intervals"] == nil || got["note"] == nil {
		t.Error("the answer does not say that it is near, and in which steps")
	}
}

// ranks compares Kruskal–Wallis tests. In a study, values in one interval are tied, so the statistic is only near R's.
func ranks(t testing.TB, got []map[string]any, r map[string]any, coarse bool) {
	t.Helper()
	for i, table := range []string{"first", "second"} {
		for _, test := range got[i]["tests"].([]any) {
			test := test.(map[string]any)
			want := r[table].(map[string]any)[test["variable"].(string)].(map[string]any)
			statistic := want["statistic"].(float64)
			if coarse {
				near(t, test["variable"].(string), test["statistic.kruskal"], statistic, 0.15+0.01*statistic)
				continue
			}
			Same(t, test["variable"].(string), test["statistic.kruskal"], want["statistic"])
			Same(t, test["variable"].(string), test["p.kruskal"], want["p.kruskal"])
		}
	}
}

package cases

import (
	"math"
	"slices"
	"testing"

	"consilium/model/analysis/result"
)

// This file has the comparisons for table1 and Kaplan–Meier curves. The package comment explains their parameters.

// table1 compares a table of baseline characteristics. R's figures are nested by variable, and the answer has flat lists of cells and
// tests, in which find looks them up.
func table1(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	find := func(list, variable, level, group string) map[string]any {
		for _, c := range got[0][list].([]any) {
			c := c.(map[string]any)
			if c["variable"] == variable && (list == "tests" || c["group"] == group && (level == "" || c["level"] == level)) {
				return c
			}
		}
		t.Fatalf("%s has no %s %s %s", list, variable, level, group)
		return nil
	}
	for name, want := range r["number"].(map[string]any) {
		for figure, value := range want.(map[string]any) {
			switch figure {
			case "groups":
				for group, figures := range value.(map[string]any) {
					sameCell(t, name+"/"+group, find("table", name, "", group), figures)
				}
			case "all":
				sameCell(t, name, find("table", name, "", ""), value)
			default:
				Same(t, name+"/"+figure, find("tests", name, "", "")[figure], value)
			}
		}
	}
	for name, want := range r["level"].(map[string]any) {
		want := want.(map[string]any)
		for level, by := range want["counts"].(map[string]any) {
			for g, n := range by.([]any) {
				Same(t, name+"/"+level, find("table", name, level, []string{"0", "1"}[g])["n"], n)
			}
		}
		Same(t, name+"/missing", find("table", name, "", "")["missing"], want["missing"])
		Same(t, name+"/p.chisq", find("tests", name, "", "")["p.chisq"], want["p.chisq"])
	}
}

// sameCell compares the figures of a number in one group. Quartiles come from intervals, and may be 0.05 standard deviations off.
func sameCell(t testing.TB, path string, got map[string]any, want any) {
	t.Helper()
	for figure, value := range want.(map[string]any) {
		if figure == "q1" || figure == "median" || figure == "q3" {
			near(t, path+"/"+figure, got[figure], value, 0.05*got["sd"].(float64))
		} else {
			Same(t, path+"/"+figure, got[figure], value)
		}
	}
}

// withSummary evaluates the curves of a study's first answer at the times at which R's are known.
func withSummary(answers any, r map[string]any) any {
	list, ok := answers.([]result.Answer)
	curve, _ := r["curve"].([]any)
	if !ok || curve == nil {
		return answers
	}

	list = slices.Clone(list)
	for _, p := range curve {
		list[0].Summary = append(list[0].Summary, list[0].CurveAt([]result.Number{result.Number(p.(map[string]any)["time"].(float64))})...)
	}
	return list
}

// nearSummary checks that a study's curve is within half a standard error of a point of R's, or has bounds that contain it.
func nearSummary(t testing.TB, answer, want map[string]any) {
	t.Helper()
	for _, e := range answer["summary"].([]any) {
		if e := e.(map[string]any); e["strata"] == want["strata"] && e["cause"] == want["cause"] && e["time"] == want["time"] {
			nearOrBounded(t, "curve", e, want["estimate"].(float64), want["std.error"].(float64))
			return
		}
	}
	t.Errorf("there is no value for %v", want)
}

func nearOrBounded(t testing.TB, what string, got map[string]any, want, stdError float64) {
	t.Helper()
	if low, bounded := got["bound.low"].(float64); !bounded {
		near(t, what, got["estimate"], want, stdError/2)
	} else if want < low || want > got["bound.high"].(float64) {
		t.Errorf("%s is %v, R says %v", what, got, want)
	}
}

// kaplanMeier compares the curves at R's times, the log-rank tests and the medians.
func kaplanMeier(t testing.TB, got []map[string]any, r map[string]any, coarse bool) {
	t.Helper()
	since := 0.0
	strata := ""
	for _, want := range r["curve"].([]any) {
		want := want.(map[string]any)
		time := want["time"].(float64)
		if want["strata"] != strata {
			// A new curve begins, and −1 makes events at time 0 count.
			since = -1
			strata = want["strata"].(string)
		}
		point := at(got[0]["curve"].([]any), strata, since, time)
		since = time
		if !coarse {
			Same(t, "curve", point, want)
			continue
		}
		nearSummary(t, got[0], want)
	}
	Same(t, "logrank.strata.hospital", got[0]["logrank.strata.hospital"], r["logrank.strata.hospital"])
	if !coarse {
		Same(t, "median", got[0]["median"], r["median"])
		Same(t, "logrank", got[0]["logrank"], r["logrank"])
		return
	}
	for i, want := range r["median"].([]any) {
		want := want.(map[string]any)
		// A 95 % interval is 2·1.96 standard errors wide.
		stdError := (want["conf.high"].(float64) - want["conf.low"].(float64)) / 3.92
		nearOrBounded(t, "median", got[0]["median"].([]any)[i].(map[string]any), want["estimate"].(float64), stdError)
	}
}

func near(t testing.TB, what string, got, want any, off float64) {
	t.Helper()
	if x, ok := got.(float64); !ok || math.Abs(x-want.(float64)) > off {
		t.Errorf("%s is %v, R says %v", what, got, want)
	}
}

// at evaluates the curve of a stratum as R's summary of a survfit does: the latest estimate up to time, the number at risk at time, and
// the events after since.
func at(curve []any, strata string, since, time float64) map[string]any {
	found := map[string]any{}
	events := 0.0
	for _, p := range curve {
		p := p.(map[string]any)
		if p["strata"] != strata {
			continue
		}
		if t := p["time"].(float64); t > time {
			if found["n.risk"] == nil {
				found["n.risk"] = p["n.risk"]
			}
			break
		} else if t > since {
			events += p["n.event"].(float64)
		}
		for _, key := range []string{"estimate", "std.error", "conf.low", "conf.high"} {
			found[key] = p[key]
		}
		if p["time"].(float64) == time {
			found["n.risk"] = p["n.risk"]
		}
	}
	found["cum.event"] = events
	found["strata"] = strata
	found["time"] = time
	return found
}

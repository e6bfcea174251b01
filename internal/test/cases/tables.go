package cases

import (
	"math"
	"testing"
)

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
					Same(t, name+"/"+group, find("table", name, "", group), figures)
				}
			case "all":
				Same(t, name, find("table", name, "", ""), value)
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

// step is how many days a point of a coarse curve stands for, and off how far such a point is from
// R's at most.
const (
	step = 90
	off  = 0.01
)

func kaplanMeier(t testing.TB, got []map[string]any, r map[string]any, coarse bool) {
	t.Helper()
	since, strata := 0.0, ""
	for _, want := range r["curve"].([]any) {
		want := want.(map[string]any)
		time := want["time"].(float64)
		if want["strata"] != strata {
			since, strata = -1, want["strata"].(string)
		}
		point := at(got[0]["curve"].([]any), strata, since, time)
		if since = time; !coarse {
			Same(t, "curve", point, want)
			continue
		}
		if math.Mod(time, step) == 0 {
			Same(t, "curve/cum.event", point["cum.event"], want["cum.event"])
			near(t, "curve", point["estimate"], want["estimate"], off)
		}
	}
	Same(t, "logrank.strata.hospital", got[0]["logrank.strata.hospital"], r["logrank.strata.hospital"])
	if !coarse {
		Same(t, "median", got[0]["median"], r["median"])
		Same(t, "logrank", got[0]["logrank"], r["logrank"])
		return
	}
	for i, want := range r["median"].([]any) {
		near(t, "median", got[0]["median"].([]any)[i].(map[string]any)["estimate"], want.(map[string]any)["estimate"], step)
	}
}

func near(t testing.TB, what string, got, want any, off float64) {
	t.Helper()
	if x, ok := got.(float64); !ok || math.Abs(x-want.(float64)) > off {
		t.Errorf("%s is %v, R says %v", what, got, want)
	}
}

// at is what a curve says at some time: the last estimate, who is still there, and events since.
func at(curve []any, strata string, since, time float64) map[string]any {
	found, events := map[string]any{}, 0.0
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
	found["cum.event"], found["strata"], found["time"] = events, strata, time
	return found
}

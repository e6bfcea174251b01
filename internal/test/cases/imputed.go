package cases

import (
	"math"
	"testing"
)

func init() {
	checks["ward-imputed"] = imputed
	checks["transplant-imputed"] = imputed
	checks["diabetes442-imputed-complete"] = nothingImputed
}

// imputed compares answers with multiple imputation. R's figures are means over 200 imputations, and "sd.NAME" is the Monte Carlo standard
// deviation of a figure from 20. Beyond four of these, an estimate may differ by a tenth of a standard error, a standard error by 3 %, and
// the fraction of missing information (fmi) by 0.05.
func imputed(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	for name, want := range map[string]any{"m": r["m"], "complete": r["complete"], "filled": r["filled"]} {
		Same(t, name, got[0][name], want)
	}
	Same(t, "nobs", glance(got[0])["nobs"], r["nobs"])
	terms, _ := got[0]["terms"].([]any)
	if len(terms) != len(r["terms"].([]any)) {
		t.Fatalf("%d terms, R has %d", len(terms), len(r["terms"].([]any)))
	}
	for i, want := range r["terms"].([]any) {
		got := terms[i].(map[string]any)
		want := want.(map[string]any)
		Same(t, "term", got["term"], want["term"])
		spread := want["std.error"].(float64)
		for name, off := range map[string]float64{"estimate": 0.1 * spread, "std.error": 0.03 * spread, "fmi": 0.05} {
			off += 4 * want["sd."+name].(float64)
			if x, ok := got[name].(float64); !ok || math.Abs(x-want[name].(float64)) > off {
				t.Errorf("%s/%s is %v, R says %v, and %.3g off is chance", want["term"], name, got[name], want[name], off)
			}
		}
	}
}

// nothingImputed compares multiple imputation on complete data, which must give the plain answer, with the degrees of freedom of Rubin's
// rules.
func nothingImputed(t testing.TB, got []map[string]any, r map[string]any, _ bool) {
	t.Helper()
	Same(t, "m", got[0]["m"], r["m"])
	Same(t, "terms", got[0]["terms"], r["terms"])
}

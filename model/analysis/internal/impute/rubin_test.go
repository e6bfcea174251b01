package impute

import (
	"math"
	"testing"

	"consilium/internal/test/cases"
)

// TestRubin: R's estimates of 20 tables become what R makes of them, to as many digits as they have.
func TestRubin(t *testing.T) {
	for _, name := range []string{"ward-imputed", "transplant-imputed"} {
		r := cases.Read(t, name).Expected["rubin"].(map[string]any)
		list := func(name string) (values []float64) {
			for _, x := range r[name].([]any) {
				values = append(values, x.(float64))
			}
			return values
		}
		estimate, spread, i := rubin(list("estimates"), list("variances"), r["dfcom"].(float64), 0)
		for figure, got := range map[string]float64{"estimate": estimate, "std.error": spread, "df": float64(i["df"]),
			"fmi": float64(i["fmi"]), "lambda": float64(i["lambda"]), "riv": float64(i["riv"])} {
			if want := r[figure].(float64); !(math.Abs(got/want-1) <= 1e-11) {
				t.Errorf("%s, %s is %v, R says %v", name, figure, got, want)
			}
		}
	}
}

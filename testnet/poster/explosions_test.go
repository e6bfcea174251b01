package poster

import (
	"log/slog"
	"math"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/realdata"
	"consilium/internal/test/require"
)

// Taylor's polynomial explodes where the plan says, on shares too. With the guard it does not, and is as accurate as the exact
// sigmoid. A short run ends long before any explosion. The test needs the real table.
func TestExplosions(t *testing.T) {
	long.SkipIfShort(t)

	iterations := 10
	if long.Run() {
		iterations = 320
	}
	report, err := Explosions(t.Context(), ExplosionsOptions{
		Data:       realdata.Of(t, "pima"),
		Figure:     "figure3",
		Iterations: iterations,
		Seed:       1,
		Logger:     slog.New(slog.DiscardHandler),
		Tell:       func(what string) { t.Log(what) },
	}, nil)
	require.NoError(t, err)
	for _, r := range report.Runs {
		explodes := r.Activation == "taylor" && *r.Degree == 5 && r.Guard == noGuard && long.Run()
		if (r.ExplodedAt != nil) != explodes {
			t.Errorf("%s, %s: exploded at %v: %s", r.Name, r.On, r.ExplodedAt, r.Cause)
		}
		if explodes && (*r.ExplodedAt < 250 || *r.ExplodedAt > 320) {
			t.Errorf("%s, %s: exploded at %d", r.Name, r.On, *r.ExplodedAt)
		}
	}
	if !(math.Abs(report.Difference) <= 0.005) {
		t.Errorf("clipped, the accuracy is %v away from the exact sigmoid's", report.Difference)
	}
	if !long.Run() {
		return
	}
	if held := report.Shared[1]; held.Guard != checkGuard || held.Halvings == 0 || held.MaxAbsZ > 5 {
		t.Errorf("the guard held Taylor's polynomial with %d halvings at %v", held.Halvings, held.MaxAbsZ)
	}
	if cured := report.Shared[2]; cured.Guard != clipGuard || cured.MaxAbsZ > guardedInterval || cured.Halvings != 0 {
		t.Errorf("clipping kept z within %v, with %d halvings", cured.MaxAbsZ, cured.Halvings)
	}
}

package trainer

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/curve"
)

func TestTheResultsSayWhomAMetricLacksAndThatItStillImproves(t *testing.T) {
	s, err := packPython(t, "numpy", `
import consilium, numpy as np
for task in consilium.rounds([("w", np.zeros(1, "f4"))], ["loss", "dice"]):
    dice = np.nan if consilium.start()["number"] == 2 else 0.9
    task.answer([task.arrays()[0] + 1], 100, 50, {"loss": 9 - task.number, "dice": dice})
`, Config{})
	require.NoError(t, err)
	s.plan.Parties = 2
	s.plan.Rounds = 4

	keep := t.TempDir()
	hospitals := []*Trainer{New(t.Context(), s.plan, s.config(1, keep)), New(t.Context(), s.plan, s.config(2, ""))}
	state, err := hospitals[0].Start()
	require.NoError(t, err)
	var r curve.Report
	for r.End == curve.Running {
		state = sum(t, state, hospitals)
		r, err = s.plan.Report(state)
		require.NoError(t, err)
	}
	for _, h := range hospitals {
		h.Close()
	}

	r.Hospitals = []string{"north", "west"}
	require.NoError(t, r.AddRemarks(keep, "north"))
	text := r.Joint().Text()
	if !strings.Contains(text, "The joint dice leaves out West.") || strings.Contains(text, "all hospitals") || !strings.Contains(text, "loss was still improving") {
		t.Error(text)
	}
	if want := fmt.Sprintf("a higher rate than this study's %g (--rate)", s.plan.Rate); s.plan.Rate == 0 || !strings.Contains(text, want) {
		t.Errorf("want %q in:\n%s", want, text)
	}
}

func TestATableOfFewDistinctRowsIsWarnedOf(t *testing.T) {
	for _, c := range []struct {
		rows, distinct int
		warns          bool
	}{{150, 3, true}, {20, 20, false}, {1000, 100, false}} {
		text := "age\n"
		for row := range c.rows {
			text += fmt.Sprintln(row % c.distinct)
		}
		cfg := Config{Keep: t.TempDir()}
		cfg.SetTable(tableOf(t, "[variable]\nage = { range = [0, 100] }\n", text), []string{"age"}, make([]bool, c.rows))
		New(t.Context(), &Plan{Bundle: &Bundle{}}, cfg).warnOfEqualRows()

		var r curve.Report
		require.NoError(t, r.AddRemarks(cfg.Keep, "north"))
		if strings.Contains(r.Text(), "few distinct rows") != c.warns || strings.Contains(r.Joint().Text(), "distinct") {
			t.Errorf("%+v: %v", c, r.Remarks)
		}
	}
}

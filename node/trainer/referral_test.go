//go:build long

package trainer

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// A referral centre has a tenth of the patients and ten times the prevalence. Only the number of rounds is set.
func TestFitPredictsThePooledEventsWithAReferralCentre(t *testing.T) {
	const header = "marker,ill\n"
	random := rand.New(rand.NewPCG(1, 2))
	var tables []Config
	pooled := []byte(header)
	events := 0.0
	for number, patients := range []int{1500, 1500, 1500, 500} {
		rows := []byte(header)
		for range patients {
			marker := 2*random.Float64() - 1
			ill := "no"
			if random.Float64() < []float64{0.04, 0.04, 0.04, 0.4}[number]*(1+marker/2) {
				ill = "yes"
				events++
			}
			rows = fmt.Appendf(rows, "%.3f,%s\n", marker, ill)
		}

		pooled = append(pooled, rows[len(header):]...)
		tables = append(tables, Config{Rows: rows, layout: tableLayout{
			Levels: map[string][]string{"ill": {"no", "yes"}},
			Ranges: map[string][2]float64{"marker": {-1, 1}},
			Test:   strings.Repeat("0", patients),
		}})
	}

	s, err := packTorch(t, `
import consilium
from torch import nn
consilium.fit(nn.Sequential(nn.Linear(1, 32), nn.ReLU(), nn.Linear(32, 1)), inputs="marker", outcome="ill")
`, tables[0])
	require.NoError(t, err)
	s.plan, err = NewPlan(Plan{Bundle: s.plan.Bundle, Parties: 4, Rounds: 1000, Smallest: 10, SmallestSet: 3})
	require.NoError(t, err)

	var hospitals []*Trainer
	for i, table := range tables {
		s.cfg = table
		hospitals = append(hospitals, New(t.Context(), s.plan, s.config(i+1, "")))
		defer hospitals[i].Close()
	}
	state, err := hospitals[0].Start()
	require.NoError(t, err)
	for range s.plan.Rounds + 1 {
		state = sum(t, state, hospitals)
	}

	course, err := s.plan.Course(state)
	require.NoError(t, err)
	s.cfg.Rows = pooled
	s.cfg.layout.Test = ""
	predicted, err := Predict(t.Context(), s.plan, s.config(1, ""), course.Best, 5000)
	risks := predicted.Values
	require.NoError(t, err)

	expected := 0.0
	for _, risk := range risks {
		expected += risk
	}
	t.Logf("%.0f events expected, %.0f observed", expected, events)
	if math.Abs(expected/events-1) > 0.1 {
		t.Fail()
	}
}

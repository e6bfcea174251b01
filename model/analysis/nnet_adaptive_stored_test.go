package analysis

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/privacy"
)

// TestStoredAdaptiveTrainingsOpenButNeverGoOn reads states that the methods of release 0.17.0 have written, with what they made of them.
func TestStoredAdaptiveTrainingsOpenButNeverGoOn(t *testing.T) {
	var stored []struct {
		Call        string
		IsRunning   bool
		Charge      privacy.Charge
		Glance      map[string]Number
		Predictions []float64
		State       Known
	}
	text, err := os.ReadFile("testdata/stored_adaptive.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &stored))
	isNear := func(got, want float64) bool { return math.Abs(got-want) <= 1e-12*math.Abs(want) }
	patients := rangelessTables(1, 1000, 1)[0]

	for _, s := range stored {
		n := privateNetwork(t, rangeless, s.Call, 3, 4)
		m := n.questions.Trainings(s.State)[0].Model
		if got := m.Predict(patients)[:3]; !slices.EqualFunc(got, s.Predictions, isNear) || m.Network.Cutoff != 4 {
			t.Errorf("%s predicts %v with a cutoff of %v, want %v and 4", s.Call, got, m.Network.Cutoff, s.Predictions)
		}
		if got := n.questions.Answer(s.State)[0].Glance; !maps.Equal(got, s.Glance) {
			t.Errorf("%s has the figures %v, want %v", s.Call, got, s.Glance)
		}
		if got := n.Charge(); !isNear(got.Rho, s.Charge.Rho) || got.Steps != s.Charge.Steps || got.Multiplier != s.Charge.Multiplier {
			t.Errorf("%s is charged %+v, want %+v", s.Call, got, s.Charge)
		}

		_, _, err := n.PrivateStep(s.State)
		if (err != nil) != s.IsRunning || n.Next(s.State) != 0 || n.Next(Known{}) != 0 {
			t.Errorf("%s has a sum of %d words and the error %v, want no sum, and an error unless it has ended", s.Call, n.Next(s.State), err)
		}
		if why := n.questions.Retired(); !strings.Contains(fmt.Sprint(why), "write revision = 6") {
			t.Errorf("%s is retired because of %v, want its replacement", s.Call, why)
		}
	}
}

// The states are of release 0.19.0, whose count had another share of ρ: a finished training, and one that its count has refused.
func TestStoredTrainingsOfRevision5ReadAsBefore(t *testing.T) {
	var stored []struct {
		Call, Refused string
		Spent         float64
		Glance        map[string]Number
		Predictions   []float64
		State         Known
	}
	text, err := os.ReadFile("testdata/stored_revision5.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &stored))
	isNear := func(got, want float64) bool { return math.Abs(got-want) <= 1e-12*math.Abs(want) }

	for _, s := range stored {
		n := privateNetwork(t, rangeless, s.Call, 3, 4)
		a := n.questions.Answer(s.State)[0]
		if a.Refused != s.Refused || !maps.Equal(a.Glance, s.Glance) {
			t.Errorf("%s has the figures %v and the refusal %q, want %v and %q", s.Call, a.Glance, a.Refused, s.Glance, s.Refused)
		}
		if a.Model != nil && !slices.EqualFunc(a.Model.Predict(rangelessTables(1, 1000, 1)[0])[:3], s.Predictions, isNear) {
			t.Errorf("%s does not predict %v", s.Call, s.Predictions)
		}

		rho, _, _ := n.Spent(s.State)
		if spent := rho / n.Charge().Rho; !isNear(spent, s.Spent) || n.questions.Retired() == nil {
			t.Errorf("%s has spent %v of its ρ, want %v, and a retired method", s.Call, spent, s.Spent)
		}
	}
}

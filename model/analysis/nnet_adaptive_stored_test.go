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
		if why := n.questions.Retired(); !strings.Contains(fmt.Sprint(why), "write revision = 5") {
			t.Errorf("%s is retired because of %v, want its replacement", s.Call, why)
		}
	}
}

package trainer

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/model"
	"consilium/model/curve"
	"consilium/node/trainer/trainertest"
	"consilium/protocol"
)

// overfitting returns four hospitals whose model is best after round 3, and the first state.
func overfitting(t *testing.T, fit bool) (hospitals []*Trainer, state []byte) {
	settings := Settings{Optimiser: Average, Rate: 1, EvaluateEvery: 1, Settings: map[string]any{"how": "overfits", "at": "hospital-4"}}
	if fit {
		settings.Settings["rows"] = 2
	}
	place := Place{Command: trainertest.Command(), Folder: t.TempDir()}
	b := &Bundle{}
	require.NoError(t, Inspect(t.Context(), Config{Place: place}, b, Start{Settings: settings.Settings}))
	plan, err := NewPlan(Plan{Settings: settings, Bundle: b, Parties: 4, Rounds: 9, SmallestSet: 3, Rule: curve.Rule{Metric: "loss", Least: true}})
	require.NoError(t, err)

	for i := range 4 {
		place.Folder = t.TempDir()
		hospitals = append(hospitals, New(t.Context(), plan, Config{Place: place, Hospital: fmt.Sprint("hospital-", i+1), Number: i + 1, Keep: t.TempDir()}))
	}
	state, err = hospitals[0].Start()
	require.NoError(t, err)
	return hospitals, state
}

// untilVote sums rounds among some hospitals until the next one is a vote, or the model has had so many rounds of training.
func untilVote(t *testing.T, state []byte, hospitals []*Trainer, rounds int) []byte {
	for {
		r, err := hospitals[0].Result(state)
		require.NoError(t, err)
		if step, _, _ := hospitals[0].Next(state); step == curve.StepVote || r.Round == rounds && r.Phase == 0 {
			return state
		}

		var sum protocol.Vector
		for _, h := range hospitals {
			v, err := h.Update(state)
			require.NoError(t, err)
			sum = append(sum, make(protocol.Vector, len(v)-len(sum))...)
			for i, x := range v {
				sum[i] += x
			}
		}
		state, err = hospitals[0].Apply(state, sum)
		require.NoError(t, err)
	}
}

func TestAHospitalThatMissedTheBestModelEvaluatesItOrAbstains(t *testing.T) {
	for fit, late := range map[bool]protocol.Vector{true: {1, -1}, false: nil} {
		hospitals, state := overfitting(t, fit)
		state = untilVote(t, untilVote(t, state, hospitals[:3], 6), hospitals, 7)
		hospitals[0] = New(t.Context(), hospitals[0].Plan, hospitals[0].cfg) // a restart keeps both figures

		for i, want := range []protocol.Vector{{1, -1}, {1, -1}, {1, -1}, late} {
			if ballot, err := hospitals[i].Update(state); err != nil || !slices.Equal(ballot, want) {
				t.Errorf("fit is %v: hospital %d votes %v, %v", fit, i+1, ballot, err)
			}
		}
		if hospitals[0].running != nil {
			t.Error("a hospital that has seen the best model evaluates it again")
		}
	}
}

func TestTheResultOfAVote(t *testing.T) {
	hospitals, state := overfitting(t, true)
	state = untilVote(t, untilVote(t, state, hospitals[:3], 6), hospitals, 7)
	plan := hospitals[0].Plan

	s, err := plan.decodeState(state)
	require.NoError(t, err)
	if name := curve.VoteName(digest(s.section(sectionBestModel)), digest(s.section(sectionEvaluatedModel))); plan.Aggregate(state) != name {
		t.Errorf("the vote is named %s", plan.Aggregate(state))
	}
	if _, err := plan.Apply(state, protocol.Vector{4, 3}); !errors.Is(err, model.ErrFalseUpdate) {
		t.Errorf("four ballots add up to 3: %v", err)
	}

	// The joint loss of round 6 is the lower one, because it includes the easy hospital.
	for _, c := range []struct {
		sum    protocol.Vector
		chosen int
	}{{protocol.Vector{4, -4}, 3}, {protocol.Vector{4, 0}, 3}, {protocol.Vector{3, 1}, 6}, {nil, 6}} {
		next, err := plan.Apply(state, c.sum)
		require.NoError(t, err)
		r, err := plan.Report(next)
		require.NoError(t, err)
		if step, _, _ := plan.Next(next); step != StepTrain || r.Chosen != c.chosen || (r.Unequal == 1) != (c.sum == nil) {
			t.Errorf("after the sum %v: step %s, and %s", c.sum, step, r.Text())
		}
	}
}

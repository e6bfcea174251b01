package trainer

import (
	"bytes"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/protocol"
)

// The fourth hospital is lost after it has tested the model of round 1, and the others vote for that of round 2 and keep that of 3.
func TestBothModelsAreKeptAfterADropout(t *testing.T) {
	for _, keepsFullest := range []bool{false, true} {
		hospitals, state := overfitting(t, true)
		plan := hospitals[0].Plan
		plan.Rule.Fullest = keepsFullest

		first, err := plan.Course(untilVote(t, state, hospitals, 1))
		require.NoError(t, err)
		state = untilVote(t, state, hospitals, 2)
		if s, _ := plan.decodeState(state); s.section(sectionFullestModel) != nil || (s.section(sectionFullest) != nil) != keepsFullest {
			t.Error("the state has grown without a need")
		}

		state, err = plan.Apply(untilVote(t, state, hospitals[:3], 3), protocol.Vector{3, 3})
		require.NoError(t, err)
		third, err := plan.Course(state)
		require.NoError(t, err)
		state = untilVote(t, state, hospitals[:3], 5)
		c, err := plan.Course(state)
		require.NoError(t, err)

		if !keepsFullest {
			if c.Chosen != 3 || c.Other != nil {
				t.Errorf("the votes alone keep round %d", c.Chosen)
			}
			continue
		}
		if c.Chosen != 1 || !bytes.Equal(c.Best, first.Last) || c.OtherRound != 3 || !bytes.Equal(c.Other, third.Last) {
			t.Errorf("rounds %d and %d are kept", c.Chosen, c.OtherRound)
		}

		points, err := hospitals[3].EvaluateKept(state)
		require.NoError(t, err)
		if len(points) != 2 || curve.At(points, 1).Metrics["loss"] <= curve.At(points, 3).Metrics["loss"] || points[1].Tested == 0 {
			t.Errorf("the hospital that returns measures %+v", points)
		}
	}
}

package pacing

import "testing"

func TestLocateCountsOnlyTrainingsWithASum(t *testing.T) {
	// Rounds 0 and 1 prepare, 2 trains, 3 is an attempt without a sum, 4 repeats it, 5 evaluates, and 6 is training now.
	var n Numbering
	for _, round := range []uint64{2, 3, 4, 6, 4} {
		n.NoteTraining(round)
	}
	for _, round := range []uint64{0, 1, 2, 4, 5, 2} {
		n.NoteSum(round)
	}

	for _, c := range []struct{ training, now, want uint64 }{
		{1, 0, 1}, {1, 1, 2}, {1, 2, 2}, {1, 3, 2},
		{2, 3, 3}, {2, 4, 4}, {2, 5, 4},
		{3, 5, 6}, {3, 6, 6}, {5, 6, 8},
	} {
		if got := n.Locate(c.training, c.now); got != c.want {
			t.Errorf("seen from round %d, training round %d is round %d, want %d", c.now, c.training, got, c.want)
		}
	}
}

package protocoltest

import (
	"cmp"
	"slices"
	"testing"
)

func TestTheQueueIsAStableSortByTime(t *testing.T) {
	random := newRandom(1, 0)
	var q queue
	var waiting []*event
	now := int64(0)

	for step := 0; step < 2000 || len(waiting) > 0; step++ {
		if len(waiting) == 0 || step < 2000 && random.chance(0.55) {
			e := &event{at: now + random.between(0, 5)}
			q.push(e)
			waiting = append(waiting, e)
			continue
		}

		slices.SortStableFunc(waiting, func(a, b *event) int { return cmp.Compare(a.at, b.at) })
		if q.pop() != waiting[0] {
			t.Fatalf("step %d: an event is out of order", step)
		}
		now = waiting[0].at
		waiting = waiting[1:]
	}
	if len(q) > 0 {
		t.Errorf("%d instants are left", len(q))
	}
}

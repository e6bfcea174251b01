package analysis

import (
	"math"
	"testing"

	"consilium/model/table"
)

// TestRight: what a hospital's people are shown is what the network does on its patients held back. One that
// learns from a single hospital is the one that it would come to alone.
func TestRight(t *testing.T) {
	q := question(t, "nnet(died ~ age + sex, hidden = 3, rounds = 40, test = 0.3)", Context{Dictionary: ward})
	tables := invented()
	known := learn(t, q, tables)
	all := Together{q}
	var shares, patients float64
	for _, rows := range tables {
		share, ok := all.Right(Together{}.With(Known{}, 0, known), rows)
		_, test := q.network().Split(q.usable(rows))
		if !ok {
			t.Fatal("nothing to show")
		}
		shares += share * float64(test.Rows)
		patients += float64(test.Rows)
	}
	if joint := known["tested"][1]; !(math.Abs(shares-joint) <= 1e-9) {
		t.Errorf("%v of %v are right at home, %v in the sum", shares, patients, joint)
	}
	scored, ok := all.ScoreAlone(t.Context(), tables[0])
	alone := scored.Metrics["accuracy"]
	copies := []*table.Table{tables[0], tables[0], tables[0], tables[0]} // nothing is learned from them that one does not say
	own, same := all.Right(Together{}.With(Known{}, 0, learn(t, q, copies)), tables[0])
	if !ok || !same || alone != own {
		t.Errorf("alone %v, and %v when it is asked so", alone, own)
	}
	if _, ok := all.Right(Known{}, tables[0]); ok {
		t.Error("something is right before anything is learned")
	}
}

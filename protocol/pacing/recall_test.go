package pacing

import (
	"testing"

	"consilium/protocol"
)

func TestWhenARestoredHospitalTakesPart(t *testing.T) {
	const waits, sitsOut, takesPart = "waits", "sits out", "takes part"
	attestation := protocol.Message{From: 4, Slot: protocol.Slot{Phase: protocol.Attest}}
	answers := func(r *Recall) { r.Answer(4, 0, 0) }

	// Hospitals 2 and 3 of four answer without any message. The cases are about the fourth.
	for _, c := range []struct {
		name   string
		round  uint64
		fourth func(*Recall)
		want   string
	}{
		{"is away", 0, func(*Recall) {}, waits},
		{"answers", 0, answers, takesPart},
		{"has attested", 0, func(r *Recall) { r.Collect(4, attestation); answers(r) }, sitsOut},
		{"is said to have attested", 0, func(r *Recall) { r.Collect(2, attestation); answers(r) }, takesPart},
		{"attests after its answer", 0, func(r *Recall) { answers(r); r.Collect(4, attestation); answers(r) }, takesPart},
		{"has left the round", 0, func(r *Recall) { r.Answer(4, 0, 1) }, sitsOut},
		{"was seen in an earlier round", 1, func(r *Recall) { r.Collect(4, attestation); answers(r); r.TurnTo(1) }, takesPart},
		{"has rejected the study", 0, func(r *Recall) { r.SetRejected(protocol.NewSet(4)) }, takesPart},
		{"is away from a new study", 0, (*Recall).PresumeNew, takesPart},
		{"is away from a study that only seemed new", 1, func(r *Recall) { r.PresumeNew(); r.TurnTo(1) }, waits},
		{"is away, and a peer forges a message", 0, func(r *Recall) { r.Collect(2, protocol.Message{From: 1}) }, sitsOut},
	} {
		r := NewRecall(1, 0, protocol.Thresholds{Parties: 4, Dropouts: 1}, protocol.Deadlines{})
		c.fourth(r)
		r.Answer(2, c.round, c.round)
		r.Answer(3, c.round, c.round)

		got := takesPart
		if !r.IsComplete(protocol.Set{}) {
			got = waits
		} else if r.SitsOut() {
			got = sitsOut
		}
		if got != c.want || (r.Awaited() == protocol.NewSet(4)) != (got == waits) || r.IsLast() != (got == takesPart) {
			t.Errorf("hospital 4 %s: the restored one %s, awaits %v, last recall: %v; want %q", c.name, got, r.Awaited(), r.IsLast(), c.want)
		}
	}
}

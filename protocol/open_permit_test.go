package protocol

import (
	"testing"

	"consilium/internal/test/require"
)

// Each case breaks one condition of permitOpening at a hospital that holds a certified set and all its shares.
func TestEveryConditionOfAnOpening(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Round)
		opens  bool
	}{
		"all conditions hold":   {func(*Round) {}, true},
		"no certificate":        {func(r *Round) { r.agreement.decided = nil }, false},
		"too small a set":       {func(r *Round) { r.agreement.decided.Included = r.agreement.decided.Included[:2] }, false},
		"not an opener":         {func(r *Round) { r.scheme = withoutOpeners{r.scheme} }, false},
		"a lost log":            {func(r *Round) { r.own.lostLog = true }, false},
		"an earlier opening":    {func(r *Round) { r.cfg.StepOpened = true }, false},
		"another set's opening": {func(r *Round) { r.peers[1].opening = &openingState{payload: openPayload{Set: Hash{1}}} }, false},
	} {
		w := newWorld(t, 4)
		w.run(Attest)
		r := w.rounds[1]
		r.agreement.decided = &choice{Holders: r.all, Included: r.attests.own().payload.Held}
		r.agreement.decidedID = r.agreement.decided.id(r.hash)

		opened := false
		r.scheme = watchedOpening{r.scheme, &opened}
		c.change(r)
		if err := r.open(); opened != c.opens {
			t.Errorf("%s: the scheme has opened: %v, want %v (%v)", name, opened, c.opens, err)
		}
	}
}

type withoutOpeners struct{ Scheme }

func (withoutOpeners) Openers() (Set, int) { return Set{}, 3 }

type watchedOpening struct {
	Scheme
	opened *bool
}

func (s watchedOpening) Open(set Certified, seed Seed) (Body, error) {
	*s.opened = true
	return s.Scheme.Open(set, seed)
}

// The empty choice may have been certified with this hospital's precommit, because a member has attested twice.
func TestNoFastPathAfterAPrecommitForAnotherChoice(t *testing.T) {
	w := newWorld(t, 4)
	w.run(Attest)
	r := w.rounds[1]
	require.NoError(t, r.agreement.vote(stepPrecommit, choice{}.id(r.hash)))

	w.carry()
	if r.hasPosted(Slot{Phase: Open}) || !w.rounds[2].hasPosted(Slot{Phase: Open}) {
		t.Error("want an opening of hospital 2, and none of hospital 1")
	}
}

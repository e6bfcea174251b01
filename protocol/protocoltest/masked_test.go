package protocoltest

import (
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
)

func maskedOptions(n, f, c int, seed uint64) Options {
	opt := options(n, f, c, seed)
	opt.Scheme = protocol.SchemeMasked
	opt.Modulus = []int{32, 64}[seed%2]
	return opt
}

func mustEnd(t *testing.T, opt Options) Result {
	t.Helper()
	res := mustRun(t, opt)
	if res.Wrong || res.Split || res.Hung || len(res.Named) > 0 {
		t.Errorf("n %d, seed %d, %v: %+v", opt.Thresholds.Parties, opt.Seed, opt.Faults, res)
	}
	return res
}

func mustComplete(t *testing.T, opt Options) Result {
	t.Helper()
	res := mustEnd(t, opt)
	if !res.Completed {
		t.Errorf("n %d, seed %d, %v: %+v", opt.Thresholds.Parties, opt.Seed, opt.Faults, res)
	}
	return res
}

// With these seeds a liar led the agreement on who masks, left an honest hospital out, and then did not mask. Fewer than three
// hospitals were left, for ever.
func TestMaskedLeaderLeavesNobodyOut(t *testing.T) {
	for _, seed := range []uint64{3, 7, 142, 146, 216, 294, 295, 541} {
		opt := maskedOptions(4, 1, 0, seed)
		opt.Modulus = 32
		opt.Values = 8
		opt.Faults = []Fault{lieOf(Equivocate, 2, protocol.Mask)}
		mustStand(t, opt)
	}
}

// Invalid commitments, and openings of masks that were not agreed on, are proved to a third party.
func TestMaskedBadProofsAreNamed(t *testing.T) {
	long.SkipIfShort(t)

	for phase, kind := range map[protocol.Phase]protocol.EvidenceKind{protocol.Deal: protocol.InvalidDeal,
		protocol.Open: protocol.WrongOpening} {
		found := 0
		for seed := range uint64(20) {
			opt := maskedOptions(4, 1, 0, seed)
			opt.Faults = []Fault{lieOf(BadProof, 1+int(seed)%4, phase)}
			opt.Evidence = func(e protocol.Evidence) {
				if e.Kind == kind {
					found++
				} else if e.Kind != protocol.InvalidAnswer { // another point of the curve has passed for a commitment
					t.Errorf("phase %v, seed %d: %v", phase, seed, e.Kind)
				}
			}
			mustStand(t, opt)
		}
		if found == 0 {
			t.Errorf("phase %v: nobody is convicted of %v", phase, kind)
		}
	}
}

// An opening is judged by the masks that its set names. So a liar in the set cannot later claim that an honest opening was one of
// other masks.
func TestMaskedEvidenceSaysWhoJoined(t *testing.T) {
	for seed := uint64(0); ; seed++ {
		opt := maskedOptions(4, 1, 0, seed)
		opt.Faults = []Fault{lieOf(BadProof, 1, protocol.Open)} // hospital 1 is the first of the set
		var e protocol.Evidence
		opt.Evidence = func(found protocol.Evidence) { e = found }
		s, err := newSim(opt)
		require.NoError(t, err)
		require.NoError(t, s.loop())
		s.finish()
		if e.Kind != protocol.WrongOpening || e.Messages[2].From != 1 {
			continue
		}
		scheme, err := honestScheme(1, e.Description, nil)
		require.NoError(t, err)
		verify := func(e protocol.Evidence) error { return e.Verify(standInSigner{1}.Verify, standInSealer{}, scheme) }
		require.NoError(t, verify(e))
		for _, m := range s.hospitals[2].session.Round().Posts() {
			if m.Slot.Phase != protocol.Open || m.From == 1 {
				continue
			}
			twisted := e
			twisted.Liar = m.From
			twisted.Messages = slices.Clone(e.Messages)
			twisted.Messages[0] = m
			if verify(twisted) == nil {
				t.Errorf("the opening of hospital %d convicts it", m.From)
			}
			other, ok := protocol.Forge(e.Messages[2], e.Description, standInSigner{1}, 2, protocol.Hash{})
			if !ok {
				t.Fatal("no other masked update")
			}
			twisted.Messages[2] = other
			if err := verify(twisted); err == nil || !strings.Contains(err.Error(), "the masked update is of another set") {
				t.Errorf("the opening of hospital %d and another masked update: %v", m.From, err)
			}
		}
		return
	}
}

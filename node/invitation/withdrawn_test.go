package invitation

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/roster"
)

func (h *hospital) remove(name string) error {
	return h.update(func(s *State) error { _, err := s.Remove(name); return err })
}

// cancel does what `remove --cancel` does.
func (h *hospital) cancel(name string) error {
	return h.update(func(s *State) error {
		s.Removed = slices.DeleteFunc(s.Removed, func(removed string) bool { return removed == name })
		_, err := s.Invite(nil)
		return err
	})
}

func (h *hospital) offerOf(by string) *roster.Roster {
	h.t.Helper()
	r, err := h.state().offer(by)
	require.NoError(h.t, err)
	return r
}

// sign confirms a roster without its code, which is slow to compute.
func (h *hospital) sign(r *roster.Roster) error {
	return h.update(func(s *State) error {
		_, held := s.findOffer(func(held *roster.Roster) bool { return held.Hash() == r.Hash() })
		if held == nil {
			return errors.New("the roster has not arrived")
		}
		if err := s.Confirm(held); err != nil {
			return err
		}
		_, err := s.Settle(false)
		return err
	})
}

func (h *hospital) expectOffer(want ...string) {
	h.t.Helper()
	var got []string
	if own := h.offerOf(h.name); own != nil {
		got = Names(own)
	}
	if !slices.Equal(got, want) {
		h.t.Fatalf("%s offers %v, want %v", h.name, got, want)
	}
}

// cancelTooLate has the first hospital propose to remove the last two, and take back the last removal after the second has signed both.
func cancelTooLate(t *testing.T) (all []*hospital) {
	all = inForce(t, "a", "b", "c", "d", "e")
	require.NoError(t, all[0].remove("d"))
	require.NoError(t, all[0].remove("e"))
	all[0].tellAll(all...)
	require.NoError(t, all[1].sign(all[1].offerOf("a")))
	require.NoError(t, all[0].cancel("e"))
	return all
}

func TestTheRestOfAChangeWaitsUntilAQuorumHasNotSigned(t *testing.T) {
	all := cancelTooLate(t)
	a := all[0]

	a.tellAll(all[2])
	a.expectOffer()
	if line, err := a.state().Stand(); !strings.Contains(line, "Waiting to hear from b, d and e") {
		t.Errorf("a reads %q (%v), want whom it waits for", line, err)
	}
	a.tellAll(all[3])
	a.expectOffer("a", "b", "c", "e")

	// The signed offer returns, once the others have dropped the one that has replaced it.
	a.tellAll(all[2], all[3])
	a.tellAll(all[1])
	a.expectOffer()
	a.tellAll(all[2:]...)
	a.expectOffer("a", "b", "c")
}

func TestASignerFollowsTheRosterThatAQuorumHasConsentedTo(t *testing.T) {
	all := cancelTooLate(t)
	a, signer, others := all[0], all[1], all[2:]
	a.tellAll(others...)
	a.tellAll(others...)
	next := a.offerOf("a")
	if signer.sign(next) == nil {
		t.Fatal("b has confirmed a second successor, which has no quorum yet")
	}

	for _, h := range append(others, a) {
		require.NoError(t, h.sign(next))
	}
	a.tellAll(others...)
	a.tellAll(signer)
	if mayStart, err := signer.state().Consented(); !mayStart {
		t.Errorf("the node of b would not start: %v", err)
	}
	require.NoError(t, signer.sign(next))
	if signer.settle() != 2 || signer.state().Current.Hash() != next.Hash() || hasSigned(signer.state().Current.Consents, "b") {
		t.Error("b does not have the next roster, or has given a second consent")
	}
}

// Hospital d is gone for good, so every roster needs the consents of all three others.
func TestAMemberThatNeverAnswersCountsForNoQuorum(t *testing.T) {
	all := inForce(t, "a", "b", "c", "d")
	a, signer, other := all[0], all[1], all[2]
	require.NoError(t, a.remove("c"))
	require.NoError(t, a.remove("d"))
	a.tellAll(signer, other)
	require.NoError(t, signer.sign(signer.offerOf("a")))
	require.NoError(t, a.cancel("c"))

	a.tellAll(other)
	a.expectOffer()
	a.tellAll(signer)
	a.expectOffer("a", "b")
}

// The others get the roster from its signer first, which then goes offline.
func TestAReinstatedOfferIsCompletedWithoutItsSigner(t *testing.T) {
	all := cancelTooLate(t)
	a, signer, others := all[0], all[1], all[2:]
	a.tellAll(others...)
	a.tellAll(signer)
	signer.tellAll(others...)
	a.tellAll(others...)
	a.tellAll(others...)

	next := a.offerOf("a")
	for _, h := range append(others, a) {
		require.NoError(t, h.sign(next))
	}
	a.tellAll(others...)
	if a.settle() != 2 {
		t.Error("the consents of the others have not reached a")
	}
}

// A proposer may send its next offer at once.
func TestASignedOfferOutlivesItsReplacement(t *testing.T) {
	all := cancelTooLate(t)
	a, signer := all[0], all[1]
	next, err := a.state().wanted()
	require.NoError(t, err)
	m := &Message{}
	require.NoError(t, m.add(next))

	signer.must(func(s *State) error { _, err := s.Hear(a.id.Public(), m); return err })
	signer.expectOffer("a", "b", "c")
}

// The proposer is offline while another member removes a hospital and admits it again.
func TestARemovalEndsWithARosterThatItsHomeHasSkipped(t *testing.T) {
	a := inForce(t, "a", "b", "c", "d")[0]
	require.NoError(t, a.remove("d"))
	without := a.offerOf("a")
	again := *without.Before
	again.Epoch, again.Before = 3, without

	s := a.state()
	s.dropFulfilledChanges(&again)
	if len(s.Removed) > 0 {
		t.Errorf("a still wants to remove %v", s.Removed)
	}
}

// One hospital proposes and cancels removals, while the others sign whichever of its offers they hold, and messages are rare. Then all are
// connected, and confirm what the proposer offers.
func TestNoOrderOfCancellationsAndSignaturesStrandsAMember(t *testing.T) {
	count := 10
	if long.Short(t) {
		count = 3
	}

	for seed := range long.Search(t, count) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			all := inForce(t, []string{"a", "b", "c", "d", "e"}[:3+seed%3]...)
			a := all[0]
			for range 40 { // a command may well be refused
				h := all[1+random.IntN(len(all)-1)]
				switch draw := random.IntN(20); {
				case draw < 3:
					_ = a.remove(h.name)
				case draw < 7:
					_ = a.cancel(h.name)
				case draw < 12:
					a.tellAll(h)
				case draw < 16:
					h.tellAll(all[random.IntN(len(all))])
				default:
					if h = all[random.IntN(len(all))]; h.offerOf("a") != nil {
						_ = h.sign(h.offerOf("a"))
					}
				}
			}
			completeChange(t, all)
		})
	}
}

// completeChange fails the test unless all that stay can get the roster that the first hospital offers, or nobody has signed any.
func completeChange(t *testing.T, all []*hospital) {
	exchange := func() {
		for _, h := range all {
			h.tellAll(all...)
		}
	}
	exchange()
	exchange()

	next := all[0].offerOf("a")
	if next == nil {
		for _, h := range all {
			if hash, _ := h.state().consented(); hash != "" {
				t.Errorf("%s has signed a roster, and a offers none", h.name)
			}
		}
		return
	}

	for range 2 { // a signer of another roster has to wait for the quorum
		for _, h := range all {
			_ = h.sign(next)
		}
		exchange()
	}
	exchange() // a signature may travel by way of the member that has passed the roster on

	for _, h := range all {
		if slices.Contains(Names(next), h.name) && (h.settle() != 2 || h.state().Current.Hash() != next.Hash()) {
			line, _ := h.state().Stand()
			t.Errorf("%s lacks the roster of %v: %s", h.name, Names(next), line)
		}
	}
}

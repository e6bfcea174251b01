package invitation

import (
	"crypto/ed25519"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/identity"
	"consilium/node/roster"
)

// wishingHospital is a home without a network.
type wishingHospital struct {
	t          *testing.T
	name, home string
	key        ed25519.PublicKey // under which it connects
}

func newWishingHospital(t *testing.T, name string) *wishingHospital {
	h := &wishingHospital{t: t, name: name, home: t.TempDir()}
	id, err := identity.Generate(h.home)
	require.NoError(t, err)
	h.key = id.Public()
	require.NoError(t, os.WriteFile(filepath.Join(h.home, "config.toml"), fmt.Appendf(nil, "name = %q\n", name), 0o600))
	return h
}

func (h *wishingHospital) update(f func(*State) error) {
	h.t.Helper()
	require.NoError(h.t, Update(h.home, h.name, []string{"/dns4/" + h.name + ".example/tcp/443"}, f))
}

// ask sends a message to another hospital, and hears the reply.
func (h *wishingHospital) ask(other *wishingHospital) {
	h.t.Helper()
	var m *Message
	h.update(func(s *State) (err error) { m, err = s.Say(other.key); return err })
	other.update(func(s *State) (err error) {
		if _, err = s.Hear(h.key, m); err == nil {
			m, err = s.Say(h.key)
		}
		return err
	})
	h.update(func(s *State) error { _, err := s.Hear(other.key, m); return err })
}

// invite has a guest join with a new invitation.
func (h *wishingHospital) invite(guest *wishingHospital) {
	h.t.Helper()
	var list []*Invitation
	h.update(func(s *State) (err error) { list, err = s.Invite([]string{guest.name}); return err })
	guest.update(func(s *State) error { return s.Join(list[0]) })
	guest.key = list[0].Public()
	guest.ask(h)
}

// sign confirms the offer of hospital a.
func (h *wishingHospital) sign() {
	h.t.Helper()
	h.update(func(s *State) error {
		offer, err := roster.Parse([]byte(s.Offers["a"]))
		require.NoError(h.t, err)
		require.NoError(h.t, s.Confirm(offer))
		_, err = s.Settle(false)
		return err
	})
}

// adopt puts a complete roster with so many members into force.
func (h *wishingHospital) adopt(members int) {
	h.t.Helper()
	h.update(func(s *State) error {
		r, err := s.Settle(false)
		if r == nil || len(r.Members) != members {
			return fmt.Errorf("%s has no complete roster of %d (%v)", h.name, members, err)
		}
		return s.Adopt(r)
	})

	id, err := identity.Load(h.home)
	require.NoError(h.t, err)
	h.key = id.Public()
}

func (h *wishingHospital) restore(want WishesReport, wantsOffer bool) {
	h.t.Helper()
	require.NoError(h.t, DropUnsigned(h.home))
	if got, err := ReadWishesReport(h.home); fmt.Sprint(got) != fmt.Sprint(want) {
		h.t.Errorf("the report is %+v (%v), want %+v", got, err, want)
	}

	h.update(func(s *State) error {
		if own, _ := s.Own(); fmt.Sprint(WishesOf(s)) != fmt.Sprint(want.Signed) || (own != nil) != wantsOffer {
			h.t.Errorf("the wishes are %+v, want %+v; an offer is left: %t", WishesOf(s), want.Signed, own != nil)
		}
		return nil
	})
}

// beginFounding returns a founder, and two hospitals that have joined it.
func beginFounding(t *testing.T) (founder *wishingHospital, guests []*wishingHospital) {
	founder = newWishingHospital(t, "a")
	founder.update(func(s *State) error {
		_, err := s.Found("heart", []string{"b", "c"})
		require.NoError(t, err)
		return s.Tolerate(0, 0)
	})

	guests = []*wishingHospital{newWishingHospital(t, "b"), newWishingHospital(t, "c")}
	for _, guest := range guests {
		founder.invite(guest)
	}
	return founder, guests
}

// finish has all sign and adopt the roster of an inviter.
func finish(inviter *wishingHospital, others []*wishingHospital, members int) {
	inviter.t.Helper()
	inviter.sign()
	for _, h := range others {
		h.ask(inviter)
		h.sign()
		h.ask(inviter)
	}
	for _, h := range others {
		h.ask(inviter)
		h.adopt(members)
	}
	inviter.adopt(members)
}

func TestAFoundingIsFinishedWithNewInvitations(t *testing.T) {
	founder, guests := beginFounding(t)
	founder.restore(WishesReport{Dropped: Wishes{Invitations: []string{"b", "c"}}}, false)

	for _, guest := range guests {
		founder.invite(guest)
	}
	finish(founder, guests, 3)
}

func TestAFoundingThatItsFounderHasSignedNeedsNoNewInvitations(t *testing.T) {
	founder, guests := beginFounding(t)
	founder.sign()
	founder.restore(WishesReport{Signed: Wishes{Invitations: []string{"b", "c"}}}, true)
	finish(founder, guests, 3)
}

// Two members leave as one joins, so the next roster needs the newcomer's signature.
func TestANewcomerOfAChangeThatHasReturnedCanBeInvitedAgain(t *testing.T) {
	a, members := beginFounding(t)
	finish(a, members, 3)
	d := newWishingHospital(t, "d")
	a.invite(d)
	for _, name := range []string{"b", "c"} {
		a.update(func(s *State) error { _, err := s.Remove(name); return err })
	}
	members[0].ask(a)
	members[0].sign()

	a.restore(WishesReport{Dropped: Wishes{Invitations: []string{"d"}, Removals: []string{"b", "c"}}}, false)
	members[0].ask(a)
	a.invite(d)
	a.sign()
	for _, h := range []*wishingHospital{members[1], d} {
		h.ask(a)
		h.sign()
		h.ask(a)
	}
	a.adopt(2)
}

// People have confirmed a removal during a study, so the backup has no signature yet.
func TestAConfirmedOfferIsSignedOnlyIfItIsStillMade(t *testing.T) {
	a, members := beginFounding(t)
	finish(a, members, 3)
	a.update(func(s *State) error { _, err := s.Remove("c"); return err })
	b := members[0]
	b.ask(a)
	b.update(func(s *State) error {
		offer, err := roster.Parse([]byte(s.Offers["a"]))
		require.NoError(t, err)
		return s.Confirm(offer)
	})
	signs := func() (hasSigned bool) {
		b.update(func(s *State) error {
			_, err := s.Settle(false)
			require.NoError(t, err)
			hasSigned, err = s.Consented()
			return err
		})
		return hasSigned
	}

	b.restore(WishesReport{}, false)
	if signs() {
		t.Fatal("b has signed a removal that may have been cancelled since the backup")
	}
	b.ask(a)
	if !signs() {
		t.Error("b has not signed the removal that a still offers")
	}
}

func TestADamagedStateFailsNoRestore(t *testing.T) {
	h := newWishingHospital(t, "a")
	require.NoError(t, os.WriteFile(filepath.Join(h.home, File), []byte("{"), 0o600))
	require.NoError(t, DropUnsigned(h.home))
}

package daemon

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/multiformats/go-multiaddr"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/base/socket"
	"consilium/internal/base/words"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/joining"
	"consilium/node/record"
)

// change is a change of members: one hospital leaves, or one joins.
type change struct {
	by, leaver, guest *hospital
	isOffered         bool // the next roster has been made
}

func (m *member) isMember() bool { return home.Has(m.dir, node.RosterFile) }

// changeMembers lets a hospital begin a change unless one is under way, and then takes it further at most hospitals.
func (s *schedule) changeMembers(by *hospital) {
	if s.change == nil {
		s.beginChange(by)
	}
	s.log(by, "advances the change of members", s.advanceChange(s.most()))

	// The proposer has second thoughts, while confirmations may be on their way. It then proposes the removal again.
	if c := s.change; c.leaver != nil && s.random.IntN(3) == 0 {
		s.log(c.by, "takes the removal back", home.CancelRemoval(c.by.dir, c.leaver.name))
	}
}

func (s *schedule) beginChange(by *hospital) {
	if n := len(s.remaining); n > 4 || n == 4 && s.random.IntN(2) == 0 {
		s.beginRemoval(by, pick(s.random, slices.DeleteFunc(slices.Clone(s.remaining), func(h *hospital) bool { return h == by })))
	} else {
		s.beginInvitation(by)
	}
}

func (s *schedule) beginRemoval(by, leaver *hospital) {
	s.log(by, "removes "+leaver.name, nil)
	s.change = &change{by: by, leaver: leaver}
	s.changed = append(s.changed, leaver.name)
	s.remaining = slices.DeleteFunc(s.remaining, func(h *hospital) bool { return h == leaver })
}

// removeByMistake proposes a removal, and takes it back when the others may have heard of it.
func (s *schedule) removeByMistake(by *hospital) {
	if s.change != nil || !s.hasLatestRoster(by) {
		return
	}

	takeBack, err := s.removeAnybody(by)
	s.log(by, "removes a member by mistake", err)
	if err == nil {
		s.pass(2 * time.Second)
		require.NoError(s.t, takeBack())
	}
}

// takeBackMistake invites a stranger, which may join, or proposes a removal. A backup may be made before the operator takes that back.
func (s *schedule) takeBackMistake(by *hospital) {
	if s.change != nil || !s.hasLatestRoster(by) {
		return
	}

	takeBack, err := pick(s.random, []func(*hospital) (func() error, error){s.inviteStranger, s.inviteStranger, s.removeAnybody})(by)
	s.log(by, "makes a mistake", err)
	if err != nil {
		return
	}
	s.pass(2 * time.Second)
	if s.random.IntN(4) > 0 {
		s.backUp(by)
	}

	s.log(by, "takes its mistake back", nil)
	require.NoError(s.t, takeBack())
	if s.random.IntN(2) == 0 {
		s.restore(by)
	}
}

func (s *schedule) removeAnybody(by *hospital) (takeBack func() error, err error) {
	name := pick(s.random, s.remaining).name
	_, err = home.Remove(by.dir, name)
	return func() error { return home.CancelRemoval(by.dir, name) }, err
}

func (s *schedule) inviteStranger(by *hospital) (takeBack func() error, err error) {
	if s.stranger == nil {
		s.stranger = s.newGuest()
	}
	list, err := home.Invite(by.dir, []string{s.stranger.name})
	if err != nil {
		return nil, err
	}

	if s.random.IntN(2) == 0 {
		require.NoError(s.t, home.Join(s.stranger.dir, list[0]))
		s.log(s.stranger, "joins", joining.Join(s.t.Context(), s.stranger.dir, joining.Options{NewHost: s.stranger.newLobbyHost}))
	}
	return func() error { _, err := home.Remove(by.dir, s.stranger.name); return err }, nil
}

func (s *schedule) newGuest() *hospital {
	dir := s.t.TempDir()
	s.t.Cleanup(socket.InMemory(dir))
	_, err := identity.Generate(dir)
	require.NoError(s.t, err)
	return s.admit(s.addMember(dir))
}

func (s *schedule) beginInvitation(by *hospital) { s.beginAdmission(by, s.newGuest()) }

func (s *schedule) beginAdmission(by, guest *hospital) {
	s.log(by, "invites "+guest.name, nil)
	s.change = &change{by: by, guest: guest}
	s.changed = append(s.changed, guest.name)
	s.remaining = append(s.remaining, guest)
}

// readmitMember lets a removed member return with its home, as the manual describes, unless another change is under way.
func (s *schedule) readmitMember(by *hospital) {
	former := slices.DeleteFunc(slices.Clone(s.hospitals), func(h *hospital) bool { return h == s.stranger || slices.Contains(s.remaining, h) })
	if s.change != nil || len(former) == 0 {
		return
	}

	guest := pick(s.random, former)
	require.NoError(s.t, os.Rename(filepath.Join(guest.dir, node.RosterFile), filepath.Join(guest.dir, "roster.old")))
	s.beginAdmission(by, guest)
	s.changeMembers(by)
}

// advanceChange does what the operators of some hospitals can do for the change, and returns an error if one of them has to try again.
// They repeat a command that a full disk has refused, or that a restore has undone.
func (s *schedule) advanceChange(hospitals []*hospital) (err error) {
	c := s.change
	if !slices.ContainsFunc(s.remaining, s.hasLatestRoster) {
		if err := s.offerRoster(c); err != nil {
			return err
		}
	}

	for _, h := range hospitals {
		err = errors.Join(err, h.confirmOffer(s.codes))
	}
	return err
}

// confirmOffer types the code of a roster that has reached the home, unless that has the hospital's signature already. So a home that is
// restored to a time before it signed has to follow by itself.
func (m *member) confirmOffer(codes []string) error {
	state, err := home.Membership(m.dir)
	require.NoError(m.t, err)

	for _, code := range codes {
		next, _, err := state.Find(code)
		require.NoError(m.t, err)
		if next == nil || state.Confirmed == next.Hash().String() {
			continue
		}

		signatures, _, err := state.Signed(next.Hash().String())
		require.NoError(m.t, err)
		if signatures == 0 {
			_, err = home.Confirm(m.t.Context(), m.dir, next)
		}
		return err
	}
	return nil
}

// offerRoster makes sure that the hospital which has begun a change offers its roster, and notes the code.
func (s *schedule) offerRoster(c *change) error {
	if c.by.epoch() != s.latestEpoch()-1 {
		return fmt.Errorf("%s has another roster than the one that is to change", c.by.name)
	}

	state, err := home.Membership(c.by.dir)
	require.NoError(s.t, err)
	switch {
	case c.leaver != nil && !slices.Contains(state.Removed, c.leaver.name):
		_, err = home.Remove(c.by.dir, c.leaver.name)
	case c.guest != nil && !slices.ContainsFunc(state.Invited, func(i *invitation.Invited) bool { return i.Name == c.guest.name }):
		err = s.invite(c.by, c.guest)
	}
	if err != nil && !c.isOffered { // otherwise a restored home may be confirming the roster that the others have from it
		return err
	}

	state, err = home.Membership(c.by.dir)
	require.NoError(s.t, err)
	next, err := state.Own()
	require.NoError(s.t, err)
	if next != nil {
		code, err := invitation.Code(next.Hash())
		require.NoError(s.t, err)
		s.codes = words.Add(s.codes, code)
		c.isOffered = true
	}
	return nil
}

func (s *schedule) latestEpoch() uint64 { return s.network.Roster.Epoch + uint64(len(s.changed)) }

func (s *schedule) hasLatestRoster(h *hospital) bool {
	return h.isMember() && h.epoch() == s.latestEpoch()
}

func (m *member) epoch() uint64 {
	r, err := home.Roster(m.dir)
	require.NoError(m.t, err)
	return r.Epoch
}

// invite makes an invitation, and starts the guest's node with it.
func (s *schedule) invite(by, guest *hospital) error {
	list, err := home.Invite(by.dir, []string{guest.name})
	if err != nil {
		return err
	}

	guest.stop()
	require.NoError(s.t, home.Join(guest.dir, list[0]))
	guest.start()
	return nil
}

// newLobbyHost returns a host that listens, which it needs to have an address on the simulated network.
func (m *member) newLobbyHost(key crypto.PrivKey, gater connmgr.ConnectionGater) (host.Host, error) {
	f := m.federation
	f.opening <- struct{}{}
	defer func() { <-f.opening }()

	h, err := f.network.Host(key, gater)
	if err != nil {
		return nil, err
	}
	f.lobbies++ // a guest may have two at a time, so each gets a port of its own
	address := strings.Replace(addressOf(m.name)[0], "/8000/", fmt.Sprintf("/%d/", 8000+f.lobbies), 1)
	return h, h.Network().Listen(multiaddr.StringCast(address))
}

// standing returns what `status` says about a change of members.
func (m *member) standing() string {
	state, err := home.Membership(m.dir)
	require.NoError(m.t, err)
	line, err := state.Stand()
	require.NoError(m.t, err)
	return line
}

// copyRosterIfIsolated follows the manual where only hospitals that joined after a backup have a newer roster. The restored node does not
// know their keys, and refuses them.
func (s *schedule) copyRosterIfIsolated(h *hospital) {
	if !h.wasRestored() || !h.isMember() {
		return
	}

	own, err := home.Roster(h.dir)
	require.NoError(s.t, err)
	ahead := slices.DeleteFunc(s.present(), func(other *hospital) bool { return other.epoch() <= own.Epoch })
	isKnown := func(other *hospital) bool { return slices.Contains(invitation.Names(own), other.name) }
	if !s.excuses.grant(isolatedRestore, len(ahead) > 0 && !slices.ContainsFunc(ahead, isKnown)) {
		return
	}

	text, err := os.ReadFile(filepath.Join(ahead[0].dir, node.RosterFile))
	require.NoError(s.t, err)
	h.stop()
	require.NoError(s.t, os.WriteFile(filepath.Join(h.dir, node.RosterFile), text, 0o600))
	h.disk.syncAll()
	s.log(h, "copies the roster of "+ahead[0].name, nil)
	h.start()
}

// completeChange returns an error until every remaining hospital has the latest roster.
func (s *schedule) completeChange() (err error) {
	if s.change != nil {
		err = s.advanceChange(slices.Clone(s.remaining))
	}

	for _, h := range s.remaining {
		if !s.hasLatestRoster(h) {
			s.copyRosterIfIsolated(h)
			err = errors.Join(err, h.confirmOffer(s.codes), fmt.Errorf("%s lacks the roster of epoch %d: %s", h.name, s.latestEpoch(), h.standing()))
		} else if line := h.standing(); line != "" { // as after a restore that has revived a wish
			err = errors.Join(err, fmt.Errorf("%s still reads: %s", h.name, line))
		}
	}
	if err != nil {
		return err
	}

	if s.change != nil && s.change.leaver != nil {
		s.change.leaver.stop()
	}
	s.change = nil
	return nil
}

// auditMembers returns an error if a home still wants a change, or if its record does not show each change since its first roster once.
func (s *schedule) auditMembers(h *hospital) error {
	state, err := home.Membership(h.dir)
	require.NoError(s.t, err)
	if w := invitation.WishesOf(state); !w.IsEmpty() {
		return fmt.Errorf("%s still has the wishes %+v", h.name, w)
	}

	events, err := record.Read(h.dir)
	require.NoError(s.t, err)
	first := slices.IndexFunc(events, func(e record.Event) bool { return e.Kind == record.Started })
	var want, got []string
	for r := state.Current; r.Before != nil && r.Hash().String() != events[first].Roster; r = r.Before {
		name := s.changed[r.Before.Epoch-s.network.Roster.Epoch]
		verb := " left"
		if slices.Contains(invitation.Names(r), name) {
			verb = " joined"
		}
		want = slices.Insert(want, 0, words.Name(name)+verb)
	}

	for _, e := range events {
		if e.Kind == record.Members {
			got = append(got, e.What)
		}
	}
	if !slices.Equal(got, want) {
		return fmt.Errorf("the record of %s has the changes %q, want %q", h.name, got, want)
	}
	return nil
}

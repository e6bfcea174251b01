package joining

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"time"

	"consilium/internal/base/clock"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/node/store"
	"consilium/node/streams"
)

const (
	maxAskInterval  = 5 * time.Second // between two requests to the inviter
	invitationGrace = 3 * time.Second // for the inviter's node to read a new invitation
)

// Wait runs a home that has no roster yet, until all hospitals have confirmed one, and then installs that roster. The founder
// listens for the invited hospitals, and they poll the founder. Wait returns nil if ctx ends first.
func Wait(ctx context.Context, home string, o Options) (err error) {
	j, err := newJoiner(home, o)
	if err != nil {
		return err
	}

	lock, err := store.LockHome(home)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Unlock()) }()
	defer j.listenForCommands(j.changed)()

	state, err := invitation.Read(home, j.settings.Name, j.settings.Addresses)
	if err != nil {
		return err
	}
	i, err := state.Invitee()
	switch {
	case err != nil:
		return err
	case i != nil:
		return j.askUntilMember(ctx, i)
	case state.Federation != "":
		return j.runLobby(ctx)
	}
	return fmt.Errorf("%s belongs to no federation: join one with `hospital-node join INVITATION --home %s`, or begin one with "+
		"`hospital-node found`", home, words.Shell(home))
}

// runLobby is the founder's side of Wait: it admits invited hospitals as guests until a roster is complete.
func (j *joiner) runLobby(ctx context.Context) error {
	id, err := identity.Load(j.home)
	if err != nil {
		return err
	}

	lobby, err := j.settings.NewLobby(id.Private(), j.NewHost)
	if err != nil {
		return err
	}
	defer lobby.Close()
	streams.Handle(lobby.Host, node.JoinProtocol, streams.Guests(), j.serve)
	if err := lobby.Listen(j.Listen); err != nil {
		return err
	}

	for {
		var r *roster.Roster
		err := j.update(func(s *invitation.State) (err error) {
			if err := lobby.Admit(s.Guests()); err != nil {
				return err
			}
			if r, err = j.settle(s); err != nil || r == nil {
				return err
			}
			return s.Adopt(r)
		})
		if err != nil || r != nil || !clock.Sleep(ctx, tick) || !j.changed.Wait(ctx, idleInterval) {
			return err
		}
	}
}

// settle returns the roster once all have confirmed it. Until then it returns nil and reports whose confirmation is missing.
func (j *joiner) settle(s *invitation.State) (*roster.Roster, error) {
	// No study runs in a home without a roster.
	r, err := s.Settle(false)
	if err != nil {
		return nil, err
	}

	if r != nil {
		j.printOnce(fmt.Sprintf("%s is complete: %s.", r.Federation, words.And(invitation.Names(r))))
		return r, nil
	}
	line, err := s.Stand()
	j.printOnce(line)
	return nil, err
}

// askUntilMember is the invitee's side of Wait: it polls the inviter with backoff until the roster is complete. It adopts the
// roster only after one more successful exchange, so that the inviter is sure to have this hospital's signature.
func (j *joiner) askUntilMember(ctx context.Context, i *invitation.Invitation) error {
	inviter, err := j.inviter(i, i.Secret)
	if err != nil {
		return err
	}
	defer inviter.Close()

	signed := false // the roster was complete at the previous iteration
	lastErr := ""   // the last reported reason why the inviter cannot be reached
	hospitals := 0  // the most that the inviter has named
	for pause := tick; ; pause = min(2*pause, maxAskInterval) {
		askErr := inviter.ask(ctx)
		if askErr != nil && j.askAsMember(ctx, i, askErr) {
			askErr = nil
		}
		if refused := (*invitation.RefusedError)(nil); errors.As(askErr, &refused) {
			return &node.NotAdmittedError{Why: askErr.Error()}
		}
		if askErr == nil {
			lastErr = ""
		} else if ctx.Err() == nil && askErr.Error() != lastErr {
			lastErr = askErr.Error()
			j.Tell(lastErr)
		}

		member := false
		before := j.lastLine
		err := j.update(func(s *invitation.State) error {
			_, confirming, _ := s.Signed(s.Confirmed) // settle reports a damaged offer
			hospitals = max(hospitals, len(s.Waiting), confirming)
			r, err := j.settle(s)
			if member = signed && r != nil && askErr == nil; member {
				// The moves come first, since a home with a roster never asks its inviter again.
				if err := roster.WriteValidMoves(j.home, r, j.inviterMoves); err != nil {
					return err
				}
				return s.Adopt(r)
			}
			signed = r != nil
			return err
		})
		if err != nil || member {
			return err
		}

		// Progress, which shows as a new line for the operator, resets the backoff.
		switch {
		case signed:
			pause = tick
		case j.lastLine != before:
			pause = minAskInterval(hospitals)
		}
		if !j.changed.Wait(ctx, pause) {
			return nil
		}
	}
}

// askAsMember repeats a request under the home's own key if its invitation has been forgotten or is refused, and reports whether the
// inviter has answered. It does once a roster with this hospital is in force. A restore, or an invitation that was withdrawn too late,
// would otherwise keep the new member from ever fetching that roster.
func (j *joiner) askAsMember(ctx context.Context, i *invitation.Invitation, failure error) bool {
	if _, isRefused := errors.AsType[*invitation.RefusedError](failure); !isRefused && !errors.Is(failure, node.ErrNotInvited) {
		return false
	}
	id, err := identity.Load(j.home)
	if err != nil {
		return false
	}

	inviter, err := j.inviter(i, id.Private())
	if err != nil {
		return false
	}
	defer inviter.Close()
	return inviter.ask(ctx) == nil
}

// minAskInterval keeps the inviter's load at about twenty requests a second while hospitals join or confirm one after the other.
func minAskInterval(hospitals int) time.Duration {
	return min(tick*time.Duration(1+hospitals/10), maxAskInterval)
}

// Join presents the home's invitation to the inviter, without waiting for a roster. An error is an *invitation.RefusedError, or
// explains why the inviter cannot be reached.
func Join(ctx context.Context, home string, o Options) error {
	j, err := newJoiner(home, o)
	if err != nil {
		return err
	}

	state, err := invitation.Read(home, j.settings.Name, j.settings.Addresses)
	if err != nil {
		return err
	}
	i, err := state.Invitee()
	if err != nil {
		return err
	}

	inviter, err := j.inviter(i, i.Secret)
	if err != nil {
		return err
	}
	defer inviter.Close()

	err = inviter.ask(ctx)
	for end := time.Now().Add(invitationGrace); errors.Is(err, node.ErrNotInvited) && time.Now().Before(end) && clock.Sleep(ctx, tick); {
		err = inviter.ask(ctx)
	}

	// A closed connection is no definite refusal, since a node that restarts closes it too. But the inviter forgets a void
	// invitation when it expires, and one that has expired unused is of no use in any case.
	if errors.Is(err, node.ErrNotInvited) && time.Now().After(i.Until) {
		return &invitation.RefusedError{Why: invitation.Expired, Since: i.Until, By: i.By, Name: i.Name}
	}
	return err
}

// inviter is a connection to the inviting hospital. A guest authenticates it by the invitation's secret key, and a member by the
// home's identity.
type inviter struct {
	*node.Lobby
	joiner     *joiner
	invitation *invitation.Invitation
}

func (j *joiner) inviter(i *invitation.Invitation, key ed25519.PrivateKey) (*inviter, error) {
	lobby, err := j.settings.NewLobby(key, j.NewHost)
	if err != nil {
		return nil, err
	}
	return &inviter{lobby, j, i}, lobby.Admit([]ed25519.PublicKey{i.ByKey})
}

// ask sends the inviter this home's card and signatures, and merges the reply into the invitation state.
func (v *inviter) ask(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()

	var m *invitation.Message
	if err := v.joiner.update(func(s *invitation.State) (err error) {
		if _, err := s.Settle(false); err != nil { // signs what an operator has just confirmed
			return err
		}
		m, err = s.Say(v.invitation.ByKey)
		return err
	}); err != nil {
		return err
	}

	stream, err := v.Call(ctx, v.invitation.ByKey, v.invitation.Address)
	if err != nil {
		return &UnreachedError{v.invitation.By, err}
	}
	defer stream.Reset()
	if _, err := v.joiner.request(stream, m); err != nil {
		return &UnreachedError{v.invitation.By, err}
	}
	v.joiner.readMoves(stream)

	return v.joiner.update(func(s *invitation.State) error { return s.NotIn(v.invitation) })
}

// UnreachedError reports why the inviting hospital did not answer.
type UnreachedError struct {
	By    string
	Cause error
}

func (e *UnreachedError) Error() string {
	return fmt.Sprintf("%s cannot be reached: %v", e.By, e.Cause)
}

func (e *UnreachedError) Unwrap() error { return e.Cause }

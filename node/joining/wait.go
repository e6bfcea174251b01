package joining

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"time"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/node/store"
)

const (
	longestWait = 5 * time.Second // between two questions to the inviting hospital
	justInvited = 3 * time.Second // its node may not know of the invitation yet
)

// Wait runs a home without a roster until all hospitals have confirmed one, and puts that into the home. A founder lets the
// others join, and the others ask the founder. Wait returns nil if the context ends before.
func Wait(ctx context.Context, home string, o Options) (err error) {
	d, err := newDesk(home, o)
	if err != nil {
		return err
	}
	lock, err := store.LockHome(home)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Unlock()) }()
	state, err := invitation.Read(home, d.settings.Name, d.settings.Addresses)
	if err != nil {
		return err
	}
	i, err := state.Invitee()
	switch {
	case err != nil:
		return err
	case i != nil:
		return d.askUntilMember(ctx, i)
	case state.Federation != "":
		return d.receive(ctx)
	}
	return fmt.Errorf("%s belongs to no federation: join one with `hospital-node join INVITATION --home %s`, or begin one with "+
		"`hospital-node found`", home, words.Shell(home))
}

// receive lets invited hospitals join.
func (d *desk) receive(ctx context.Context) error {
	id, err := identity.Load(d.home)
	if err != nil {
		return err
	}
	lobby, err := node.NewLobby(id.Private())
	if err != nil {
		return err
	}
	defer lobby.Close()
	lobby.Host.SetStreamHandler(node.JoinProtocol, d.serve)
	if err := lobby.Listen(d.Listen); err != nil {
		return err
	}
	for {
		var r *roster.Roster
		err := d.update(func(s *invitation.State) (err error) {
			if err := lobby.Admit(s.Guests()); err != nil {
				return err
			}
			if r, err = d.settle(s); err != nil || r == nil {
				return err
			}
			return s.Adopt(r)
		})
		if err != nil || r != nil || !wait(ctx, tick) {
			return err
		}
	}
}

// settle returns the roster that all have confirmed, or tells people which hospitals it waits for.
func (d *desk) settle(s *invitation.State) (*roster.Roster, error) {
	r, err := s.Settle(false)
	if err != nil {
		return nil, err
	}
	if r != nil {
		d.tell(fmt.Sprintf("%s is complete: %s.", r.Federation, words.And(invitation.Names(r))))
		return r, nil
	}
	line, err := s.Stand()
	d.tell(line)
	return nil, err
}

// askUntilMember joins with an invitation, and stays until the roster is in force.
func (d *desk) askUntilMember(ctx context.Context, i *invitation.Invitation) error {
	inviter, err := d.inviter(i)
	if err != nil {
		return err
	}
	defer inviter.Close()
	signed := false // by all, as far as this home knows: the inviter has to learn that first
	trouble := ""   // why the inviter cannot be reached, as people read it last
	for pause := tick; ; pause = min(2*pause, longestWait) {
		unheard := inviter.ask(ctx)
		if refused := (*invitation.RefusedError)(nil); errors.As(unheard, &refused) {
			return &node.NotAdmittedError{Why: unheard.Error()}
		}
		if unheard == nil {
			trouble = ""
		} else if ctx.Err() == nil && unheard.Error() != trouble {
			trouble = unheard.Error()
			d.Tell(trouble)
		}
		member, before := false, d.told
		err := d.update(func(s *invitation.State) error {
			r, err := d.settle(s)
			if member = signed && r != nil && unheard == nil; member {
				return s.Adopt(r)
			}
			signed = r != nil
			return err
		})
		if err != nil || member {
			return err
		}
		if signed || d.told != before {
			pause = tick
		}
		if !wait(ctx, pause) {
			return nil
		}
	}
}

// Join uses the home's own invitation, once. An error is an *invitation.RefusedError, or says why the inviting hospital cannot be
// reached.
func Join(ctx context.Context, home string) error {
	d, err := newDesk(home, Options{})
	if err != nil {
		return err
	}
	state, err := invitation.Read(home, d.settings.Name, d.settings.Addresses)
	if err != nil {
		return err
	}
	i, err := state.Invitee()
	if err != nil {
		return err
	}
	inviter, err := d.inviter(i)
	if err != nil {
		return err
	}
	defer inviter.Close()
	for end := time.Now().Add(justInvited); ; {
		err = inviter.ask(ctx)
		if !errors.Is(err, node.ErrNotInvited) || time.Now().After(end) || !wait(ctx, tick) {
			return err
		}
	}
}

// inviter is the hospital that has invited this home, reached with the invitation's key.
type inviter struct {
	*node.Lobby
	desk       *desk
	invitation *invitation.Invitation
}

func (d *desk) inviter(i *invitation.Invitation) (*inviter, error) {
	lobby, err := d.settings.NewLobby(i.Secret)
	if err != nil {
		return nil, err
	}
	return &inviter{lobby, d, i}, lobby.Admit([]ed25519.PublicKey{i.ByKey})
}

// ask sends the inviter this home's card and what people here have signed. It takes in the answer.
func (v *inviter) ask(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, talkTimeout)
	defer cancel()
	var m *invitation.Message
	if err := v.desk.update(func(s *invitation.State) (err error) { m, err = s.Say(v.invitation.ByKey); return err }); err != nil {
		return err
	}
	stream, err := v.Call(ctx, v.invitation.ByKey, v.invitation.Address)
	if err != nil {
		return &UnreachedError{v.invitation.By, err}
	}
	if err := v.desk.call(stream, m); err != nil {
		return &UnreachedError{v.invitation.By, err}
	}
	return v.desk.update(func(s *invitation.State) error { return s.NotIn(v.invitation) })
}

// UnreachedError says why the inviting hospital did not answer.
type UnreachedError struct {
	By    string
	Cause error
}

func (e *UnreachedError) Error() string {
	return fmt.Sprintf("%s cannot be reached: %v", e.By, e.Cause)
}

func (e *UnreachedError) Unwrap() error { return e.Cause }

package daemon

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/node"
	"consilium/node/health"
	"consilium/node/invitation"
	"consilium/node/joining"
	"consilium/node/roster"
)

// awaitRoster returns the roster to run under. A home that has founded or joined a federation waits here until all members have
// confirmed it. The roster is nil if the node was stopped meanwhile.
func (d *daemon) awaitRoster(ctx context.Context) (*roster.Roster, error) {
	if d.Roster == "" && !home.Has(d.Home, node.RosterFile) && invitation.Begun(d.Home) {
		if err := retryWhileInUse(ctx, func() error { return joining.Wait(ctx, d.Home, d.joining()) }); err != nil || ctx.Err() != nil {
			return nil, err
		}
	}
	if d.Roster == "" {
		if err := retryWhileInUse(ctx, func() error { return home.AdoptSuccessor(d.Home, d.Progressf) }); err != nil {
			return nil, err
		}
	}

	r, err := roster.Read(cmp.Or(d.Roster, filepath.Join(d.Home, node.RosterFile)))
	if err != nil {
		return nil, &home.InputError{Err: err}
	}
	return r, nil
}

func (d *daemon) joining() joining.Options {
	return joining.Options{
		Listen: d.Settings.Listen,
		Logger: d.Logger,
		Tell:   func(line string) { d.Progressf("%s", line) },

		NewHost: d.lobbyHost,
	}
}

// rosterEndedError ends all work under a roster. why is nil if the home has the next roster, and an error otherwise.
type rosterEndedError struct{ why error }

func (e *rosterEndedError) Error() string { return "the roster is over" }

// serveMembership lets hospitals join, and members agree on the next roster, while studies run.
func (d *daemon) serveMembership(ctx context.Context, h *node.Hospital, end context.CancelCauseFunc) error {
	members, err := joining.Open(h, d.joining())
	if err != nil {
		return err
	}
	h.Go(func() {
		if changed, err := members.Run(ctx); changed || err != nil {
			end(&rosterEndedError{err})
		}
	})
	return nil
}

// watchHome ends the studies if the home is lost, or a copy of it runs.
func watchHome(ctx context.Context, h *node.Hospital, end context.CancelCauseFunc) {
	err := h.AwaitLoss(ctx)
	if errors.Is(err, health.ErrCopy) { // systemd does not restart a node after such an error, so that a person chooses the copy
		err = &home.InputError{Err: err}
	}
	if err != nil {
		end(&rosterEndedError{err})
	}
}

package nodecmd

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/home"
	"consilium/cmd/hospital-node/internal/membercmd"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/joining"
	"consilium/node/roster"
)

// settlingTime is how long after a confirmation doctor waits for the new roster, and after that for the connections under it.
const settlingTime = 10 * time.Second

// settlingLeft returns what remains of settlingTime since a file of a home was written.
func settlingLeft(dir, file string) time.Duration {
	info, err := os.Stat(filepath.Join(dir, file))
	if err != nil {
		return 0
	}
	return settlingTime - max(0, time.Since(info.ModTime()))
}

// awaitConfirmedRoster lets a running node put in force a roster that has just been confirmed here.
func awaitConfirmedRoster(ctx context.Context, dir string) {
	membercmd.AwaitNode(ctx, dir, settlingLeft(dir, invitation.File), func() bool {
		s, err := home.Membership(dir)
		return err != nil || s.Confirmed == ""
	})
}

// awaitConnections lets a running node connect under a new roster. Its first dials fail at the members that do not have it yet.
func awaitConnections(ctx context.Context, dir string, members *roster.Roster) {
	membercmd.AwaitNode(ctx, dir, settlingLeft(dir, node.RosterFile), func() bool {
		s, err := node.ReadStatus(dir)
		return err == nil && s.Epoch == members.Epoch && len(s.Connected) == len(members.Members)-1
	})
}

// examineJoining checks a home whose federation is still being founded: the machine, the ports, and the hospital that has invited
// it. If all that is well, the error says what the home waits for.
func examineJoining(ctx context.Context, f *doctorFlags, settings node.Settings) (*doctorReport, error) {
	state, err := home.Membership(f.home)
	if err != nil {
		return nil, err
	}
	// stand is a sentence that says what the founding waits for. invited is this home's invitation, and nil at the founder.
	stand, err := state.Stand()
	if err != nil {
		return nil, cli.BadInput(err)
	}
	invited, err := state.Invitee()
	if err != nil {
		return nil, cli.BadInput(err)
	}

	r := &doctorReport{Name: settings.Name, Federation: cmp.Or(state.Federation, "a new federation"), Hospitals: []doctorHospital{},
		Notes: []string{}}
	if r.Settings, err = settingsOf(f, settings); err != nil {
		return nil, err
	}
	if r.Running, err = node.IsRunning(f.home); err != nil {
		return nil, err
	}
	stand = cmp.Or(stand, "No roster is in force yet: let the node run until all hospitals have joined.")
	r.examineMachine(f.home, []string{stand})

	if !r.Running {
		if err := tryListening(f.home, settings.Listen); err != nil {
			r.Problems = append(r.Problems, err.Error())
		}
	}

	if invited != nil {
		err := joining.Join(ctx, f.home, joining.Options{}) // repeats what `join` has sent
		// A refusal is an answer, too, and so shows that the inviter can be reached.
		inviter := doctorHospital{Name: invited.By, Connected: err == nil || cli.As[*invitation.RefusedError](err)}
		if err != nil {
			inviter.Why = err.Error()
			r.Problems = append(r.Problems, err.Error())
		}
		r.Hospitals = append(r.Hospitals, inviter)
		if !inviter.Connected {
			return r, &cli.UnreachableError{Names: []string{invited.By}}
		}
	}
	return r, cli.BadInput(errors.New(stand))
}

// examineRemoved completes the report on a hospital that was removed. It dials nobody, since the members admit it no longer.
func (r *doctorReport) examineRemoved(dir, notice string) (err error) {
	if r.Running, err = node.IsRunning(dir); err != nil {
		return err
	}
	r.examineMachine(dir, []string{notice})
	return &node.NotAdmittedError{Why: "this hospital was removed from " + r.Federation}
}

// tryListening checks that a node could listen on the home's addresses, by opening them for a moment.
func tryListening(dir string, listen []string) error {
	id, err := identity.Load(dir)
	if err != nil {
		return err
	}
	lobby, err := node.Settings{}.NewLobby(id.Private(), nil)
	if err != nil {
		return err
	}
	defer lobby.Close()

	return lobby.Listen(listen)
}

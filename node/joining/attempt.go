package joining

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"consilium/internal/base/durable"
	"consilium/node"
	"consilium/node/ceremony"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/mpc"
	"consilium/node/roster"
	"consilium/paillier"
	"consilium/protocol/keygen"
)

// attempt is one run of the key ceremony. It occupies the hospital as a study does, because a hospital that has endorsed the key
// can neither start nor resume a study under the old roster. At a member that will not hold the key it does nothing else.
type attempt struct {
	terms  invitation.Terms
	mesh   *mpc.Mesh // nil at a member that will not hold the key
	cancel context.CancelFunc
	done   chan struct{}
	report *mpc.KeyReport // valid once done is closed
	err    error          // likewise

	mu              sync.Mutex
	progress        keygen.Progress
	since           time.Time // of the current stage
	reported        time.Time // of the latest progress
	stageStartCount int       // candidates when the stage began
}

// startAttempt claims the hospital and runs the ceremony in a goroutine. It returns nil if a study has claimed the hospital first.
func (k *keyMaker) startAttempt(ctx context.Context, terms invitation.Terms) *attempt {
	// The ceremony claims the hospital as a study would, and adds nothing to the status.
	if k.hospital.Study(func(*node.Status) {}) != nil {
		return nil
	}

	ctx, cancel := context.WithCancel(ctx)
	a := &attempt{terms: terms, mesh: mpc.ForKeyHolders(k.hospital), cancel: cancel, done: make(chan struct{})}
	if a.mesh == nil {
		k.awaitsHolders.Store(true)
		context.AfterFunc(ctx, func() { close(a.done) })
		return a
	}

	go func() {
		defer close(a.done)
		defer a.mesh.Close() // delivers this hospital's last messages

		a.err = k.runCeremony(ctx, a)
		if errors.Is(a.err, context.Canceled) || errors.Is(a.err, mpc.ErrMeshClosed) {
			a.err = nil
		}
	}()
	return a
}

// runCeremony generates the key, and hands the signed roster to the code that adopts any successor.
func (k *keyMaker) runCeremony(ctx context.Context, a *attempt) error {
	id, err := identity.Load(k.home)
	if err != nil {
		return err
	}
	c, err := ceremony.Open(k.home, id, k.hospital.Roster, a.terms.Bits, a.terms.Insecure)
	if err != nil {
		return err
	}

	var next *roster.Roster
	next, a.report, err = a.mesh.MakeKey(ctx, c, a.setProgress, func(err error) { k.Logger.Info("resume the key ceremony", "after", err) })
	if err != nil {
		return err
	}

	text, err := next.Encode()
	if err != nil {
		return err
	}
	if err := durable.WriteFile(filepath.Join(k.home, fmt.Sprintf("roster-%d.toml", next.Epoch)), text, 0o644); err != nil {
		return err
	}

	// made tells the other members that the ceremony has succeeded here, and complete keeps another attempt from starting.
	k.made.Store(true)
	k.complete.Store(true)

	// The roster is passed to Hear as if this hospital had sent it to itself, which makes it an offer that Members.poll adopts.
	defer k.changed.Raise()
	return k.update(func(s *invitation.State) error {
		_, err := s.Hear(id.Public(), &invitation.Message{Rosters: []string{string(text)}})
		return err
	})
}

// stopAttempt ends the attempt, if there is one, and returns the error with which the ceremony has failed. It records the cost
// before it frees the hospital, which may then adopt the new roster at once.
func (k *keyMaker) stopAttempt() error {
	a := k.attempt
	if a == nil {
		return nil
	}
	a.cancel()
	<-a.done
	k.attempt = nil
	k.awaitsHolders.Store(false)
	defer k.hospital.EndStudy()

	r := a.report
	cost := &k.progress.Cost
	if r != nil {
		cost.Candidates = a.progress.Products
		cost.Tested = a.progress.Tested
		cost.Attempts += r.Attempts
		cost.Rounds += r.Cost.Rounds
		cost.BytesSent += r.Cost.BytesSent
		cost.BytesReceived += r.Cost.BytesReceived
		cost.Seconds += r.Cost.Elapsed.Seconds()
		cost.Computing += r.Cost.Computing.Seconds()
		if err := k.progress.Write(k.home); err != nil {
			k.Logger.Warn("record the cost of the key ceremony", "error", err)
		}
	}
	return a.err
}

func (a *attempt) setProgress(p keygen.Progress) {
	a.mu.Lock()
	defer a.mu.Unlock()

	if p.Stage != a.progress.Stage {
		a.since = time.Now()
		a.stageStartCount = p.Products
	}
	a.progress = p
	a.reported = time.Now()
}

func (a *attempt) ended() bool {
	select {
	case <-a.done:
		return true
	default:
		return false
	}
}

// finishing reports whether the attempt has just reached its last messages. The first member to finish stops being ready, and that
// must not interrupt the others.
func (a *attempt) finishing() bool {
	a.mu.Lock()
	defer a.mu.Unlock()

	last := a.progress.Stage == keygen.StageEndorse || a.progress.Stage == keygen.StageDone
	return last && time.Since(a.since) < finishGrace && !a.ended()
}

// describe returns a line of progress for the operator, and the state of the search for a modulus while that runs.
func (a *attempt) describe() (line string, search *invitation.KeySearch) {
	a.mu.Lock()
	defer a.mu.Unlock()

	if a.mesh == nil {
		return fmt.Sprintf("The first %d members are making %s for all. Their nodes show the progress.", paillier.MaxHolders, a.terms), nil
	}

	stage := "meeting the other hospitals"
	switch p := a.progress; p.Stage {
	case keygen.StageSearch:
		stage = fmt.Sprintf("finding a modulus takes %.0f candidates on average", p.ExpectedProducts)
		if tried := p.Products - a.stageStartCount; tried > 0 {
			search = invitation.NewKeySearch(p.Products, tried, a.reported.Sub(a.since), p.ExpectedProducts)
			stage = fmt.Sprintf("%s (%d candidates so far)", search, p.Products)
		}
	case keygen.StageShare:
		stage = "a modulus is found; sharing the key"
	case keygen.StageTrial:
		stage = "testing every share with a decryption"
	case keygen.StageEndorse, keygen.StageDone:
		stage = "signing the roster with the key"
	}
	return fmt.Sprintf("Making %s: %s.", a.terms, stage), search
}

// waiting returns the members whose messages are overdue.
func (a *attempt) waiting() map[string]time.Time {
	all := map[string]time.Time{}
	if a.mesh == nil {
		return all
	}
	for _, w := range a.mesh.Waiting() {
		if time.Since(w.Since) >= pollInterval {
			all[w.Hospital] = w.Since
		}
	}
	return all
}

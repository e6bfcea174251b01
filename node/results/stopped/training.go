package stopped

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"maps"
	"sync"

	"consilium/node"
	"consilium/node/results/training"
	"consilium/node/store"
	"consilium/protocol"
)

// Config connects a Training to its hospital. Hospitals are numbered as in the roster of Source.
type Config struct {
	Source     training.Source
	ID         protocol.Hash // of the proposal
	Why        string        // the reason for the stop
	HasResults bool          // the home has a folder with results of the study
	Sign       func(domain string, message []byte) []byte

	// Exchange reaches ServeClaim at another hospital, and Fetch reaches ServeState.
	Exchange, Fetch Caller
	// Keep is called before a fetched state replaces this hospital's own, and may be called again after a failure.
	Keep func(ctx context.Context, from protocol.Party, trained int) error
	// Write replaces the results: all of them, or only the reports.
	Write func(at training.Snapshot, models bool) error
}

// Caller sends a request to a hospital, and lets consume read the response.
type Caller func(ctx context.Context, to protocol.Party, request []byte, consume func(io.Reader) error) error

// View is what the notices and the network say about the hospitals at some moment.
type View struct {
	Others    protocol.Set // the other hospitals that have taken part
	Readers   protocol.Set // those that may read the study, with this one if it may
	Reachable protocol.Set // those of Others that can be asked now
}

// Training is a stopped training at one hospital. It is safe for concurrent use, but only one Sync may run at a time. No other method
// writes to the disk.
type Training struct {
	Config
	dir string // of the study

	mu      sync.Mutex
	ledger  ledger
	unsaved bool
	told    protocol.Set // have been sent this hospital's present claim
	tried   protocol.Set // had no state that the present claims confirm
}

// Open returns a training whose log of sums has been folded into its state.
func Open(cfg Config) *Training {
	t := &Training{Config: cfg, dir: node.StudyDir(cfg.Source.Home, cfg.Source.Study.Hash())}

	var found bool
	if t.ledger, found = readLedger(t.dir); !found {
		t.ledger = ledger{Why: cfg.Why, Pinned: cfg.HasResults}
	}
	if t.ledger.Why == "" { // release 0.8.0 has pinned a restored home, which had no results
		t.ledger.Pinned = false
	}
	if t.ledger.Claims == nil {
		t.ledger.Claims = map[protocol.Party]claim{}
	}
	return t
}

// Reconnected makes an exchange with a hospital due, since either side may have missed the other's claim.
func (t *Training) Reconnected(party protocol.Party) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.told = t.told.Minus(protocol.NewSet(party))
}

// IsDue reports whether Sync has anything to do.
func (t *Training) IsDue(v View) bool {
	t.mu.Lock()
	defer t.mu.Unlock()

	l := t.ledger
	if l.Own == nil || l.Outdated || t.unsaved || l.isFinal(v.Others) != l.Final {
		return true
	}
	return !v.Reachable.Within(t.told) || len(t.sources(v)) > 0 || l.dueCaution(v, t.Source) != l.Caution
}

// IsSettled reports whether the results reflect the claims of all hospitals that can be asked.
func (t *Training) IsSettled(v View) bool {
	return v.Reachable.Within(t.current().heard()) && !t.IsDue(v)
}

// IsFinal reports whether every other hospital has confirmed this one's model, which is then never replaced.
func (t *Training) IsFinal(v View) bool { return t.current().isFinal(v.Others) }

// LastState returns this hospital's state if at most one further sum can have been revealed anywhere: no other hospital that took part has
// come further, and too few are unheard to have gone on by themselves. It returns nil otherwise, and before the first sum.
func (t *Training) LastState(v View) ([]byte, error) {
	l := t.current()
	if l.Own == nil {
		return nil, nil
	}
	confirmers, thresholds := l.confirmers(), t.Source.Roster.Thresholds()
	if !v.Others.Within(confirmers) || thresholds.Parties-confirmers.Len()+thresholds.Liars >= thresholds.Quorum() {
		return nil, nil
	}
	at, err := t.Source.Checkpoint(t.dir)
	return at.State, err
}

// Lacking returns the hospitals that may fetch the model of a round of training, and have not claimed to have it.
func (t *Training) Lacking(v View, trained int) protocol.Set {
	return v.Others.And(v.Readers).Minus(t.current().claimants(func(c claim) bool { return c.Trained >= trained }))
}

// current returns a copy of the ledger.
func (t *Training) current() ledger {
	t.mu.Lock()
	defer t.mu.Unlock()

	l := t.ledger
	l.Claims = maps.Clone(l.Claims)
	return l
}

func (t *Training) update(change func(*ledger)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change(&t.ledger)
	t.unsaved = true
}

func (t *Training) save() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.unsaved {
		return nil
	}

	err := t.ledger.save(t.dir)
	t.unsaved = err != nil
	return err
}

// Sync exchanges claims, fetches a later state if there is one, and brings the results up to date. A hospital that fails to answer does
// not keep it from using the answers of the others.
func (t *Training) Sync(ctx context.Context, v View) error {
	if err := t.readOwn(); err != nil {
		return err
	}

	failures := errors.Join(t.exchangeClaims(ctx, v), t.fetchLatest(ctx, v))
	if err := t.readOwn(); err != nil {
		return err
	}
	t.noteFinal(v)
	return errors.Join(failures, t.writeResults(v), t.save())
}

// noteFinal marks the model as final if it has become so.
func (t *Training) noteFinal(v View) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.ledger.Final && t.ledger.isFinal(v.Others) {
		t.ledger.Final = true
		t.unsaved = true
	}
}

// readOwn describes the state in the study's folder, unless the ledger already does. A hospital that has finished no round is at round 0.
func (t *Training) readOwn() error {
	if t.current().Own != nil {
		return nil
	}

	own, err := t.describe(t.dir)
	if err == nil {
		t.update(func(l *ledger) {
			l.Own = own
			t.told = protocol.Set{}
		})
	}
	return err
}

// describe reads the state in a folder, and fails unless results can be made from it.
func (t *Training) describe(dir string) (*ownState, error) {
	own := &ownState{}
	_, encoded, found, err := store.ReadState(dir)
	if !found {
		return own, err
	}
	own.Digest = sha256.Sum256(encoded)

	at, err := t.Source.Checkpoint(dir)
	if err != nil {
		return nil, err
	}
	own.Round = at.Round
	own.Absent = at.Absent

	reports, err := t.Source.Reports(at)
	for _, r := range reports {
		own.Trained = max(own.Trained, r.Round())
	}
	return own, err
}

// writeResults rewrites the results if their model or their caution is out of date.
func (t *Training) writeResults(v View) error {
	l := t.current()
	caution := l.dueCaution(v, t.Source)
	if caution == l.Caution && !l.Outdated {
		return nil
	}

	at, found, err := t.Source.Stopped(t.Why)
	if found {
		at.Caution = caution
		err = t.Write(at, l.Outdated)
	}
	if err == nil {
		t.update(func(l *ledger) {
			l.Caution = caution
			l.Outdated = false
		})
	}
	return err
}

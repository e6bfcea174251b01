package stopped

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"consilium/internal/base/durable"
	"consilium/internal/base/panics"
	"consilium/node/store"
	"consilium/protocol"
)

// Requests of both protocols begin with the study's ID. An empty response means that the hospital has nothing to offer.
const (
	ClaimProtocol = "/consilium/stopped/1"       // a claim in each direction
	StateProtocol = "/consilium/stopped-state/1" // the response is the encoded state
)

const (
	maxState      = 1 << 30
	fetchedFolder = "fetched" // in the study's folder, for a state that is being checked
)

// claimFor returns this hospital's encoded claim as another one may see it, or nil if it has none yet.
func (t *Training) claimFor(party protocol.Party, v View) []byte {
	own := t.current().Own
	if own == nil {
		return nil
	}

	// Ed25519 is deterministic, so a restart derives the same salt. This signature never leaves the hospital.
	salt := sha256.Sum256(t.Sign(saltDomain, t.ID[:]))
	c := claim{position: own.position, Hash: saltedHash(salt, own.Digest)}
	c.Signature = t.Sign(claimDomain, c.signed(t.ID))
	if v.Readers.Has(party) {
		c.Salt = salt
	}

	text, _ := json.Marshal(c) // it has only numbers and bytes
	return text
}

// receiveClaim reads and keeps a hospital's claim. Streams may overtake each other, so only a later round replaces an earlier claim.
func (t *Training) receiveClaim(from protocol.Party, r io.Reader, v View) error {
	c, err := readClaim(r)
	if c == nil || err != nil {
		return err
	}
	if !c.isSignedBy(t.Source.Roster.Members[from-1].PublicKey(), t.ID) {
		return errors.New("its statement of the last round has an invalid signature")
	}
	t.noteFinal(v) // Sync may not have seen the claims that this one is about to change, as after an upgrade from release 0.8.0

	t.mu.Lock()
	defer t.mu.Unlock()
	t.tried = t.tried.Minus(protocol.NewSet(from)) // it may have been asked during a restart, before it could serve its state
	if old, known := t.ledger.Claims[from]; !known || c.Round > old.Round {
		t.ledger.Claims[from] = *c
		t.unsaved = true
		t.tried = protocol.Set{}
	}
	return nil
}

// ServeClaim answers the claim of another hospital that has taken part.
func (t *Training) ServeClaim(stream io.ReadWriter, from protocol.Party, v View) error {
	if !v.Others.Has(from) {
		return errors.New("it has not taken part in the study")
	}
	if err := t.receiveClaim(from, stream, v); err != nil {
		return err
	}

	_, err := stream.Write(t.claimFor(from, v))
	return err
}

// exchangeClaims sends this hospital's claim to those that lack it. One that has no claim to answer with is not asked again while it stays
// connected, because it begins an exchange itself as soon as it has one.
func (t *Training) exchangeClaims(ctx context.Context, v View) error {
	t.mu.Lock()
	due := v.Reachable.Minus(t.told).Parties()
	t.told = t.told.Or(v.Reachable)
	t.mu.Unlock()

	errs := make([]error, len(due))
	var all sync.WaitGroup
	for i, party := range due {
		all.Go(func() {
			err := t.Exchange(ctx, party, t.claimFor(party, v), func(r io.Reader) error { return t.receiveClaim(party, r, v) })
			if err != nil {
				errs[i] = fmt.Errorf("ask %s for its last round: %w", t.Source.Roster.Name(party), err)
				t.Reconnected(party)
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// ServeState sends this hospital's state, unless either side has withdrawn from the study.
func (t *Training) ServeState(stream io.ReadWriter, to protocol.Party, v View) error {
	if !v.Others.Has(to) || !v.Readers.Has(to) || !v.Readers.Has(t.Source.Self) {
		return nil
	}

	_, encoded, found, err := store.ReadState(t.dir)
	if found {
		_, err = stream.Write(encoded)
	}
	return err
}

// sources returns the hospitals that are worth asking for their state, the furthest first. The caller holds the lock.
func (t *Training) sources(v View) []protocol.Party {
	l := t.ledger
	if l.Pinned || l.Final || !v.Readers.Has(t.Source.Self) {
		return nil
	}
	// Each other hospital has ended with one state. Without this limit, a faulty one could fill the disk with replaced models.
	if l.Adoptions >= v.Others.Len() {
		return nil
	}

	ahead := l.claimants(func(c claim) bool {
		return c.Round > l.Own.Round && t.includesHonest(l.claimants(func(other claim) bool { return other.Round == c.Round }))
	})
	parties := ahead.And(v.Reachable).And(v.Readers).Minus(t.tried).Parties()
	slices.SortStableFunc(parties, func(a, b protocol.Party) int { return cmp.Compare(l.Claims[b].Round, l.Claims[a].Round) })
	return parties
}

func (t *Training) includesHonest(signers protocol.Set) bool {
	return signers.Len() > t.Source.Roster.Thresholds().Liars
}

// errUnusable marks a response that would be no better if it were fetched again.
var errUnusable = errors.New("it is not a later state that enough hospitals have signed")

// fetchLatest asks the sources in turn, until it has replaced this hospital's state by a later one.
func (t *Training) fetchLatest(ctx context.Context, v View) (failures error) {
	t.mu.Lock()
	sources := t.sources(v)
	t.mu.Unlock()

	for _, party := range sources {
		t.setTried(party, true) // beforehand, so that a claim which arrives meanwhile undoes it

		var encoded []byte
		err := t.Fetch(ctx, party, nil, func(r io.Reader) (err error) {
			encoded, err = io.ReadAll(io.LimitReader(r, maxState))
			return err
		})
		if err == nil {
			err = t.adopt(ctx, party, encoded)
		}

		if !errors.Is(err, errUnusable) {
			t.setTried(party, false)
		}
		if err == nil {
			return nil
		}
		failures = errors.Join(failures, fmt.Errorf("fetch the model of %s: %w", t.Source.Roster.Name(party), err))
		if t.current().Own == nil { // the disk has failed in the middle of adopt
			break
		}
	}
	return failures
}

func (t *Training) setTried(party protocol.Party, tried bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.tried = t.tried.Minus(protocol.NewSet(party)); tried {
		t.tried.Add(party)
	}
}

// adopt makes a fetched state this hospital's own, if more than f hospitals have signed it.
func (t *Training) adopt(ctx context.Context, from protocol.Party, encoded []byte) error {
	l := t.current()
	digest := sha256.Sum256(encoded)
	signers := l.claimants(func(c claim) bool { return c.Hash == saltedHash(c.Salt, digest) })
	if !t.includesHonest(signers) {
		return errUnusable
	}
	round := l.Claims[signers.Parties()[0]].Round

	// The state is decoded beside the present one, which a faulty hospital must not be able to destroy even where f is 0.
	beside := filepath.Join(t.dir, fetchedFolder)
	defer os.RemoveAll(beside)
	state := store.State{Body: encoded}
	if err := cmp.Or(os.MkdirAll(beside, 0o700), durable.WriteFiles(0o600, state.File(beside, round))); err != nil {
		return err
	}
	var fetched *ownState
	err := panics.Catch(func() (err error) { fetched, err = t.describe(beside); return err })
	if err != nil || fetched.Round <= l.Own.Round || fetched.Trained < l.Own.Trained {
		return errUnusable
	}

	if err := t.Keep(ctx, from, fetched.Trained); err != nil {
		return err
	}

	// The ledger changes first, so that a restart reads the state again and rewrites the results.
	t.update(func(l *ledger) {
		l.Own = nil
		l.Outdated = true
	})
	if err := t.save(); err != nil {
		return err
	}
	if err := durable.WriteFiles(0o600, state.File(t.dir, fetched.Round)); err != nil {
		return err
	}

	t.update(func(l *ledger) { l.Adoptions++ }) // only now, or a full disk would use them up
	return nil
}

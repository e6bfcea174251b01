package binding

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multistream"

	"consilium/node"
	"consilium/node/identity"
	"consilium/protocol"
)

const (
	retryInterval    = time.Second
	maxRetryInterval = time.Minute
	// majorityWait is how long a hospital tries to reach a majority, before it settles for the peers that its rounds need.
	majorityWait = 4 * time.Second
)

// Depositor deposits one hospital's binding with the participants of a study. Its methods return ErrOtherTable if one of them keeps
// another binding.
type Depositor struct {
	hospital     *node.Hospital
	study        protocol.Hash
	participants func() protocol.Set
	key          key
	own          Binding

	mu      sync.Mutex
	keepers protocol.Set // have confirmed the binding on their present connection
}

// NewDepositor prepares the binding of a description.
func NewDepositor(h *node.Hospital, study protocol.Hash, description []byte, note Note, participants func() protocol.Set) (*Depositor, error) {
	id, err := identity.Load(h.Home)
	if err != nil {
		return nil, err
	}

	key := newKey(id, study)
	return &Depositor{hospital: h, study: study, participants: participants, key: key, own: key.bind(description, note)}, nil
}

// Deposit returns once a majority of the other members keeps the binding. Any two such majorities share a member, whereas two quorums may
// share only this hospital, which has forgotten. After majorityWait one member suffices, and Spread reaches the others later.
//
// A restored home first asks a quorum without offering anything. If it was given the wrong table, a peer would otherwise keep that
// binding, and bar the right one.
func (d *Depositor) Deposit(ctx context.Context, restored bool) error {
	if restored {
		if err := d.offerToMajority(ctx, Binding{}, d.hospital.Roster.Thresholds().Quorum()-1); err != nil {
			return err
		}
	}
	return d.offerToMajority(ctx, d.own, 1)
}

// Spread offers the binding to every participant that lacks it, and again at each new connection, since the peer may have been restored
// too. It runs until ctx ends.
func (d *Depositor) Spread(ctx context.Context) error {
	connected, stop := d.watchConnections()
	defer stop()

	for interval := retryInterval; ; interval = min(2*interval, maxRetryInterval) {
		d.mu.Lock()
		keepers := d.keepers
		d.mu.Unlock()
		if _, err := d.offerToAll(ctx, d.reachable().Minus(keepers), d.own); err != nil {
			return err
		}

		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-connected:
			interval = retryInterval / 2
		case <-time.After(interval): // a connected member may approve the study later
		}
	}
}

// offerToMajority repeats an offer until a majority of the other members answers, or atLeast of them do after majorityWait.
func (d *Depositor) offerToMajority(ctx context.Context, b Binding, atLeast int) error {
	connected, stop := d.watchConnections()
	defer stop()

	for began := time.Now(); ; {
		answers, err := d.offerToAll(ctx, d.reachable(), b)
		if err != nil || 2*answers > len(d.hospital.Others()) || answers >= atLeast && time.Since(began) >= majorityWait {
			return err
		}

		if answers == 0 { // the wait for a majority begins with the first answer
			began = time.Now()
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-connected:
		case <-time.After(retryInterval):
		}
	}
}

func (d *Depositor) reachable() protocol.Set {
	return d.participants().And(protocol.NewSet(d.hospital.Connected()...))
}

// watchConnections signals new connections, and removes their peers from the keepers.
func (d *Depositor) watchConnections() (_ <-chan struct{}, stop func()) {
	connected := make(chan struct{}, 1)
	return connected, d.hospital.OnConnect(func(p protocol.Party) {
		d.mu.Lock()
		d.keepers = d.keepers.Minus(protocol.NewSet(p))
		d.mu.Unlock()

		select {
		case connected <- struct{}{}:
		default:
		}
	})
}

// offerToAll offers a binding to these peers at once, and counts the answers.
func (d *Depositor) offerToAll(ctx context.Context, peers protocol.Set, b Binding) (answers int, conflict error) {
	h := d.hospital
	var asking sync.WaitGroup
	for _, party := range peers.Parties() {
		asking.Go(func() {
			kept, err := offer(ctx, h, party, slices.Concat(d.study[:], b[:]))
			// A member without this protocol keeps no bindings, and must not delay a study.
			if err != nil && !errors.Is(err, multistream.ErrNotSupported[libp2p.ID]{}) {
				h.Logger.Debug("deposit the binding to the snapshot", "hospital", h.Name(party), "error", err)
				return
			}

			d.mu.Lock()
			defer d.mu.Unlock()
			answers++
			if kept.withoutNote() == d.own.withoutNote() {
				d.keepers.Add(party)
			} else if d.key.isAuthentic(kept) {
				conflict = ErrOtherTable
			}
		})
	}

	asking.Wait()
	return answers, conflict
}

// Recover asks some peers for this hospital's binding in a study. It returns who has answered, and the distinct notes that they keep.
func Recover(ctx context.Context, h *node.Hospital, study protocol.Hash, peers protocol.Set) (answered protocol.Set, notes []Note) {
	id, err := identity.Load(h.Home)
	if err != nil {
		return answered, nil
	}

	for _, party := range peers.Parties() {
		kept, err := offer(ctx, h, party, slices.Concat(study[:], make([]byte, len(Binding{}))))
		if err != nil {
			continue
		}
		answered.Add(party)
		if note := Note(kept[noteAt:]); newKey(id, study).isAuthentic(kept) && !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	return answered, notes
}

func offer(ctx context.Context, h *node.Hospital, to protocol.Party, request []byte) (kept Binding, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	stream, err := h.NewStream(ctx, to, Protocol)
	if err != nil {
		return kept, err
	}
	defer stream.Close()
	defer context.AfterFunc(ctx, func() { _ = stream.Reset() })()

	if _, err := stream.Write(request); err != nil {
		return kept, err
	}
	_, err = io.ReadFull(stream, kept[:])
	return kept, err
}

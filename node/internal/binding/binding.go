package binding

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multistream"

	"consilium/internal/base/durable"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/internal/streams"
	"consilium/node/policy"
	"consilium/node/study"
	"consilium/protocol"
)

const (
	// Protocol takes the ID of a study and a binding, and replies with the binding that is kept.
	Protocol = "/consilium/binding/1"

	timeout       = 5 * time.Second // of one request
	retryInterval = time.Second
	// majorityWait is how long a hospital tries to reach a majority. Then one peer suffices, since the rounds need no direct connection to
	// the others.
	majorityWait = 4 * time.Second
)

// ErrOtherTable reports that a hospital has committed to another snapshot.
var ErrOtherTable = errors.New("it began with another table or other test patients than it has now, as after restoring an older backup")

// Binding is a keyed hash of a snapshot, followed by a MAC of that hash. The key is specific to the study, so other hospitals can
// neither test a guess of the table nor see whether two studies have the same. The MAC keeps them from forging a conflict.
type Binding [2 * sha256.Size]byte

// key is derived from the hospital's identity, which every backup has.
type key []byte

func newKey(id *identity.Identity, study protocol.Hash) key {
	return key(id.Private().Seed()).mac("consilium/snapshot binding/1", study[:])
}

func (k key) mac(label string, message []byte) []byte {
	mac := hmac.New(sha256.New, k)
	mac.Write([]byte(label))
	mac.Write(message)
	return mac.Sum(nil)
}

func (k key) bind(snapshot []byte) Binding {
	hash := k.mac("hash", snapshot)
	return Binding(slices.Concat(hash, k.mac("authenticate", hash)))
}

func (k key) isAuthentic(b Binding) bool {
	return hmac.Equal(b[sha256.Size:], k.mac("authenticate", b[:sha256.Size]))
}

// Describe returns what must stay the same throughout a study: the snapshot with that hash and, in a training, the draw of test patients.
func Describe(home string, s *study.Study, snapshot string, patients *table.Table) ([]byte, error) {
	description := []byte(snapshot)
	if !s.HasCurve() {
		return description, nil
	}

	secrets, err := policy.Secrets(home)
	return fmt.Append(description, secrets.Key, patients.Patients), err
}

// Deposit offers the binding of a description to the connected participants of a study, until a majority of the other members keeps it.
// Any two such majorities share a member, whereas two quorums may share only this hospital, which has forgotten. After majorityWait
// one member suffices, and that guarantee is lost. Deposit returns ErrOtherTable if a participant keeps another binding.
func Deposit(ctx context.Context, h *node.Hospital, study protocol.Hash, description []byte, participants func() protocol.Set) error {
	id, err := identity.Load(h.Home)
	if err != nil {
		return err
	}
	key := newKey(id, study)
	own := key.bind(description)

	connected := make(chan struct{}, 1)
	defer h.OnConnect(func(protocol.Party) {
		select {
		case connected <- struct{}{}:
		default:
		}
	})()

	for began := time.Now(); ; {
		peers := participants().And(protocol.NewSet(h.Connected()...))
		kept := offerToAll(ctx, h, study, peers.Parties(), own)
		if slices.ContainsFunc(kept, func(b Binding) bool { return b != own && key.isAuthentic(b) }) {
			return ErrOtherTable
		}
		if 2*len(kept) > len(h.Others()) || len(kept) > 0 && time.Since(began) >= majorityWait {
			return nil
		}

		if len(kept) == 0 { // the wait for a majority begins with the first answer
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

// offerToAll returns the binding that each of the peers who answer keeps.
func offerToAll(ctx context.Context, h *node.Hospital, study protocol.Hash, peers []protocol.Party, own Binding) (kept []Binding) {
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, party := range peers {
		asking.Go(func() {
			theirs, err := offer(ctx, h, party, slices.Concat(study[:], own[:]))
			// Releases up to 0.5.0 keep no bindings, and must not delay a study.
			if err != nil && !errors.Is(err, multistream.ErrNotSupported[libp2p.ID]{}) {
				h.Logger.Debug("deposit the binding to the snapshot", "hospital", h.Name(party), "error", err)
				return
			}

			mu.Lock()
			defer mu.Unlock()
			kept = append(kept, theirs)
		})
	}

	asking.Wait()
	return kept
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

// Handle serves the bindings of a study that all members start by hand, and whose folder is dir, until remove is called.
func Handle(h *node.Hospital, study protocol.Hash, dir string) (remove func()) {
	isThis := func(asked protocol.Hash, _ protocol.Party) bool { return asked == study }
	streams.Handle(h.Host, Protocol, streams.ParticipantsOfRequest(h, isThis), func(stream network.Stream, from streams.Caller) {
		_ = stream.SetDeadline(time.Now().Add(timeout))
		if err := Serve(stream, dir, from.Party); err != nil {
			_ = stream.Reset()
			return
		}
		_ = stream.Close()
	})
	return func() { h.Host.RemoveStreamHandler(Protocol) }
}

// keeping makes sure that of two concurrent offers only one is stored.
var keeping sync.Mutex

// Serve reads a member's binding, stores it in the study's folder if it is the first, and replies with the stored one.
func Serve(stream io.ReadWriter, dir string, from protocol.Party) error {
	var offered Binding
	if _, err := io.ReadFull(stream, offered[:]); err != nil {
		return err
	}

	kept, err := keep(dir, from, offered)
	if err == nil {
		_, err = stream.Write(kept)
	}
	return err
}

func keep(dir string, from protocol.Party, offered Binding) ([]byte, error) {
	keeping.Lock()
	defer keeping.Unlock()

	file := filepath.Join(dir, fmt.Sprintf("binding-%d", from))
	if kept, err := durable.ReadFile(file); kept != nil || err != nil {
		return kept, err
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	return offered[:], durable.WriteFile(file, offered[:], 0o600)
}

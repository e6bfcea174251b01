package service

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
	"consilium/node/identity"
	"consilium/node/internal/streams"
	"consilium/node/job"
	"consilium/node/policy"
	"consilium/node/proposal"
	"consilium/node/tables"
	"consilium/protocol"
)

// A home that is restored from a backup may have forgotten that it began a study, and with which snapshot. If it went on with another,
// the answer would be that of no table, and two rounds could differ by one patient. So before its first round a hospital deposits a
// binding to its snapshot with the others. Each keeps the first that it gets, and returns that one ever after.
const (
	bindingProtocol = "/consilium/binding/1"
	bindingTimeout  = 5 * time.Second
	// quorumAttempts is how often a hospital tries to reach a quorum. Then one peer suffices, since the rounds need no direct
	// connection to the others.
	quorumAttempts = 5
)

var errOtherTable = errors.New("it began with another table or other test patients than it has now, as after restoring an older backup")

// binding is a keyed hash of a snapshot, followed by a MAC of that hash. The key is specific to the study, so other hospitals can
// neither test a guess of the table nor see whether two studies have the same. The MAC keeps them from forging a conflict.
type binding [2 * sha256.Size]byte

// bindingKey is derived from the hospital's identity, which every backup has.
type bindingKey []byte

func newBindingKey(id *identity.Identity, study protocol.Hash) bindingKey {
	return bindingKey(id.Private().Seed()).mac("consilium/snapshot binding/1", study[:])
}

func (k bindingKey) mac(label string, message []byte) []byte {
	mac := hmac.New(sha256.New, k)
	mac.Write([]byte(label))
	mac.Write(message)
	return mac.Sum(nil)
}

func (k bindingKey) bind(snapshot []byte) binding {
	hash := k.mac("hash", snapshot)
	return binding(slices.Concat(hash, k.mac("authenticate", hash)))
}

func (k bindingKey) isAuthentic(b binding) bool {
	return hmac.Equal(b[sha256.Size:], k.mac("authenticate", b[:sha256.Size]))
}

// bindSnapshot commits this hospital to the snapshot of a job that is about to begin. It returns errOtherTable if the hospital has
// committed to another. A study whose folder names its snapshot has passed here before, or is one of an earlier release.
func (s *Service) bindSnapshot(ctx context.Context, r *runningStudy, j *job.Job) error {
	if j.Table.Hash == "" || tables.Begun(s.hospital.StudyDir(r.study.Hash)) {
		return nil
	}

	id, err := identity.Load(j.Home)
	if err != nil {
		return err
	}
	snapshot, err := describeSnapshot(j)
	if err != nil {
		return err
	}
	key := newBindingKey(id, r.study.ID)
	own := key.bind(snapshot)

	for attempt := 1; ; attempt++ {
		peers := r.approvers.Load().And(protocol.NewSet(s.hospital.Connected()...))
		kept := s.depositBinding(ctx, r.study, peers.Parties(), own)
		if slices.ContainsFunc(kept, func(b binding) bool { return b != own && key.isAuthentic(b) }) {
			return errOtherTable
		}

		if len(kept)+1 >= s.hospital.Roster.Thresholds().Quorum() || len(kept) > 0 && attempt >= quorumAttempts {
			return j.Begin()
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(busyInterval):
		}
	}
}

// describeSnapshot returns what must stay the same throughout a study: the snapshot and, in a training, the draw of test patients.
func describeSnapshot(j *job.Job) ([]byte, error) {
	description := []byte(j.Table.Hash)
	if !j.Study.HasCurve() {
		return description, nil
	}

	secrets, err := policy.Secrets(j.Home)
	return fmt.Append(description, secrets.Key, j.Patients.Patients), err
}

// depositBinding offers a binding to some hospitals, and returns the binding that each of those who answer keeps.
func (s *Service) depositBinding(ctx context.Context, study *proposal.Study, peers []protocol.Party, own binding) (kept []binding) {
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, party := range peers {
		asking.Go(func() {
			var theirs binding
			err := s.fetch(ctx, party, bindingProtocol, bindingTimeout, slices.Concat(study.ID[:], own[:]), func(reply io.Reader) error {
				_, err := io.ReadFull(reply, theirs[:])
				return err
			})
			// Releases up to 0.5.0 keep no bindings, and must not delay a study.
			if err != nil && !errors.Is(err, multistream.ErrNotSupported[libp2p.ID]{}) {
				s.hospital.Logger.Debug("deposit the binding to the snapshot", "hospital", s.hospital.Name(party), "error", err)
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

// knowsStudy admits a member to bindingProtocol. It does not ask for the member's approval, which may still be on its way.
func (s *Service) knowsStudy(id protocol.Hash, _ protocol.Party) bool { return s.book.Study(id) != nil }

// serveBinding stores a member's first binding for a study, and replies with the stored one.
func (s *Service) serveBinding(ctx context.Context, stream network.Stream, from streams.Caller) error {
	var offered binding
	if _, err := io.ReadFull(stream, offered[:]); err != nil {
		return err
	}

	var kept []byte
	if err := s.call(ctx, func() (err error) { kept, err = s.keepBinding(from, offered); return err }); err != nil {
		return err
	}
	_, err := stream.Write(kept)
	return err
}

// keepBinding runs in the main loop, so that of two concurrent offers only one is stored.
func (s *Service) keepBinding(from streams.Caller, offered binding) ([]byte, error) {
	study := s.book.Study(from.Study)
	if study == nil || !study.Approved().Has(s.hospital.Self) {
		return nil, errors.New("this hospital takes no part in that study")
	}

	dir := s.hospital.StudyDir(study.Hash)
	file := filepath.Join(dir, fmt.Sprintf("binding-%d", from.Party))
	if kept, err := durable.ReadFile(file); kept != nil || err != nil {
		return kept, err
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	return offered[:], durable.WriteFile(file, offered[:], 0o600)
}

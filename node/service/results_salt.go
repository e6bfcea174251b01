package service

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"io"
	"os"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/base/clock"
	"consilium/node/streams"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// The hash of a result goes to all members in a notice, and to readers in the record. A result of few counts could be found from its
// plain hash by trying all, so it contains a salt that only hospitals which have approved the study get.
//
// Every hospital has a salt to offer, and all take that of the first who answers: the proposer, and then the others in the order of
// the roster. They may end up with different salts, as when the proposer fails between two requests. Their hashes then differ, which
// proposal.Study.End and signedResults allow for.
const (
	saltProtocol = "/consilium/salt/1"
	saltTimeout  = 10 * time.Second      // for all requests together
	saltRetry    = 20 * time.Millisecond // doubles after each refusal
)

// offeredSalt returns this hospital's salt for a study. Ed25519 is deterministic, so a restart offers the same, and the signature
// never leaves the hospital.
func (s *Service) offeredSalt(id protocol.Hash) []byte {
	salt := sha256.Sum256(s.hospital.Sign("consilium/result salt/1", id[:]))
	return salt[:]
}

// serveSalt sends this hospital's salt for a study.
func (s *Service) serveSalt(_ context.Context, stream network.Stream, from streams.Caller) error {
	_, err := stream.Write(s.offeredSalt(from.Study))
	return err
}

// saltSources returns the hospitals that have approved a study, in the order in which they are asked for a salt.
func saltSources(study *proposal.Study) []protocol.Party {
	proposer := protocol.NewSet(study.By)
	return slices.Concat(study.Approved().And(proposer).Parties(), study.Approved().Minus(proposer).Parties())
}

// chooseSalt returns the salt for the result of a study. A stored result keeps its salt, since its hash may have been announced. That
// of a release up to 0.5.0 has none.
func (s *Service) chooseSalt(ctx context.Context, study *proposal.Study, sources []protocol.Party) []byte {
	var stored struct {
		Salt []byte `json:"salt"`
	}
	if data, err := os.ReadFile(s.resultPath(study)); err == nil && json.Unmarshal(data, &stored) == nil {
		return stored.Salt
	}

	ctx, cancel := context.WithTimeout(ctx, saltTimeout)
	defer cancel()
	for _, party := range sources {
		if party == s.hospital.Self {
			break
		}
		if salt, ok := s.askForSalt(ctx, party, study.ID); ok {
			return salt
		}
	}
	return s.offeredSalt(study.ID)
}

// askForSalt asks a connected hospital until it answers or ctx ends. It refuses for as long as this hospital's approval is on its way.
func (s *Service) askForSalt(ctx context.Context, party protocol.Party, id protocol.Hash) (salt []byte, ok bool) {
	salt = make([]byte, sha256.Size)
	for wait := saltRetry; s.hospital.IsConnected(party); wait *= 2 {
		opened := false // the stream does not open to a release without the protocol
		err := streams.Call(ctx, s.hospital, party, saltProtocol, saltTimeout, func(stream network.Stream) error {
			opened = true
			if _, err := stream.Write(id[:]); err != nil {
				return err
			}
			_, err := io.ReadFull(stream, salt)
			return err
		})
		if err == nil || !opened {
			return salt, err == nil
		}

		if !clock.Sleep(ctx, wait) {
			return nil, false
		}
	}
	return nil, false
}

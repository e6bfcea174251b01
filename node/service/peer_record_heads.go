package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node/frame"
	"consilium/node/record"
	"consilium/node/streams"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// When a study has ended, each hospital has the others countersign the head of its hash-chained audit record. It can then no longer
// truncate or rewrite the record unnoticed.
const (
	headProtocol = "/consilium/record/1"
	// headOffer is the ID that a node announces, while its handler also accepts headProtocol. A member that knows
	// only headProtocol thus sees another number, and tells its operators to upgrade.
	headOffer   = "/consilium/record/2"
	headTimeout = 30 * time.Second
	maxHead     = 4 << 10
)

// confirmRecord asks all connected hospitals, in the background, to countersign the head of this hospital's record.
func (s *Service) confirmRecord(ctx context.Context) {
	lines, hash := s.record.Head()
	head := record.SignHead(s.hospital, lines, hash)
	for _, party := range s.hospital.Connected() {
		s.tasks.Go(func() {
			if err := s.askToConfirm(ctx, party, head); err != nil && ctx.Err() == nil {
				s.hospital.Logger.Warn("have the record confirmed", "by", s.hospital.Name(party), "error", err)
			}
		})
	}
}

// askToConfirm sends the signed head to one hospital, verifies its countersignature, and stores it.
func (s *Service) askToConfirm(ctx context.Context, party protocol.Party, head record.Head) error {
	return streams.Call(ctx, s.hospital, party, headProtocol, headTimeout, func(stream network.Stream) error {
		data, err := json.Marshal(head)
		if err != nil {
			return err
		}
		if err := s.hospital.Traffic.WriteFrame(stream, data); err != nil {
			return err
		}

		answer, err := readHead(stream)
		if err != nil {
			return err
		}
		if err := answer.Check(s.hospital.Public(), s.hospital.Roster.Members[party-1].PublicKey()); err != nil {
			return err
		}
		if answer.Lines != head.Lines || answer.Hash != head.Hash {
			return errors.New("it confirmed a different head of the record than the one it was sent")
		}

		answer.Hospital = s.hospital.Name(party)
		return record.Confirm(s.hospital.Home, answer)
	})
}

// serveHead verifies the head of another hospital's record, stores it as evidence, and returns it countersigned.
func (s *Service) serveHead(ctx context.Context, stream network.Stream, from streams.Caller) error {
	party := from.Party
	if err := s.call(ctx, func() error { return s.admitHead(party) }); err != nil {
		s.hospital.Refused(party, err.Error())
		return err
	}

	head, err := readHead(stream)
	if err != nil {
		return err
	}
	if err := head.Check(s.hospital.Roster.Members[party-1].PublicKey(), nil); err != nil {
		s.hospital.Refused(party, err.Error())
		return err
	}

	head.Hospital = s.hospital.Name(party)
	if err := record.Confirm(s.hospital.Home, head); err != nil {
		return err
	}

	data, err := json.Marshal(head.Countersign(s.hospital))
	if err != nil {
		return err
	}
	return s.hospital.Traffic.WriteFrame(stream, data)
}

// maxExtraHeads is how many heads a hospital may submit beyond one for each study that it has ended or left. Each takes disk space here.
const maxExtraHeads = 100

func (s *Service) admitHead(party protocol.Party) error {
	ended := 0
	for _, study := range s.book.Studies() {
		if said := study.Said(party); said != nil && (said.Stage == proposal.Ended || said.Begun) {
			ended++
		}
	}
	if s.heads[party]++; s.heads[party] > ended+maxExtraHeads {
		return fmt.Errorf("it has sent more heads of its record than the allowed %d beyond one for each ended study", maxExtraHeads)
	}
	return nil
}

func readHead(stream network.Stream) (head record.Head, err error) {
	data, err := frame.Read(stream, maxHead)
	if err == nil {
		err = json.Unmarshal(data, &head)
	}
	return head, err
}

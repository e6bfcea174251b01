package service

import (
	"context"
	"errors"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node/budget"
	"consilium/node/job"
	"consilium/node/store"
	"consilium/node/streams"
	"consilium/node/study/proposal"
	"consilium/node/tables"
	"consilium/node/tables/binding"
	"consilium/protocol"
)

// bindSnapshot commits this hospital to the snapshot of a job that is about to begin. It returns binding.ErrOtherTable if the hospital
// has committed to another. A study whose folder names its snapshot has passed here before, or is one of an earlier release.
//
// The binding goes on spreading until ctx ends, and conflict is called if a member that connects later keeps another.
func (s *Service) bindSnapshot(ctx context.Context, r *runningStudy, j *job.Job, conflict func(error)) error {
	if j.Table.Hash == "" {
		return nil
	}

	snapshot, err := binding.Describe(j.Home, j.Study, j.Table.Hash, j.Patients)
	if err != nil {
		return err
	}
	var mark budget.Mark
	if j.Study.Privacy != nil {
		if mark, err = j.Bill().Patients.Mark(j.Home, r.study.ID.String()); err != nil {
			return err
		}
	}
	depositor, err := binding.NewDepositor(s.hospital, r.study.ID, snapshot, mark, func() protocol.Set { return *r.approvers.Load() })
	if err != nil {
		return err
	}

	if !tables.Begun(s.hospital.StudyDir(r.study.Hash)) {
		mark, err := restoreMark(s.hospital, r.study)
		if err != nil {
			return err
		}
		if err := depositor.Deposit(ctx, mark.State != store.Intact); err != nil {
			return err
		}
		if err := j.Begin(); err != nil {
			return err
		}
	}

	s.hospital.Go(func() {
		if err := depositor.Spread(ctx); errors.Is(err, binding.ErrOtherTable) {
			conflict(err)
		}
	})
	return nil
}

// knowsStudy admits a member to binding.Protocol. It does not ask for the member's approval, which may still be on its way.
func (s *Service) knowsStudy(id protocol.Hash, party protocol.Party) bool {
	e, _ := s.findInEpochs(id)
	return e != nil && e.partyOf(s.hospital, party) != 0
}

// findInEpochs returns the study with an ID and its epoch, or nil for both.
func (s *Service) findInEpochs(id protocol.Hash) (*epoch, *proposal.Study) {
	for _, e := range s.epochs() {
		if study := e.book.Study(id); study != nil {
			return e, study
		}
	}
	return nil, nil
}

// serveBinding keeps a member's first binding for a study that this hospital has approved, and returns it for good.
func (s *Service) serveBinding(ctx context.Context, stream network.Stream, from streams.Caller) error {
	var dir string
	var then protocol.Party
	var takesPart bool
	err := s.call(ctx, func() error {
		e, study := s.findInEpochs(from.Study)
		if study == nil {
			return errors.New("the study has been replaced")
		}
		dir, then = s.hospital.StudyDir(study.Hash), e.partyOf(s.hospital, from.Party)
		takesPart = e.book == s.book && study.Approved().Has(e.self)
		return nil
	})
	if err != nil {
		return err
	}
	return binding.Serve(stream, dir, then, takesPart)
}

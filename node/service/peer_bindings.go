package service

import (
	"context"
	"errors"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/node/job"
	"consilium/node/store"
	"consilium/node/streams"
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
	depositor, err := binding.NewDepositor(s.hospital, r.study.ID, snapshot, func() protocol.Set { return *r.approvers.Load() })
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
func (s *Service) knowsStudy(id protocol.Hash, _ protocol.Party) bool { return s.book.Study(id) != nil }

// serveBinding keeps a member's first binding for a study that this hospital has approved.
func (s *Service) serveBinding(ctx context.Context, stream network.Stream, from streams.Caller) error {
	dir := ""
	err := s.call(ctx, func() error {
		study := s.book.Study(from.Study)
		if study == nil || !study.Approved().Has(s.hospital.Self) {
			return errors.New("this hospital takes no part in that study")
		}
		dir = s.hospital.StudyDir(study.Hash)
		return nil
	})
	if err != nil {
		return err
	}
	return binding.Serve(stream, dir, from.Party)
}

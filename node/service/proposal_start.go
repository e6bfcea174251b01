package service

import (
	"context"
	"fmt"

	"consilium/node/internal/blob"
	"consilium/node/internal/modelfile"
	"consilium/node/proposal"
	"consilium/node/results"
	"consilium/node/study"
	"consilium/protocol"
)

// resolveStartModel prepares a proposal that starts from a trained model. If `start` names an earlier study, it adds a reference to
// that study's model to the files. It refuses a model that does not fit the program.
func (s *Service) resolveStartModel(ctx context.Context, files map[string][]byte) error {
	spec, err := (&proposal.Proposal{Files: files}).Parse(protocol.Hash{})
	if err != nil || spec.Start == "" {
		return nil // the caller parses again and reports the error
	}

	ref := spec.StartModel()
	if ref == nil {
		if ref, err = s.modelOf(ctx, spec); err != nil {
			return fmt.Errorf("start %q: %w", spec.Start, err)
		}
		if err := s.checkHeldOut(ctx, spec); err != nil {
			return err
		}
		study.NameStart(files, *ref)
	}
	if !ref.IsIn(s.hospital.Home) {
		return nil // checkBlobs reports that
	}

	plan, err := spec.ExternalPlan(s.hospital.Roster.Thresholds())
	if err == nil {
		_, err = plan.ReadStart(ref.In(s.hospital.Home))
	}
	return err
}

// checkHeldOut refuses a validation on more test patients than the training of its model has held out. Test sets are nested, so any
// smaller fraction is safe.
func (s *Service) checkHeldOut(ctx context.Context, spec *study.Study) error {
	if !spec.ValidatesTestPatients() {
		return nil
	}

	return s.call(ctx, func() error {
		name, _ := spec.StartStudy()
		earlier, err := s.find(name)
		if err != nil {
			_, earlier = s.findEarlier(name)
		}
		if earlier == nil || *spec.TestFraction <= *earlier.Spec.TestFraction {
			return nil
		}
		return fmt.Errorf("test_fraction = %v includes training patients, since %s has held out only %v: use that fraction or a smaller one",
			*spec.TestFraction, earlier.Name, *earlier.Spec.TestFraction)
	})
}

// modelOf stores the model of the earlier study that start names as a binary file.
func (s *Service) modelOf(ctx context.Context, spec *study.Study) (*blob.Ref, error) {
	name, other := spec.StartStudy()
	earlier, err := s.Look(ctx, name)
	if err != nil {
		return nil, err
	}
	if earlier.Results == "" || !results.HasTrained(earlier.Results) {
		return nil, fmt.Errorf("that study has left no model of a program at this hospital. %s", earlier.Now)
	}

	path, err := modelfile.Kept(earlier.Results, other)
	if err != nil {
		return nil, err
	}
	ref, err := blob.Describe(name, path)
	if err != nil {
		return nil, err
	}
	return &ref, ref.Import(s.hospital.Home, path)
}

package service

import (
	"context"
	"fmt"
	"path/filepath"

	"consilium/node/internal/blob"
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
		if ref, err = s.modelOf(ctx, spec.Start); err != nil {
			return fmt.Errorf("start %q: %w", spec.Start, err)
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

// modelOf stores the model of an earlier study as a binary file.
func (s *Service) modelOf(ctx context.Context, name string) (*blob.Ref, error) {
	earlier, err := s.Look(ctx, name)
	if err != nil {
		return nil, err
	}
	if earlier.Results == "" || !results.HasTrained(earlier.Results) {
		return nil, fmt.Errorf("that study has left no model of a program at this hospital. %s", earlier.Now)
	}

	path := filepath.Join(earlier.Results, results.TensorsFile)
	ref, err := blob.Describe(name, path)
	if err != nil {
		return nil, err
	}
	return &ref, ref.Import(s.hospital.Home, path)
}

package service

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"consilium/node/results"
	"consilium/node/results/modelfile"
	"consilium/node/study"
	"consilium/node/study/blob"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
	"consilium/protocol"
)

// resolveStartModel prepares a proposal that starts from a trained model. If `start` names an earlier study, it adds a reference to
// that study's model to the files, and returns what else the name could mean. It refuses a model that does not fit the program.
func (s *Service) resolveStartModel(ctx context.Context, files map[string][]byte) (namesakes []catalogue.Namesake, err error) {
	spec, err := (&proposal.Proposal{Files: files}).Parse(protocol.Hash{})
	if err != nil {
		return nil, nil // the caller parses again and reports the error
	}
	if spec.Start == "" {
		return nil, checkUntrainedValidation(spec)
	}

	ref := spec.StartModel()
	if ref == nil {
		name, _ := spec.StartStudy()
		earlier, listed, err := s.lookUp(ctx, name)
		if err == nil {
			ref, err = s.importModel(spec, listed)
		}
		if err != nil {
			return nil, fmt.Errorf("start %q: %w", spec.Start, err)
		}
		if err := checkHeldOut(spec, earlier.Study.Spec); err != nil {
			return nil, err
		}
		study.NameStart(files, *ref)
		namesakes = listed.Namesakes
	}
	if !ref.IsIn(s.hospital.Home) {
		return namesakes, nil // checkBlobs reports that
	}

	plan, err := spec.ExternalPlan(s.hospital.Roster.Thresholds())
	if err == nil {
		_, err = plan.ReadStart(ref.In(s.hospital.Home))
	}
	return namesakes, err
}

// packOf returns the packed program of a study, or nil if it has none that can run.
func packOf(spec *study.Study) *trainer.Bundle {
	if spec.Kind() != study.Program {
		return nil
	}
	// The pack does not depend on the federation, so a plan for one party will do.
	plan, err := spec.ExternalPlan(protocol.Thresholds{Parties: 1})
	if err != nil {
		return nil
	}
	return plan.Bundle
}

// checkUntrainedValidation refuses a study without `start` that could never begin: a validation sums no statistics of its own.
func checkUntrainedValidation(spec *study.Study) error {
	if pack := packOf(spec); pack == nil || !spec.External.Validate || !pack.PoolsStatistics() {
		return nil
	}
	return errors.New("a validation takes the figures of consilium.StandardScaler and consilium.pooled from a trained model: name one " +
		"with start, or write the figures into the program")
}

// checkHeldOut refuses a validation on more test patients than the training of its model has held out. Test sets are nested, so any
// smaller fraction is safe.
func checkHeldOut(spec, earlier *study.Study) error {
	if !spec.ValidatesTestPatients() || *spec.TestFraction <= *earlier.TestFraction {
		return nil
	}
	return fmt.Errorf("test_fraction = %v includes training patients, since %s has held out only %v: use that fraction or a smaller one",
		*spec.TestFraction, earlier.Name, *earlier.TestFraction)
}

// importModel stores the model of the earlier study that start names as a binary file.
func (s *Service) importModel(spec *study.Study, earlier *Listed) (*blob.Ref, error) {
	if earlier.Results == "" || !results.HasTrained(earlier.Results) {
		return nil, fmt.Errorf("that study has left no model of a program at this hospital. %s",
			strings.TrimSpace(earlier.Now+" "+catalogue.Warning(earlier.Namesakes)))
	}

	name, other := spec.StartStudy()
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

// describeStart names the study whose model a study starts from, or returns "". A proposal has only the word that its author typed,
// which may mean another study here, so the model is recognised by its checksum.
func describeStart(e *catalogue.Entry) string {
	word, other := e.Study.Spec.StartStudy()
	want := e.Study.Spec.StartModel()
	if word == "" || want == nil {
		return ""
	}

	for _, earlier := range e.Catalogue.Entries {
		couldBeMeant := strings.HasPrefix(word, earlier.Name) || strings.HasPrefix(earlier.Hash, word)
		if earlier == e || !couldBeMeant || !holdsModel(earlier.Folder().Path, other, want) {
			continue
		}
		if folder := earlier.Folder(); folder.Why != "" {
			return fmt.Sprintf("The model of %s. That training was stopped after round %d.", earlier, folder.Round)
		}
		return fmt.Sprintf("The model of %s.", earlier)
	}
	return fmt.Sprintf("A model that the proposer calls %s. This hospital has no such results to compare it with.", word)
}

func holdsModel(folder string, other bool, want *blob.Ref) bool {
	path, err := modelfile.Kept(folder, other)
	if folder == "" || err != nil {
		return false
	}
	ref, err := blob.Describe(want.Name, path)
	return err == nil && ref.SHA256 == want.SHA256
}

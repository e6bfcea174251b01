package catalogue

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"

	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
	"consilium/node/trainer/reads"
)

// Likeness says how far a packed program agrees with that of a stored study. Each value includes those before it.
type Likeness int

const (
	OtherProgram Likeness = iota
	SameSources           // the command and its files
	SameTraining          // also the model and the loop, which can depend on pretrained weights or on the environment
)

// HasFiles reports whether a study was proposed with these files, whose program may have been packed again with other findings.
func HasFiles(s *proposal.Study, files map[string][]byte) bool {
	stored := s.Proposal.Files
	if s.Spec.Kind() == study.Program {
		name := s.Spec.External.File
		if pack := withoutFindings(files[name]); pack != nil && bytes.Equal(pack, withoutFindings(stored[name])) {
			stored = maps.Clone(stored)
			stored[name] = files[name]
		}
	}
	return maps.EqualFunc(stored, files, bytes.Equal)
}

// withoutFindings encodes a pack without what the checks have found, which depends on the proposer's rows. It is nil for an invalid one.
func withoutFindings(pack []byte) []byte {
	b, err := trainer.ParseBundle(pack)
	if err != nil {
		return nil
	}
	b.Findings = nil
	return b.Encode()
}

// CompareProgram compares a pack with the program of a study.
func CompareProgram(s *proposal.Study, b *trainer.Bundle) Likeness {
	if s.Spec.Kind() != study.Program {
		return OtherProgram
	}
	stored, err := trainer.ParseBundle(s.Proposal.Files[s.Spec.External.File])

	switch {
	case err != nil || describeSources(stored) != describeSources(b):
		return OtherProgram
	case !trainAlike(stored, b):
		return SameSources
	}
	return SameTraining
}

func describeSources(b *trainer.Bundle) string {
	return fmt.Sprint(b.Run, b.Files, b.Blobs, b.HashedValues > 0, cmp.Or(b.Reads, &reads.Spec{}).Path)
}

func trainAlike(a, b *trainer.Bundle) bool {
	if a.Untrained != b.Untrained || a.Fixed != b.Fixed {
		return false
	}
	if a.Loop == nil || b.Loop == nil {
		return a.Loop == b.Loop
	}
	return a.Loop.HasStepsOf(b.Loop) && a.Loop.HasBatchesOf(b.Loop)
}

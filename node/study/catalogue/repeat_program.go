package catalogue

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"regexp"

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
	Repacked              // also whatever the author's table decides, so that only the release that has packed it may differ
)

// HasFiles reports whether a study was proposed with these files, whose program a later release may have packed again.
func HasFiles(s *proposal.Study, files map[string][]byte) bool {
	stored := s.Proposal.Files
	if s.Spec.Kind() == study.Program {
		name := s.Spec.External.File
		if b, err := trainer.ParseBundle(files[name]); err == nil && CompareProgram(s, b) == Repacked {
			stored = maps.Clone(stored)
			stored[name] = files[name]
		}
	}
	return maps.EqualFunc(stored, files, bytes.Equal)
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
	case !isRepacked(stored, *b):
		return SameTraining
	}
	return Repacked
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

// releaseKeys matches the lines of a packed program that the release decides, and not the program's author.
var releaseKeys = []*regexp.Regexp{TopLevelKey("faults"), TopLevelKey("corrections"), TopLevelKey("checks_scalers")}

// TopLevelKey matches a key's line in a pack where it precedes all tables, and so is no part of a source file. $1 is the text before it.
func TopLevelKey(name string) *regexp.Regexp {
	return regexp.MustCompile(`\A((?:[^\[\n].*\n|\n)*?)` + name + ` = .*\n`)
}

// isRepacked reports whether a pack differs from an earlier one at most in those lines or by what later releases have improved.
func isRepacked(earlier *trainer.Bundle, later trainer.Bundle) bool {
	if earlier.JointNorms == nil {
		later.JointNorms = nil
	} else if later.JointNorms != nil {
		norms := *later.JointNorms
		norms.Control = earlier.JointNorms.Control
		later.JointNorms = &norms
	}
	if earlier.Loop != nil && later.Loop != nil {
		loop := *later.Loop
		loop.BreaksTies = earlier.Loop.BreaksTies
		later.Loop = &loop
	}

	a, b := earlier.Encode(), later.Encode()
	for _, key := range releaseKeys {
		a = key.ReplaceAll(a, []byte("$1"))
		b = key.ReplaceAll(b, []byte("$1"))
	}
	return bytes.Equal(a, b)
}

package store

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"consilium/internal/base/words"
)

// This file names and lists the files in which a home keeps proofs of misbehaviour. The warnings, the page and the audit record
// all follow from these files, so they also cover what was found before a restart or by an earlier release.

// EvidenceDir is the folder of these files in a home. Anybody with the roster can verify them.
const EvidenceDir = "evidence"

// EvidenceFile identifies a proof.
type EvidenceFile struct {
	Study    string // see [StudyKey]
	Round    uint64 // of the protocol
	Hospital string // whose key has signed the offending messages
}

// StudyKey returns the part of a study's hash that the names of its files have.
func StudyKey(hash [32]byte) string { return fmt.Sprintf("%x", hash[:8]) }

// Name returns the file's name in [EvidenceDir].
func (f EvidenceFile) Name() string {
	return fmt.Sprintf("%s-round-%d-%s.evidence", f.Study, f.Round, f.Hospital)
}

// SameCase reports whether two proofs are against one hospital in one study.
func (f EvidenceFile) SameCase(other EvidenceFile) bool {
	return f.Study == other.Study && f.Hospital == other.Hospital
}

var namePattern = regexp.MustCompile(`^([0-9a-f]{16})-round-(\d+)-([a-z0-9-]+)\.evidence$`)

// ParseEvidenceName is the inverse of [EvidenceFile.Name].
func ParseEvidenceName(name string) (f EvidenceFile, ok bool) {
	match := namePattern.FindStringSubmatch(name)
	if match == nil {
		return f, false
	}

	round, err := strconv.ParseUint(match[2], 10, 64)
	return EvidenceFile{Study: match[1], Round: round, Hospital: match[3]}, err == nil
}

// ListEvidence returns the proofs in a home. It does not verify them again: a node saves only what it has verified.
func ListEvidence(home string) (files []EvidenceFile) {
	entries, _ := os.ReadDir(filepath.Join(home, EvidenceDir)) // most homes have no such folder
	for _, entry := range entries {
		if f, ok := ParseEvidenceName(entry.Name()); ok {
			files = append(files, f)
		}
	}
	return files
}

// EvidencePerHospital returns a proof against each hospital that a home has any against.
func EvidencePerHospital(home string) (files []EvidenceFile) {
	for _, f := range ListEvidence(home) {
		if !slices.ContainsFunc(files, func(other EvidenceFile) bool { return other.Hospital == f.Hospital }) {
			files = append(files, f)
		}
	}
	return files
}

// EvidenceWarnings returns a text for the operator about each hospital against which a home has proof.
func EvidenceWarnings(home string) (warnings []string) {
	if absolute, err := filepath.Abs(home); err == nil {
		home = absolute
	}

	for _, f := range EvidencePerHospital(home) {
		warnings = append(warnings, fmt.Sprintf("there is evidence that %s signed messages which break the protocol. The cause may be "+
			"cheating, a stolen key, a second copy of its home, or a restore. Tell the other members, who can check %s with "+
			"`hospital-node evidence verify`. Once the matter is settled, move the files about %[1]s out of that folder",
			f.Hospital, words.Shell(filepath.Join(home, EvidenceDir, f.Name()))))
	}
	return warnings
}

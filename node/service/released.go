package service

import (
	"fmt"
	"slices"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/study"
)

// This file serves nodes that run earlier releases of the software.

// lastWithoutForeword is the last release that does not know the keys of study.Foreword.
const lastWithoutForeword = "0.1.0"

// releasesWithoutQuorum do not know the keys quorum and selection, nor helpers in the training of a program.
var releasesWithoutQuorum = []string{"0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0"}

// membersRunning returns the names of the other members that last announced one of these earlier releases.
func (s *Service) membersRunning(releases ...string) (names []string) {
	s.presence.Lock()
	defer s.presence.Unlock()
	for _, party := range s.hospital.Others() {
		if version := s.presence.hellos[party].Version; version != node.Version && slices.Contains(releases, version) {
			names = append(names, words.Name(s.hospital.Name(party)))
		}
	}
	return names
}

// checkKeysKnown refuses a study with keys that a member's release does not know, since that member would ignore the study.
func (s *Service) checkKeysKnown(spec *study.Study) error {
	for _, key := range []struct{ name, value string }{{"quorum", spec.Quorum}, {"selection", spec.Selection}} {
		if old := s.membersRunning(releasesWithoutQuorum...); old != nil && key.value != "" {
			return fmt.Errorf("%s %s a version that does not know %s. Ask for an update there, or leave this key out",
				words.And(old), words.Plural(len(old), "runs", "run"), key.name)
		}
	}

	if old := s.membersRunning(releasesWithoutQuorum...); old != nil && spec.Kind() == study.Program && len(spec.Helpers) > 0 {
		return fmt.Errorf("%s %s a version in which a program has no helpers. Ask for an update there, or leave this key out",
			words.And(old), words.Plural(len(old), "runs", "run"))
	}

	if _, other := spec.StartStudy(); other {
		if old := s.membersRunning(releasesWithoutQuorum...); old != nil {
			return fmt.Errorf("%s %s a version that cannot read start = %q. Ask for an update there, or copy other.safetensors beside "+
				"the study and name that file", words.And(old), words.Plural(len(old), "runs", "run"), spec.Start)
		}
	}

	old := s.membersRunning(lastWithoutForeword)
	if old == nil || spec.Foreword.Keys() == nil {
		return nil
	}
	return fmt.Errorf("%s %s version %s, which does not know %s. Ask for an update there, or leave these keys out",
		words.And(old), words.Plural(len(old), "runs", "run"), lastWithoutForeword, words.And(spec.Foreword.Keys()))
}

// computes returns the version number of the sender's computation for a kind of study. Release 0.1.0 sends none.
func (h *hello) computes(kind study.Kind) int {
	if number := h.Computes[kind]; number != 0 {
		return number
	}
	return study.FirstComputation
}

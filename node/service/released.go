package service

import (
	"fmt"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/study"
)

// This file serves nodes that run earlier releases of the software.

// lastWithoutForeword is the last release that does not know the keys of study.Foreword.
const lastWithoutForeword = "0.1.0"

// checkKeysKnown refuses a study with keys that release 0.1.0 does not know, if a member runs that release: it would ignore the
// study.
func (s *Service) checkKeysKnown(spec *study.Study) error {
	if spec.Foreword.Keys() == nil {
		return nil
	}

	var old []string
	s.presence.Lock()
	defer s.presence.Unlock()
	for _, party := range s.hospital.Others() {
		if version := s.presence.hellos[party].Version; version == lastWithoutForeword && node.Version != version {
			old = append(old, words.Name(s.hospital.Name(party)))
		}
	}

	if old == nil {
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

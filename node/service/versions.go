package service

import (
	"fmt"
	"slices"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/proposal"
	"consilium/node/study"
	"consilium/protocol"
)

// computes returns the number of what a hospital computes in studies of a kind. Version 0.1.0 sends none.
func (h *hello) computes(kind study.Kind) int {
	if number := h.Computes[kind]; number != 0 {
		return number
	}
	return study.FirstComputation
}

// apart returns the hospitals whose version of the program computes a study differently, by their last hello.
func (s *Service) apart(p *proposal.Study) (set protocol.Set) {
	s.presence.Lock()
	defer s.presence.Unlock()
	for party := range s.presence.hellos {
		if s.isApart(protocol.Party(party), p.Spec.Kind()) {
			set.Add(protocol.Party(party))
		}
	}
	return set
}

// isApart reports the same of one hospital. Its caller has locked s.presence.
func (s *Service) isApart(party protocol.Party, kind study.Kind) bool {
	heard := &s.presence.hellos[party]
	return s.computes != nil && !heard.at.IsZero() && heard.computes(kind) != s.computes[kind]
}

// awaitsVersions says which hospitals have to install another version before a study can begin, or nothing.
func (s *Service) awaitsVersions(p *proposal.Study) string {
	var older, newer []string
	version := "" // of one of the newer, or else of one of the older
	apart := s.apart(p)
	s.presence.Lock()
	defer s.presence.Unlock()
	for _, party := range apart.Parties() {
		heard := &s.presence.hellos[party]
		if heard.computes(p.Spec.Kind()) > s.computes[p.Spec.Kind()] {
			newer, version = append(newer, words.Name(s.hospital.Name(party))), node.ReadableVersion(heard.Version)
		} else if older = append(older, words.Name(s.hospital.Name(party))); len(newer) == 0 {
			version = node.ReadableVersion(heard.Version)
		}
	}
	switch {
	case len(newer) > 0:
		return fmt.Sprintf("It waits until this hospital installs version %s of the program, which %s %s. "+
			"Version %s computes it differently.", version, words.And(newer), words.Plural(len(newer), "has", "have"), node.Version)
	case len(older) > 0:
		return fmt.Sprintf("It waits until %s %s version %s of the program. Version %s computes it differently.",
			words.And(older), words.Plural(len(older), "installs", "install"), node.Version, version)
	}
	return ""
}

// mayRead reports whether a hospital may read a notice. One whose version computes a study differently would begin it: it gets
// approvals when it has upgraded.
func (s *Service) mayRead(party protocol.Party, n *proposal.Notice) bool {
	if n.Statement == nil || n.Statement.Stage == proposal.No || n.Statement.Stage == proposal.Ended {
		return true
	}
	p := s.book.Study(n.Statement.Study)
	s.presence.Lock()
	defer s.presence.Unlock()
	return p == nil || !s.isApart(party, p.Spec.Kind())
}

// readable drops the notices that a hospital may not read yet.
func (s *Service) readable(party protocol.Party, notices []*proposal.Notice) []*proposal.Notice {
	return slices.DeleteFunc(notices, func(n *proposal.Notice) bool { return !s.mayRead(party, n) })
}

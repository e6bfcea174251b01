package service

import (
	"consilium/node/study"
	"consilium/node/study/proposal"
)

// A study of an earlier release goes on only if this release computes what was approved. Otherwise each upgraded node says no to it, as
// it does after another hospital's withdrawal. Its text, record, charge and sets stay as they are, and so does its model so far.

// The reasons for such a no.
const (
	methodIsGone  = proposal.EndedByUpgrade + ", because its method no longer exists"
	lacksDefaults = proposal.EndedByUpgrade + ", because it lacks safeguards that every new study gets. Propose it again from an upgraded hospital"
)

// whyOutdated implements [proposal.Sight.Outdated].
func (s *Service) whyOutdated(p *proposal.Study) string {
	if !p.Spec.IsFromEarlierRelease() {
		return ""
	}
	if p.Spec.Retired() != nil {
		return methodIsGone
	}

	// Weaker settings end only a study that has yet to begin. It may come from a member that has not upgraded.
	if p.Begun() || p.TakePart().Len() > 0 {
		return ""
	}
	lacks, isKnown := s.lacksDefaults[p.ID]
	if !isKnown {
		unsettled, err := p.Proposal.Parse(p.ID)
		read := func(name string) ([]byte, error) { return p.Proposal.Files[name], nil }
		lacks = err == nil && study.LacksDefaults(unsettled, s.hospital.Roster.Thresholds(), read)
		s.lacksDefaults[p.ID] = lacks
	}
	if lacks {
		return lacksDefaults
	}
	return ""
}

// withReplacement adds to the reason of a no by the upgrade what replaces a method that is gone.
func withReplacement(p *proposal.Study, reason string) string {
	if err := p.Spec.Retired(); err != nil && proposal.CauseOf(reason) == proposal.ByUpgrade {
		reason += ": " + err.Error()
	}
	return reason
}

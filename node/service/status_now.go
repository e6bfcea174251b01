package service

import (
	"fmt"
	"strings"

	"consilium/internal/base/words"
	"consilium/node/health"
	"consilium/node/health/condition"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
)

// describeNow returns Listed.Now for a listing whose other fields are complete.
func (s *Service) describeNow(e *catalogue.Entry, l Listed, c condition.Condition, failure localFailure) string {
	study := e.Study
	if d := s.draftOf(study.ID); d != nil {
		if d.Refused != nil {
			return d.Refused.String()
		}
		return fmt.Sprintf("A draft. The other hospitals hear of it when somebody at %s approves it.", s.Members().Self)
	}
	if refusal := s.digestOf(e, l).refusal; refusal != "" {
		return refusal
	}

	now := s.describeState(study, l, c, failure)
	if !l.State.Closed() {
		now = s.addKeyWarning(now, l)
		if warning, retraces := s.retracing.Load(study.ID); retraces && (c.Paused != nil || len(c.LeftOut) > 0) {
			now = addSentence(now, warning.(string))
		}
		if outdated := s.peers.describeOutdated(study); outdated != "" {
			now = addSentence(now, outdated)
		}
	}
	if l.Deleted {
		now += " " + deletedSentence
	}
	return now
}

// addSentence appends a sentence to a text that may lack its full stop, as one that ends with an error does.
func addSentence(text, sentence string) string {
	return strings.TrimSuffix(text, ".") + ". " + sentence
}

// describeState words the state of a proposed study.
func (s *Service) describeState(study *proposal.Study, l Listed, c condition.Condition, failure localFailure) string {
	self := words.Name(s.hospital.Name(s.hospital.Self))
	if failure.Err != nil {
		if failure.Unwritten {
			return "Finished, but " + self + " could not write the results: " + failure.Err.Error()
		}
		return self + " cannot take part yet: " + c.Health.WithRetry(failure.Err.Error())
	}

	end, _ := study.End()
	switch {
	case l.State == proposal.Finished:
		return "Finished."
	case l.State == proposal.Over && end.Reason != "" && l.StoppedAfter > 0:
		return fmt.Sprintf("Stopped after round %d: %s", l.StoppedAfter, l.Ended.Reason)
	case l.State == proposal.Over && end.Reason != "":
		return "Stopped without results: " + l.Ended.Reason
	case l.State == proposal.Over && l.Ended.By == "" && proposal.CauseOf(l.Ended.Reason) == proposal.ByUpgrade:
		return describeOutdatedEnd(study, l.Ended.Reason)
	case l.State == proposal.Over && l.Ended.By != "":
		return strings.TrimSpace(describeEnd(study, l.AskedBy, l.Ended) + " " + describeFutileEnd(l.Decisions))
	case l.State == proposal.Over:
		return describeEnd(study, l.AskedBy, l.Ended)
	case study.Said(s.hospital.Self).FollowsFrom(proposal.ByUpgrade): // the others have yet to follow
		return describeOutdatedEnd(study, study.Said(s.hospital.Self).Reason)
	case s.signer.owesNo(study) && s.signer.awaitsCopies(study):
		return self + " has said no, and sends nothing. After the restore, it tells the others once enough of them are connected."
	case s.signer.owesNo(study):
		return self + " has said no, and sends nothing. It cannot tell the others yet."
	case l.Mine == "":
		return "Waits for your decision."
	case l.Mine == "no" && study.Said(s.hospital.Self).Follows:
		return self + " no longer takes part."
	case l.Mine == "no" && study.By == s.hospital.Self:
		return self + " has stopped it."
	case l.Mine == "no" && study.Said(s.hospital.Self).Begun:
		return self + " has withdrawn."
	case l.Mine == "no":
		return self + " has rejected it."
	case l.State == proposal.Asked:
		return strings.TrimSpace(describeUndecided(l.Decisions) + " " + s.peers.describeUpgrades(study))
		// An upgrade is named as the obstacle only while no study runs here. If this study runs, the book has decided that it can begin
		// without the incompatible hospitals. If another one runs, this one has to wait for it whatever the versions are.
	case l.State == proposal.Waiting && s.running == nil && s.peers.describeUpgrades(study) != "":
		return s.peers.describeUpgrades(study)
	case l.State == proposal.Waiting:
		if blocked := s.describeBlockage(); blocked != "" {
			return "Approved. " + blocked
		}
		if away := words.Names(s.hospital.Roster.Names(s.absentApprovers(study))); len(away) > 0 {
			text := fmt.Sprintf("Approved. The study starts when %s connected.", words.And(away)+words.Plural(len(away), " is", " are"))
			if c.Health != nil && !c.Health.StartsBy.IsZero() {
				text += " " + health.DescribeWait(away, c.Health.StartsBy)
			}
			return text
		}
		for _, other := range s.book.Studies() { // one runs at a time
			if other.State() == proposal.Running {
				return fmt.Sprintf("Approved. The study starts when %s has finished.", other.Name)
			}
		}
		if c.Health.IsStalled() {
			return strings.TrimSpace("Approved, but the study has not started. " + strings.Join(c.Health.Reasons(), " "))
		}
		return "Approved. The study starts now."
	}
	return s.describeProgress(study, c)
}

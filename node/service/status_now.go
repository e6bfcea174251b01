package service

import (
	"fmt"
	"strings"

	"consilium/internal/base/words"
	"consilium/node/health"
	"consilium/node/health/condition"
	"consilium/node/record"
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

// ownNo completes a sentence on a hospital that has left a study which is still open.
var ownNo = map[record.Act]string{
	record.ActFollowed: "no longer takes part.",
	record.ActStopped:  "has stopped it.",
	record.ActWithdrew: "has withdrawn.",
	record.ActRejected: "has rejected it.",
}

// describeUndecided names the hospitals whose decisions are missing. One that is offline may not even have received the proposal.
func (l Listed) describeUndecided() string {
	var offline []string
	for _, d := range l.Decisions {
		if d.Stage == "" && !d.Connected {
			offline = append(offline, words.Name(d.Hospital))
		}
	}

	undecided := words.Names(l.Undecided())
	text := words.And(undecided) + words.Plural(len(undecided), " has", " have") + " not decided yet."
	if len(offline) > 0 {
		text += " " + words.And(offline) + words.Plural(len(offline), " is", " are") + " offline."
	}
	return text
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

	switch {
	case l.Ended != nil:
		return l.Ended.String()
	case l.State == proposal.Finished:
		return "Finished."
	case study.Said(s.hospital.Self).FollowsFrom(proposal.ByUpgrade): // the others have yet to follow
		return (&Ended{Reason: withReplacement(study, study.Said(s.hospital.Self).Reason)}).String()
	case s.signer.owesNo(study) && s.signer.awaitsCopies(study):
		return self + " has said no, and sends nothing. After the restore, it tells the others once enough of them are connected."
	case s.signer.owesNo(study):
		return self + " has said no, and sends nothing. It cannot tell the others yet."
	case l.Mine == "":
		return "Waits for your decision."
	case l.Mine == "no":
		return self + " " + ownNo[l.Decisions[s.hospital.Self-1].Act]
	case l.State == proposal.Asked:
		return strings.TrimSpace(l.describeUndecided() + " " + s.peers.describeUpgrades(study))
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

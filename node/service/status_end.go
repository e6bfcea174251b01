package service

import (
	"cmp"
	"fmt"

	"consilium/internal/base/words"
	"consilium/node/record"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// Ended says how a study has ended that leaves this hospital without results. Lists, pages, the status, the log and the record all take
// their words from it.
type Ended struct {
	By     string     `json:"by"`            // the hospital whose person has said no; empty: none has
	Act    record.Act `json:"act,omitempty"` // what that no means
	Person string     `json:"person"`
	Reason string     `json:"reason"`

	Without string `json:"without,omitempty"` // this hospital, if the others have finished the study

	isAborted bool
	round     int    // of the model that is kept here, or 0
	advice    string // a further sentence
}

const interruptedReason = "the members or their key changed before it ended"

// cause returns a clause such as "rejected by bern". name writes a hospital's name.
func (e *Ended) cause(name func(string) string) string {
	switch {
	case e.By == "":
		return cmp.Or(e.Reason, "too few hospitals take part")
	case e.Act == record.ActStopped:
		return "stopped by " + name(e.By) + ", which proposed it"
	case e.Act == record.ActWithdrew:
		return name(e.By) + " withdrew"
	}
	return "rejected by " + name(e.By)
}

func (e *Ended) String() string {
	text := words.Capital(e.cause(words.Name))
	switch {
	case e.Without != "" && e.round > 0:
		return fmt.Sprintf("The others finished without %s. Its own model is that of round %d, and not the final one.", words.Name(e.Without),
			e.round)
	case e.Without != "":
		return fmt.Sprintf("The others finished without %s.", words.Name(e.Without))
	case e.isAborted && e.round > 0:
		return fmt.Sprintf("Stopped after round %d: %s", e.round, e.Reason)
	case e.isAborted:
		return "Stopped without results: " + e.Reason
	case e.By == "" && e.advice == "":
		text = "Over: " + e.cause(words.Name) + "."
	case e.By == "" || e.Reason == "":
		text += "."
	default:
		text += ": “" + e.Reason + "”"
	}

	if e.advice != "" {
		text += " " + e.advice
	}
	return text
}

// endOf returns Listed.Ended for a listing that has its decisions and its results.
func (s *Service) endOf(e *catalogue.Entry, l Listed) *Ended {
	var end *Ended
	switch hasResults := l.Results != "" && l.StoppedAfter == 0; {
	case l.State == proposal.Over:
		end = s.whyOver(e)
	case l.State != proposal.Finished || hasResults || e.Study.MayRead(e.Self) && !s.signer.owesNo(e.Study):
		return nil
	default:
		end = &Ended{Without: e.Roster.Name(e.Self)}
		if d := l.Decisions[e.Self-1]; d.Stage == proposal.No && !d.Follows {
			end.By, end.Act, end.Person, end.Reason = d.Hospital, d.Act, d.Person, d.Reason
		}
	}
	end.round = l.StoppedAfter
	return end
}

// whyOver returns why a study has ended without results for all. It prefers the reason for an abort, then the proposer's stop, then
// the first no of a person in roster order, and then the no of a node.
func (s *Service) whyOver(e *catalogue.Entry) *Ended {
	study := e.Study
	if e.Earlier && !study.State().Closed() {
		return &Ended{Reason: interruptedReason, advice: "Propose it again."}
	}
	if why := whyAborted(s.hospital.Home, study); why != "" {
		return &Ended{Reason: why, isAborted: true}
	}

	end, byNode, wayOut := &Ended{}, "", ""
	for _, party := range protocol.AllOf(len(e.Roster.Members)).Parties() {
		switch said := study.Said(party); {
		case said == nil || said.Stage != proposal.No:
		case !said.Follows && (end.By == "" || party == study.By):
			end = &Ended{By: e.Roster.Name(party), Act: s.actOf(e, party), Person: said.Person, Reason: said.Reason}
		case said.FollowsFrom(proposal.ByLeaver):
			byNode, wayOut = said.Reason, cmp.Or(wayOut, describeFutileEnd(said.Reason))
		case said.Follows && byNode == "", said.FollowsFrom(proposal.ByFailure), said.FollowsFrom(proposal.ByUpgrade): // others only followed
			byNode = said.Reason
		}
	}

	if end.By == "" {
		return &Ended{Reason: withReplacement(study, byNode)}
	}
	end.advice = wayOut
	return end
}

// actOf returns the meaning of a hospital's latest statement, which must exist. A no replaces the approval among the notices, so only the
// record shows a withdrawal before the start.
func (s *Service) actOf(e *catalogue.Entry, party protocol.Party) record.Act {
	switch said := e.Study.Said(party); {
	case said.Stage != proposal.No:
		return record.ActApproved
	case said.Follows:
		return record.ActFollowed
	case party == e.Study.By:
		return record.ActStopped
	case said.Begun || s.facts.approved[approver{e.Hash, e.Roster.Name(party)}]:
		return record.ActWithdrew
	}
	return record.ActRejected
}

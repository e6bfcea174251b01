package service

import (
	"cmp"
	"slices"

	"consilium/internal/node/catalogue"
	"consilium/internal/node/noticelog"
	"consilium/node/internal/restore"
	"consilium/node/proposal"
	"consilium/node/record"
	"consilium/protocol"
)

// A hospital that gets a study's result records the end with its own notice. This file records every other end: of a study that was
// rejected or stopped, that went on without this hospital, that a new roster has interrupted, or whose proposal is lost or
// replaced.

// recordEnds writes the ends that the audit record lacks.
func (s *Service) recordEnds() {
	for _, e := range s.epochs() {
		for _, p := range e.book.Studies() {
			s.facts.noteIfOpen(p, e.book)
			if s.backlog.blocked != nil || !s.facts.lacksEnd(p) || !s.endsUnannounced(e, p) {
				continue
			}

			entry := catalogue.Epoch{Roster: e.roster, Self: e.self, Earlier: e.book != s.book}.Entries(p)[0]
			event := record.Event{Kind: record.Ended, Study: p.Name, Hash: p.ID.String(), Reason: s.reasonForRecord(entry)}

			// Only the reason of an abort is part of the result. Any other follows from the notices or the roster, and readers may have it.
			event.Follows = event.Reason != "" && whyAborted(s.hospital.Home, p) == ""
			if err := s.backlog.unlessBlocked(func() error { return s.facts.add(event) }); err != nil {
				s.hospital.Logger.Debug("write the record", "error", err) // the next pass tries again
				return
			}
			s.signer.headUnconfirmed = s.signer.headUnconfirmed || hasBegun(p, e.self)
		}
	}
}

// lacksEnd reports whether the record has no end of a study, or one that has proved wrong: the news that a member has the result can
// arrive after a stop or a change of members.
func (f *facts) lacksEnd(p *proposal.Study) bool {
	id := p.ID.String()
	return f.unended[id] || f.unfinished[id] && p.State() == proposal.Finished
}

// noteIfOpen remembers an unended study for addReplacements.
func (f *facts) noteIfOpen(p *proposal.Study, book *proposal.Book) {
	if f.unended[p.ID.String()] {
		f.open[p] = book
	}
}

// addReplacements records the end of each open study that its book has dropped for a later proposal. All books drop its notices with it,
// so a hospital that was offline never hears that it was stopped.
func (f *facts) addReplacements() error {
	for p, book := range f.open {
		id := p.ID.String()
		if f.unended[id] && book.Study(p.ID) == nil {
			event := record.Event{Kind: record.Ended, Study: p.Name, Hash: id, Reason: "a later proposal replaced it", Follows: true}
			if err := f.add(event); err != nil {
				return err
			}
		}
		if !f.unended[id] {
			delete(f.open, p)
		}
	}
	return nil
}

// recordLostProposals writes the end of each proposal that damage to the notices has destroyed before it reached a peer. That is known
// only once every member has sent its copies.
func (s *Service) recordLostProposals() {
	if len(s.facts.unanswered) == 0 || s.backlog.blocked != nil || !s.hasCopiesOfAll() {
		return
	}

	_, wasRestored := restore.Latest(s.hospital.Home) // a backup leaves out a torn last line, and so hides that damage
	mayHaveLost := wasRestored || noticelog.WasDamaged(s.hospital.Home)
	for _, asked := range s.facts.unanswered {
		if !s.facts.unended[asked.Hash] || s.holdsProposal(asked.Hash) || !mayHaveLost {
			continue
		}

		event := record.Event{
			Kind:    record.Ended,
			Study:   asked.Study,
			Hash:    asked.Hash,
			Reason:  "its proposal is lost, and no member has sent a copy",
			Follows: true,
		}
		if err := s.backlog.unlessBlocked(func() error { return s.facts.add(event) }); err != nil || s.backlog.blocked != nil {
			s.hospital.Logger.Debug("write the record", "error", err) // the next pass tries again
			return
		}
	}
	s.facts.unanswered = nil
}

// hasCopiesOfAll reports whether every other member has been asked for its notices, in all epochs.
func (s *Service) hasCopiesOfAll() bool {
	others := protocol.NewSet(s.hospital.Others()...)
	return others.Within(s.peers.presence.everSynced()) && (len(s.history) == 0 || others.Within(s.historyAsked))
}

// holdsProposal reports whether the book of any epoch has the study with an ID in hexadecimal.
func (s *Service) holdsProposal(id string) bool {
	return slices.ContainsFunc(s.epochs(), func(e *epoch) bool {
		return slices.ContainsFunc(e.book.Studies(), func(p *proposal.Study) bool { return p.ID.String() == id })
	})
}

// unansweredProposals returns the recorded proposals of a hospital that it has not stopped, and that no other has answered.
func unansweredProposals(past []record.Event, hospital string) (asked []record.Event) {
	for _, e := range past {
		switch {
		case e.Kind == record.Asked && e.Hospital == hospital:
			asked = append(asked, e)
		case e.Kind == record.Answered && (e.Hospital != hospital || e.Answer == "no"):
			asked = slices.DeleteFunc(asked, func(a record.Event) bool { return a.Hash == e.Hash })
		}
	}
	return asked
}

// endsUnannounced reports whether a study has ended, and this hospital will sign no further notice of that.
func (s *Service) endsUnannounced(e *epoch, p *proposal.Study) bool {
	if e.book == s.book {
		_, hasResult := p.End()
		isComputing := s.running != nil && s.running.study == p
		mine := p.Said(e.self)
		isSigned := mine != nil && mine.Stage == proposal.Ended // a restore has lost the line, and a peer has sent the notice back
		return p.State().Closed() && !isComputing && (!hasResult || !p.MayRead(e.self) || isSigned)
	}

	// A hospital that was offline learns from a member of that epoch how its studies have ended.
	wasMember := func(party protocol.Party) bool { return e.partyOf(s.hospital, party) != 0 }
	return p.State().Closed() || slices.ContainsFunc(s.historyAsked.Parties(), wasMember) && !s.awaitsHistory()
}

// reasonForRecord returns why a study has ended without results, or "" if it has finished.
func (s *Service) reasonForRecord(e *catalogue.Entry) string {
	switch state := e.Study.State(); {
	case state == proposal.Finished:
		return ""
	case !state.Closed():
		return "the members or their key changed before it ended"
	}

	var reason string
	switch end := s.describeEnding(e); {
	case end.By == "":
		reason = cmp.Or(end.Reason, "too few hospitals take part")
	case end.By == e.Roster.Name(e.Study.By):
		reason = "stopped by " + end.By + ", which proposed it"
	case end.Begun:
		reason = end.By + " withdrew"
	default:
		reason = "rejected by " + end.By
	}

	if isStoppedTraining(e.Study, e.Self) {
		reason += "; any model that it had trained by then is kept"
	}
	return reason
}

// skipEarlierEnds keeps recordEnds from dating to today the studies that were closed before this run, and whose end the record has in
// the form of this hospital's no. Releases up to 0.11.0 wrote nothing else. It notes the other unended studies as open.
func (f *facts) skipEarlierEnds(epochs []*epoch) {
	for _, e := range epochs {
		for _, p := range e.book.Studies() {
			if _, isRejected := f.rejection(p); isRejected && p.State().Closed() {
				delete(f.unended, p.ID.String())
			}
			f.noteIfOpen(p, e.book)
		}
	}
}

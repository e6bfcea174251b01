package service

import (
	"maps"
	"slices"

	"consilium/node/record"
	"consilium/node/store"
	"consilium/node/study/catalogue"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// A hospital that gets a study's result records the end with its own notice. This file records every other end: of a study that was
// rejected or stopped, that went on without this hospital, that a new roster has interrupted, or whose proposal is lost or
// replaced.

// recordEnds writes the ends that the audit record lacks.
func (s *Service) recordEnds() {
	if err := s.backlog.unlessBlocked(func() error { return s.facts.addDropped(s.epochs(), s.hasCopiesOfAll()) }); err != nil {
		s.hospital.Logger.Debug("write the record", "error", err) // the next pass tries again
	}

	for _, e := range s.epochs() {
		for _, p := range e.book.Studies() {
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
	return f.unended[id] != nil || f.unfinished[id] && p.State() == proposal.Finished
}

// unendedStudy is a study of which the record has the proposal, and no end.
type unendedStudy struct {
	name         string
	wasHeld      bool // by a book, during this run
	isUnanswered bool // this hospital proposed it before this run, has not stopped it, and no other member has answered it
}

// addDropped records the end of each unended study that no book holds.
//
// If a book has held it, a later proposal has replaced it. All books drop its notices with it, so a hospital that was offline never hears
// that it was stopped. Otherwise damage to the notices may have destroyed it before it reached a peer, which is known only once the books
// have the copies of all members.
func (f *facts) addDropped(epochs []*epoch, hasAllCopies bool) error {
	if len(f.unended) == 0 {
		return nil
	}

	held := map[string]bool{}
	for _, e := range epochs {
		for _, p := range e.book.Studies() {
			held[p.ID.String()] = true
		}
	}

	for _, id := range slices.Sorted(maps.Keys(f.unended)) {
		study := f.unended[id]
		end := record.Event{Kind: record.Ended, Study: study.name, Hash: id, Follows: true}
		switch {
		case held[id]:
			study.wasHeld = true
			continue
		case study.wasHeld:
			end.Reason = "a later proposal replaced it"
		case study.isUnanswered && hasAllCopies && mayHaveLostNotices(f.hospital.Home):
			end.Reason = "its proposal is lost, and no member has sent a copy"
		default:
			continue
		}

		if err := f.add(end); err != nil {
			return err
		}
	}
	return nil
}

func mayHaveLostNotices(home string) bool {
	_, wasRestored := store.LatestRestore(home) // a backup leaves out a torn last line, and so hides that damage
	return wasRestored || noticelog.WasDamaged(home)
}

// noteUnanswered sets isUnanswered from the events of earlier runs.
func (f *facts) noteUnanswered(past []record.Event) {
	for _, e := range past {
		isOwn := e.Hospital == f.hospital.Name(f.hospital.Self)
		switch study := f.unended[e.Hash]; {
		case study == nil:
		case e.Kind == record.Asked:
			study.isUnanswered = isOwn
		case e.Kind == record.Answered && (!isOwn || e.Answer == "no"):
			study.isUnanswered = false
		}
	}
}

// hasCopiesOfAll reports whether every other member has been asked for its notices, in all epochs.
func (s *Service) hasCopiesOfAll() bool {
	others := protocol.NewSet(s.hospital.Others()...)
	return others.Within(s.peers.presence.everSynced()) && (len(s.history) == 0 || others.Within(s.historyAsked))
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
	if e.Study.State() == proposal.Finished {
		return ""
	}

	reason := s.whyOver(e).cause(func(name string) string { return name })
	if isStoppedTraining(e.Study, e.Self) {
		reason += "; any model that it had trained by then is kept"
	}
	return reason
}

// skipEarlierEnds keeps recordEnds from dating to today the studies that were closed before this run, and whose end the record has in
// the form of this hospital's no. Releases up to 0.11.0 wrote nothing else. It notes that the other unended studies are held.
func (f *facts) skipEarlierEnds(epochs []*epoch) {
	for _, e := range epochs {
		for _, p := range e.book.Studies() {
			if _, isRejected := f.rejection(p); isRejected && p.State().Closed() {
				delete(f.unended, p.ID.String())
			}
			if study := f.unended[p.ID.String()]; study != nil {
				study.wasHeld = true
			}
		}
	}
}

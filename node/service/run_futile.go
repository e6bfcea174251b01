package service

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/words"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// A no is final, so a round that needs the hospital which gave it never ends. Each node then withdraws by itself. That is final too, so the
// node first allows for what may still be on its way.
const (
	lastDealGrace  = 10 * time.Second // for that hospital's last deal, or the news that the others are in a later round
	lastVotesGrace = 2 * time.Minute  // for the views in which the others may yet give the round up
)

// futility records since when a round has waited for a hospital that has said no.
type futility struct {
	round uint64
	since time.Time // zero while it has not
}

// observe returns for how long a round has been futile.
func (f *futility) observe(round uint64, now time.Time) time.Duration {
	if f.since.IsZero() || f.round != round {
		*f = futility{round, now}
	}
	return now.Sub(f.since)
}

// neededLeavers returns the hospitals that have said no, and without which a study's round cannot end. byEarlierSum reports that the guard
// against differencing requires them. Otherwise the round needs their shares or their votes.
func (s *Service) neededLeavers(study *proposal.Study) (names []string, byEarlierSum bool) {
	at := s.lifeOf(study).Progress()
	if at == nil {
		return nil, false
	}

	var left protocol.Set
	for _, p := range s.hospital.Others() {
		if said := study.Said(p); said == nil || said.Stage != proposal.No {
			continue
		}
		left.Add(p)
		if at.Missed != nil && at.Missed.Waits() && slices.Contains(at.Missed.Hospitals, s.hospital.Name(p)) {
			names = append(names, s.hospital.Name(p))
		}
	}

	// An earlier sum requires each of its hospitals, whereas any one of the indispensable may be enough.
	if names == nil && at.Status.Indispensable.Within(left) {
		return s.hospital.Roster.Names(at.Status.Indispensable.Parties()), false
	}
	return names, names != nil
}

// leaveFutileStudy withdraws from the running study if its round needs a hospital that has left it for good.
func (s *Service) leaveFutileStudy() {
	r := s.running
	if r == nil {
		return
	}

	// Without a quorum in reach, this hospital may merely be behind.
	at := r.life.Progress()
	leavers, byEarlierSum := s.neededLeavers(r.study)
	if at == nil || len(leavers) == 0 || s.visits.quorumSince.IsZero() || s.backlog.blocked != nil {
		r.futility = futility{}
		return
	}

	names := words.And(words.Names(leavers))
	grace := lastVotesGrace
	reason := fmt.Sprintf("%s. The open round cannot end without %s. Propose the study again", proposal.NeedsLeaver, names)
	if byEarlierSum {
		grace = lastDealGrace
		reason = fmt.Sprintf("%s. An earlier sum included %s. Propose it again with the approval of %[2]s", proposal.NeedsLeaver, names)
	}

	if r.futility.observe(at.Round, time.Now()) >= grace {
		s.suspendStudy()
		failureHandler{s.hospital, s.book, s.signer}.withdraw(r.study, errors.New(reason), reason)
	}
}

// describeFutility says that a study waits for hospitals that have said no, or returns "".
func (s *Service) describeFutility(study *proposal.Study) string {
	leavers, _ := s.neededLeavers(study)
	if len(leavers) == 0 {
		return ""
	}
	return fmt.Sprintf("Paused: this round needs %s, which %s no further part. The study will end by itself.",
		words.And(words.Names(leavers)), words.Plural(len(leavers), "takes", "take"))
}

// describeFutileEnd returns the sentences with the way out, given the reason of a node that has left a futile study.
func describeFutileEnd(reason string) string {
	_, why, _ := strings.Cut(reason, proposal.CouldNotCompute)
	return words.Capital(why) + "."
}

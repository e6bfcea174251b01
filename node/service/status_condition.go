package service

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/health"
	"consilium/node/health/condition"
	"consilium/node/study"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// conditionOf returns the condition of a study that this hospital has approved, if it is running or should start. For any other it
// returns the zero value. It runs in the main loop.
func (s *Service) conditionOf(study *proposal.Study) condition.Condition {
	state := study.State()
	if state != proposal.Running && state != proposal.Waiting || !study.Approved().Has(s.hospital.Self) || s.signer.owesNo(study) ||
		s.holdOf(study) != nil {
		return condition.Condition{}
	}

	life := s.lifeOf(study)
	view := s.membersOf(study)
	isHeldBack := s.running == nil && s.backlog.blocked != nil && life.Failure().Err == nil
	if isHeldBack {
		view.Failure = s.backlog.describeBlock()
		view.Failing.Add(s.hospital.Self)
	}

	view.NoteOutage(s.outageOf(study))

	c := life.Condition(view, time.Now())
	if c.Health != nil {
		c.Health.Retry = s.describeRetry(study)
	}
	if isHeldBack { // the number of hospitals online is not the cause
		c.Paused = nil
		c.Waiting = nil
	}
	if state == proposal.Waiting { // only a running study counts as paused
		c = condition.Condition{Health: c.Health}
		if c.Health != nil && len(c.Health.Awaited) > 0 && s.waitsUntil(study).After(s.visits.now) {
			c.Health.StartsBy = s.waitsUntil(study).UTC()
		}
	}
	if s.isQueued(study) {
		life.Queue()
		c.Health = nil
	}
	if s.continuesWithoutUs(study) {
		// This hospital alone sees too few compatible ones. The study itself is not paused.
		c.Paused = nil
		c.Waiting = nil
		c.Health = nil
	}
	return c
}

// describeRetry says when this hospital's program is started again, or returns "" unless the study waits for that.
func (s *Service) describeRetry(study *proposal.Study) string {
	failure := s.lifeOf(study).Failure()
	held, isHeld := errors.AsType[*health.OutageError](s.outageOf(study))
	if !isHeld && !isOutage(failure.Err) {
		return ""
	}

	due := failure.Due()
	if isHeld {
		due = held.Retry // zero for the first attempts, which follow each other without a pause
	}
	return formatRetry(study.Name, due) + "."
}

// formatRetry returns a sentence without its full stop. due is zero if it is not known.
func formatRetry(study string, due time.Time) string {
	when := "within five minutes" // the longest backoff
	if !due.IsZero() {
		when = "at " + due.Format("15:04:05 MST")
	}
	return fmt.Sprintf("The program is retried %s, or at once by `hospital-node study approve %s`", when, study)
}

// describeBlock says why this hospital can neither sign nor begin a study at present.
func (b *backlog) describeBlock() string {
	return cmp.Or(node.NoRoom(b.hospital.Home, b.blocked), b.blocked.Error())
}

// isQueued reports whether a study has to wait for another, since only one runs at a time.
func (s *Service) isQueued(study *proposal.Study) bool {
	isRunning := func(other *proposal.Study) bool { return other.State() == proposal.Running }
	return s.running != nil && s.running.study != study || !isRunning(study) && slices.ContainsFunc(s.book.Studies(), isRunning)
}

// membersOf returns which hospitals could compute a study now.
func (s *Service) membersOf(study *proposal.Study) condition.View {
	view := condition.View{
		Roster:       s.hospital.Roster,
		Self:         s.hospital.Self,
		Participants: study.Approved(),
		Online:       s.peers.reachable(),
		Incompatible: s.peers.incompatible(study),
		Smallest:     study.Spec.MinMembers(s.hospital.Roster.Thresholds()),
		Scheme:       study.Spec.Scheme,
		Failing:      s.peers.presence.failing(study.ID, s.hospital.Connected()),
		Study:        study.Name,
		MaxStep:      condition.MaxStep(study.Spec),
	}
	if t := study.Spec.RoundThresholds(s.hospital.Roster.Thresholds()); t.SafeQuorum {
		view.Smallest = max(view.Smallest, t.SmallestSet())
	}
	// Every sum of such a study needs all hospitals.
	if study.Whole {
		view.Smallest = s.hospital.Parties()
	}
	return view
}

// continuesWithoutUs reports whether enough hospitals of another release are online to run a study among themselves. That happens to
// the first hospital that upgrades during a training, and to the last one that has not.
func (s *Service) continuesWithoutUs(study *proposal.Study) bool {
	view := s.membersOf(study)
	needed := condition.Needed(s.hospital.Roster.Thresholds(), view.Smallest)

	s.peers.presence.Lock()
	defer s.peers.presence.Unlock()
	byComputation := map[int]int{}
	for _, party := range view.Participants.And(view.Online).And(view.Incompatible).Parties() {
		number := s.peers.presence.hellos[party].Computes[study.Spec.Kind()]
		if byComputation[number]++; byComputation[number] >= needed {
			return study.State() == proposal.Running
		}
	}
	return false
}

// describeProgress reports how far a running study has come here.
func (s *Service) describeProgress(study *proposal.Study, c condition.Condition) string {
	if s.continuesWithoutUs(study) {
		return s.peers.describeExclusion(study)
	}

	// The others have begun and nothing runs here, so the versions keep this hospital out. A pause names them itself, below.
	if upgrades := s.peers.describeUpgrades(study); upgrades != "" && s.running == nil && c.Paused == nil {
		return upgrades
	}

	round, known := s.describeRound(study, c)
	if c.Paused != nil {
		if isStranded(s.hospital) {
			return strandedAdvice
		}
		if futile := s.describeFutility(study); futile != "" {
			return futile
		}
		if !known {
			round = "It"
		}
		if len(c.Paused.Incompatible) > 0 {
			return c.Paused.String() + " " + s.peers.describeUpgrades(study)
		}
		if c.Paused.Indispensable || c.Paused.Exhausted {
			return c.Paused.Sentences(round) + " " + s.describeWayOut(study)
		}
		if study.Whole {
			return c.Paused.Sentences(round) + " " + s.describeStop(study)
		}
		return c.Paused.Sentences(round) + describeRetryThere(study, c.Paused)
	}

	if known && len(c.Waiting) > 0 { // clients match "Round 12" and ", waiting for "
		round += ", waiting for " + words.And(words.Names(s.hospital.Roster.Names(c.Waiting)))
	}
	text := strings.TrimSpace(round + ". " + s.peers.describeLeftOut(study, protocol.NewSet(c.Waiting...)))
	if c.Health.IsStalled() {
		text += " The study is stalled."
		if len(s.attachments.MissingBlobs(study.Spec)) > 0 {
			text += " If no hospital has the files any more, waiting will not help. " + s.describeStop(study)
		}
	}
	for _, out := range c.LeftOut {
		text += " " + out.String()
	}
	return text
}

// describeRetryThere returns a further sentence on a pause for which another hospital's program may be to blame, or "".
func describeRetryThere(p *proposal.Study, paused *health.Pause) string {
	if len(paused.Failing) == 0 || p.Spec.Kind() != study.Program {
		return ""
	}
	return " " + formatRetry(p.Name, time.Time{}) + " there."
}

// describeBlockage names the paused study for which all approved ones wait, or returns "".
func (s *Service) describeBlockage() string {
	for _, other := range s.book.Studies() {
		paused := s.conditionOf(other).Paused
		if paused == nil {
			continue
		}

		text := fmt.Sprintf("The study starts when %s has finished, which is paused. ", other.Name)
		if len(paused.Failing) > 0 && other.Spec.Kind() == study.Program {
			text += fmt.Sprintf("A hospital whose program keeps failing gives up %s once another study has waited there for %.0f minutes. ",
				other.Name, health.MaxBlockingOutage.Minutes())
		}
		return text + s.describeStop(other)
	}
	return ""
}

// strandedAdvice takes the place of every advice to stop a study. That would be a withdrawal, and forfeit the results.
const strandedAdvice = "The members have changed, and the others have left the paused study behind. Do not stop it. " +
	"This hospital gets any results once it has the new roster: `hospital-node status` says what is missing."

// isStranded reports whether the other hospitals have moved on to a later roster.
func isStranded(h *node.Hospital) bool { return noticelog.IsStranded(h.Home, h.Name(h.Self)) }

// describeStop says how to end a paused study. Any hospital can end one that needs all of them, and the proposer any other.
func (s *Service) describeStop(study *proposal.Study) string {
	if isStranded(s.hospital) {
		return strandedAdvice
	}

	command := "`hospital-node study stop " + study.Name + "`"
	if study.Whole || study.By == s.hospital.Self {
		return "If it cannot go on, end it with " + command + "."
	}
	return fmt.Sprintf("If it cannot go on, %s can end it with %s.", words.Name(s.hospital.Name(study.By)), command)
}

// describeRound names the round of a study as people count it. If there is none, known is false and the text says what happens.
func (s *Service) describeRound(study *proposal.Study, c condition.Condition) (text string, known bool) {
	r := s.running
	if r == nil || r.study.ID != study.ID {
		return "Running", false
	}

	switch at := r.life.Progress(); {
	case at == nil && len(s.attachments.MissingBlobs(study.Spec)) > 0:
		return "Fetching the program's files from the other hospitals", false
	case at == nil:
		return "Running", false
		// A training on shares reports the epochs that it has finished, of a number that is fixed in advance.
	case at.OnShares && !at.Early && at.Round > 0:
		return fmt.Sprintf("Step %d of %d is done", at.Round, at.Last), false
	default:
		return fmt.Sprintf("Round %d", cmp.Or(uint64(c.TrainingRound), at.Round)), true
	}
}

// describeWayOut says how to go on from a round that may never end.
func (s *Service) describeWayOut(stuck *proposal.Study) string {
	if isStranded(s.hospital) {
		return strandedAdvice
	}

	text := s.describeStop(stuck)
	if stuck.Spec.Kind() == study.Program {
		text += fmt.Sprintf(" A new study with `start = %q` continues from its model.", stuck.Name)
	}
	if stuck.Spec.Privacy != nil {
		text += " A new study is charged to the privacy budget again."
	}
	return text
}

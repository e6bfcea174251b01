package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"consilium/internal/base/clock"
	"consilium/internal/base/words"
	"consilium/model"
	"consilium/node"
	"consilium/node/health/condition"
	"consilium/node/rounds"
	"consilium/node/trainer"
	"consilium/protocol"
)

// Follower shows people at a terminal how far a job is, which hospitals it waits for, and why.
type Follower struct {
	Hospital *node.Hospital
	Timeout  time.Duration // for a round or, on shares, for the whole study; 0: no limit
	Say      func(format string, args ...any)
	Brief    bool // shows only some of many rounds: a program's may be thousands

	mu    sync.Mutex
	last  Progress
	since time.Time // when the round began
	begun time.Time
	first uint64 // Round at the start of a training on shares
	ended int    // rounds since begun, which may be fewer than the study has had
	told  string // hospitals in the last sum that was shown

	condition condition.Tracker
}

// Run calls f, which runs a job, and reports on its progress. It gives up after the Timeout with a *QuorumError or, on shares,
// context.DeadlineExceeded.
func (p *Follower) Run(ctx context.Context, f func(context.Context) (*Outcome, error)) (*Outcome, error) {
	ctx, giveUp := context.WithCancelCause(ctx)
	watched := make(chan struct{})
	go func() { defer close(watched); p.watch(ctx, giveUp) }()
	o, err := f(ctx)
	cause := context.Cause(ctx)
	giveUp(nil)
	<-watched

	if slow := (*QuorumError)(nil); errors.As(cause, &slow) || errors.Is(cause, errTooLong) {
		return nil, cause
	}
	return o, err
}

// Step records a step, and shows finished rounds.
func (p *Follower) Step(s Progress) {
	p.condition.Observe(s.Progress, time.Now())

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.begun.IsZero() {
		p.begun = time.Now()
		p.first = s.Round
	}
	if s.Round != p.last.Round || s.OnShares && s.Step != p.last.Step || p.since.IsZero() {
		p.since = time.Now()
		if s.OnShares {
			p.showShares(s)
		}
	}
	p.last = s
	if s.Finished != nil {
		p.showRound(s)
	}
}

// showShares shows how far a study on shares is.
func (p *Follower) showShares(s Progress) {
	at := ""
	left := ""
	if s.Step == model.StepTrain && !s.Early {
		at = fmt.Sprintf("%d of %d rounds", s.Round, s.Last)
		if done := time.Duration(s.Round - p.first); done > 0 && s.Round < s.Last {
			left = fmt.Sprintf("  %v left", (time.Since(p.begun) * time.Duration(s.Last-s.Round) / done).Round(time.Second))
		}
	}
	p.Say("%-12s %-16s %9s sent%s", s.Step, at, words.Bytes(s.Sent), left)
}

// Of a study with more than maxRoundsShown rounds, a brief Follower prints every 25th, and each in which the set of hospitals changes.
const maxRoundsShown, everyRound = 100, 25

// showRound shows a finished round.
func (p *Follower) showRound(s Progress) {
	r := s.Finished
	left := ""
	p.ended++
	if done := r.Round + 1; done <= s.Last && !s.Early { // rounds are numbered from 0; the estimate uses their mean duration in this run
		each := time.Since(p.begun) / time.Duration(p.ended)
		left = ", " + words.TimeLeft(each*time.Duration(s.Last+1-done))
	}

	all := protocol.AllOf(p.Hospital.Parties()).Parties()
	text := "sum of " + words.Listed(p.Hospital.Roster.Names(r.Included), p.Hospital.Roster.Names(all))
	switch brief := p.Brief && s.Last > maxRoundsShown; {
	case r.Unopened != "" && trainer.SumsMetrics(r.Step):
		text = "no sum, so its metrics are empty"
	case r.Unopened != "":
		text = "NO SUM, the step is repeated"
	case brief && trainer.SumsMetrics(r.Step):
		return
	}

	if p.Brief && s.Last > maxRoundsShown && r.Step == model.StepTrain && text == p.told && r.Trains%everyRound != 0 {
		return
	}
	p.told = text
	p.Say("%-15s %5.0f ms  %s%s", roundLabel(s), 1000*r.Seconds, text, left)
}

// roundLabel names a finished round. Only training rounds are numbered; those of a task have the protocol's numbers.
func roundLabel(s Progress) string {
	number := cmp.Or(s.Finished.Trains, int(s.Finished.Round))
	switch {
	case s.Finished.Step != model.StepTrain && s.Finished.Trains == 0:
		return s.Finished.Step
	case s.trainingRounds == 0 && s.Finished.Trains == 0: // a round of nnet after its training
		return model.StepEvaluate
	case s.trainingRounds == 0:
		return fmt.Sprintf("round %d", number)
	}
	return fmt.Sprintf("round %d/%d", number, max(number, s.trainingRounds))
}

// errTooLong ends a study on shares that has reached the Timeout.
var errTooLong = fmt.Errorf("the study is not over: %w", context.DeadlineExceeded)

// QuorumError says that this node stopped waiting for a quorum.
type QuorumError struct {
	phase   string
	round   uint64
	missing []string
	missed  *rounds.SetError // the hospitals that the round needs, or nil
}

func (e *QuorumError) Error() string {
	if e.missed != nil {
		return e.missed.Error()
	}
	return fmt.Sprintf("quorum not reached in phase %s of round %d: waiting for %s", e.phase, e.round, strings.Join(e.missing, ", "))
}

// slow reports whether the current round takes long. A finished study waits for no hospital.
func (p *Follower) slow() (last Progress, since time.Time, slow bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	over := p.since.IsZero() || p.last.Finished != nil || p.last.Complete || p.last.Ended != nil
	return p.last, p.since, !over && time.Since(p.since) >= 3*time.Second
}

const staying = "The study is finished. This node stays for slower hospitals; Ctrl-C ends it."

// watch names the missing hospitals when a round takes long. It stops the job at the Timeout.
func (p *Follower) watch(ctx context.Context, giveUp context.CancelCauseFunc) {
	told := ""
	started := time.Now()
	for range clock.Ticks(ctx, time.Second) {
		last, since, slow := p.slow()
		if last.Complete && time.Since(since) >= 2*time.Second && told != staying {
			told = staying
			p.Say("%s", staying)
		}
		if !slow {
			continue
		}

		names := p.Hospital.Roster.Names(last.Status.Waiting)
		if p.Timeout > 0 && last.OnShares && time.Since(started) >= p.Timeout {
			giveUp(fmt.Errorf("timed out after %v: %w. Start the missing hospitals again, and this one", p.Timeout, errTooLong))
			return
		}
		if p.Timeout > 0 && !last.OnShares && time.Since(since) >= p.Timeout {
			giveUp(&QuorumError{last.Phase.String(), last.Round, names, last.Missed})
			return
		}
		if line := p.describeWait(last); line != told && line != "" {
			p.Say("%s", line)
			told = line
		}
	}
}

// describeWait says whom a slow round waits for, or returns "".
func (p *Follower) describeWait(last Progress) string {
	c := p.condition.Condition(condition.Direct(p.Hospital, last.scheme), time.Now())
	names := p.Hospital.Roster.Names(c.Waiting)
	if last.Missed != nil && len(names) == 0 {
		names = last.Missed.Hospitals
	}
	if len(names) == 0 {
		return ""
	}

	line := "waiting for " + p.describeMissing(names, last.Status)
	if last.Missed != nil {
		line += "; " + last.Missed.Earlier()
	}

	round := cmp.Or(uint64(c.TrainingRound), last.Round)
	switch {
	case c.Paused != nil && !c.Paused.Until.IsZero():
		return fmt.Sprintf("%s It is %s", c.Paused, line)
	case !last.OnShares && last.Round == 0 && last.Phase == protocol.Describe:
		return "Not started yet: " + line
	case c.Paused != nil && c.Paused.IsFinal():
		return c.Paused.String() + " Stop this run at every hospital, and run the study again under another name."
	case c.Paused != nil:
		return fmt.Sprintf("%s Round %d is %s", c.Paused, round, line)
	case last.OnShares:
		return "paused: " + line
	}
	return fmt.Sprintf("Round %d: %s", round, line)
}

// describeMissing names the hospitals that a phase waits for, and says why as far as this node knows.
func (p *Follower) describeMissing(names []string, s protocol.Status) string {
	list := slices.Clone(names)
	for i, m := range p.Hospital.Roster.Members {
		at := slices.Index(names, m.Name)
		party := protocol.Party(i + 1)
		if at < 0 {
			continue
		}
		list[at] = describePeer(p.Hospital, party)
		if s.Training.Has(party) {
			list[at] += " (it is still training)"
		}
	}
	return strings.Join(list, ", ")
}

// describePeer returns a hospital's name, and why it cannot be reached.
func describePeer(home *node.Hospital, party protocol.Party) string {
	if why := home.Unreachable(party); why != "" {
		return home.Name(party) + " (" + why + ")"
	}
	return home.Name(party)
}

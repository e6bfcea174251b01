package page

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/model/privacy"
	"consilium/node/budget"
	"consilium/node/results/resultdir"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

type nowView struct {
	Hospital string
	ReadOnly bool
	Waiting  []waitingView
	Running  []runningLine
	Next     []studyLine
	Finished []studyLine
	Ended    []studyLine // recent studies that were rejected or stopped
	Changed  string      // what is wrong with the record
	Budget   []string    // what is spent of it, and what remains
	Ceremony []string    // how far the making of a joint key is
	Away     string      // the members that this node cannot reach
	Any      bool
}

type waitingView struct {
	ID, Title, By, Purpose string
	Uses                   string // how many patients
	Caution                string // what keeps it from an approval, or that there are risks to weigh
}

type runningLine struct {
	ID, Title string
	Progress  progress
}

// recent is how long after its proposal the start page mentions a study that did not finish.
const recent = 30 * 24 * time.Hour

// now renders the start page: studies that await a decision, that run, that are next, and that have finished this month.
func (p *Server) now(w http.ResponseWriter, r *http.Request, who visitor) error {
	all, err := p.service.List(r.Context())
	if err != nil {
		return err
	}
	v := nowView{Hospital: p.ownName(), ReadOnly: who.ReadOnly, Any: len(all) > 0, Ceremony: p.ceremony(), Away: words.And(p.unreachable())}
	v.Budget = p.describeBudget()
	v.Changed = p.checkRecord()
	for i, line := range linesOf(all) {
		l := all[i]
		switch {
		case l.AwaitsDecision():
			f, err := p.service.Read(r.Context(), l.Hash, "")
			if err != nil {
				return err
			}
			v.Waiting = append(v.Waiting, p.waiting(f))
		case l.State == proposal.Running:
			v.Running = append(v.Running, runningLine{l.Hash, line.Title, p.progress(l, p.training(r.Context(), l))})
		case l.HasFinishedHere():
			if ended := resultdir.ReadAbout(l.Results).Ended; sameMonth(ended, time.Now()) {
				line.Day = day(ended)
				v.Finished = append([]studyLine{line}, v.Finished...)
			}
		case l.Ended != nil && time.Since(l.Proposed) < recent:
			v.Ended = append([]studyLine{line}, v.Ended...)
		case !l.State.Closed():
			v.Next = append(v.Next, line)
		}
	}
	return p.write(w, "now", frame{Title: v.sentence(), Tab: "now", Who: who}, v)
}

// describeBudget returns paragraphs on the privacy budget. The share is that of ρ, as in a study's approval text.
func (p *Server) describeBudget() []string {
	balance, err := budget.ReadBalance(p.hospital.Home)
	switch {
	case err != nil:
		return []string{"It cannot be read. Your data team finds the cause with `hospital-node status`."}
	case balance.Committed == 0 || balance.Limit == 0:
		return []string{balance.String()}
	}

	share := privacy.Rho(balance.Committed, budget.Delta) / privacy.Rho(balance.Limit, budget.Delta)
	return []string{fmt.Sprintf("Studies use %.0f %% of it. Percentages add up, and values of epsilon do not.", 100*share), balance.String()}
}

// unreachable returns the names of the members that are not connected.
func (p *Server) unreachable() (names []string) {
	for _, party := range p.hospital.Others() {
		if !p.hospital.IsConnected(party) {
			names = append(names, words.Name(p.hospital.Name(party)))
		}
	}
	return names
}

func sameMonth(a, b time.Time) bool {
	return a.Year() == b.Year() && a.Month() == b.Month()
}

func (p *Server) waiting(f *service.Shown) waitingView {
	v := waitingView{ID: f.Hash, Title: f.Spec.Called(), By: words.Name(f.AskedBy), Purpose: f.Purpose}
	if f.State == service.Draft {
		v.By = words.Capital(drafter(f.Listed))
	}
	if f.All > 0 {
		v.Uses = fmt.Sprintf("The study would use %s of your %s.", words.Thousands(f.Used), words.Count(f.All, "patient"))
	}
	// AllPatients is set only if some patients have several rows. Used and All then count rows.
	if f.AllPatients > 0 {
		v.Uses = "The study would use " + words.SomeRowsOf(f.Used, f.UsedPatients, f.All, f.AllPatients) + "."
	}
	switch {
	case f.OverBudget != "":
		v.Caution = "The privacy budget does not cover it, and the other hospitals wait. Please reject it, or make room for it."
	case len(f.Reasons) > 0:
		v.Caution = "It cannot run here yet, and the other hospitals wait. Please pass it on to your data team, or reject it."
	case len(p.weigh(f))+len(f.Consents) > 0:
		v.Caution = "Parts of it need your judgement."
	}
	return v
}

func (v nowView) sentence() string {
	decision := "your decision."
	if v.ReadOnly {
		decision = "a decision."
	}
	switch n := len(v.Waiting); {
	case n == 1:
		return "One study waits for " + decision
	case n > 1:
		return words.Capital(words.Number(n)) + " studies wait for " + decision
	}
	if len(v.Running) == 0 {
		return "Nothing waits for you."
	}

	l := v.Running[0] // one runs at a time
	if l.Progress.Failing != "" {
		return failingHeadline(v.Hospital, l.Title)
	}
	return l.Title + " " + l.Progress.Predicate + "."
}

func failingHeadline(hospital, study string) string {
	return fmt.Sprintf("%s cannot compute its part of “%s”.", hospital, study)
}

// progress is how far a study is.
type progress struct {
	Step, Steps uint64
	Predicate   string // "is running"
	Text        string // "Round 216 of 304."
	Left        string // "About 1 minute left."
	Paused      string // why no round can end, or empty
	Failing     string // since when this hospital's updates fail, or empty
	Health      string // when the last sum was, and why hospitals are awaited
}

// training returns the learning curves of a study, or none. A page without them still says where the study stands.
func (p *Server) training(ctx context.Context, l service.Listed) []curve.Report {
	if !l.Trains {
		return nil
	}

	reports, err := p.service.Training(ctx, l.Hash, 0)
	if err != nil && ctx.Err() == nil {
		p.hospital.Logger.Warn("read the learning curve", "study", l.Name, "error", err)
	}
	return reports
}

// progress counts the rounds as `study list` does: those of a training without the sums that prepare or test it.
func (p *Server) progress(l service.Listed, trainings []curve.Report) progress {
	v := progress{Step: l.Round, Steps: l.Rounds, Predicate: l.Predicate(), Text: sentence(l.Now)}
	if l.Trains {
		v.Step = uint64(l.TrainingRound)
		v.Steps = 0
		for _, t := range trainings {
			v.Steps = max(v.Steps, uint64(t.Rounds))
		}
	}

	// "Round i of n" needs a known number of rounds, and one that has begun. n is raised to i, so that the bar never overflows.
	counts := l.Rounds > 0 && v.Step > 0 && v.Steps > 0
	if counts {
		v.Steps = max(v.Step, v.Steps)
		v.Text = fmt.Sprintf("Round %d of %d.", v.Step, v.Steps)
	} else {
		v.Step = 0
		v.Steps = 0
	}

	if l.Health != nil {
		v.Health = strings.Join(append([]string{l.Health.Age(time.Now())}, l.Health.Reasons()...), " ")
	}
	if l.Health.IsFailingHere() {
		v.Failing = fmt.Sprintf("This hospital cannot compute its own part. It has added nothing to the study since %s. %s",
			sinceText(l.Health.NoUpdateSince), adviceOn(l.Health))
	}

	switch {
	case l.IsHeldUp():
		p.pace.forget() // a pause says nothing about the pace after it
		v.Paused = l.Now
		if !counts {
			v.Text = "No round can end."
		}
	case counts && l.Advances():
		if left, known := p.pace.left(l.Hash, v.Step, v.Steps, time.Now()); known {
			v.Left = timeLeftText(left, slices.ContainsFunc(trainings, curve.Report.MayEndEarly))
		}
	case !counts && l.Trains && l.Rounds > 0:
		v.Text = "The training begins."
	}
	return v
}

// pace remembers when the page first showed a running study, and how far that was.
type pace struct {
	mu    sync.Mutex
	study string
	step  uint64
	at    time.Time
}

func (p *pace) forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.study = ""
}

// left estimates the remaining time from the mean duration of the rounds since the page first showed the study. The current round
// counts as remaining. It reports false until a few rounds have ended.
func (p *pace) left(study string, step, steps uint64, now time.Time) (time.Duration, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	const enough = 3 // rounds
	if p.study != study || step < p.step {
		p.study = study
		p.step = step
		p.at = now
	}
	if done := step - p.step; done >= enough {
		return now.Sub(p.at) / time.Duration(done) * time.Duration(steps-step+1), true
	}
	return 0, false
}

// timeLeftText returns a sentence about the remaining time, or "" if the study may end long before its limit.
func timeLeftText(left time.Duration, mayEndEarly bool) string {
	text := words.SpokenDuration(left.Seconds())
	switch {
	case mayEndEarly:
		return ""
	case text != words.LessThanAMinute:
		text = "about " + text
	}
	return words.Capital(text) + " left."
}

func day(t time.Time) string { return t.UTC().Format("2 January 2006") }

package daemon

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
)

// witness sees what the hospitals deal and open. It fails the test if one deals after its refusal, if a step gets a second sum, if
// two studies sum one model over different sets, or if a private training is prepared without a hospital that it should await.
type witness struct {
	t       *testing.T
	excuses *excuses

	mu       sync.Mutex
	ignored  map[string]bool // hospitals without power, whose nodes run on for a moment without any effect
	restored map[string]bool
	refusals map[answerer]*refusal
	sums     map[step]sum
	sets     map[summedModel]map[*facts][]string
	prepared map[*facts]*preparation
}

// answerer is a hospital in a study.
type answerer struct{ hospital, study string }

// refusal is the no of an operator.
type refusal struct {
	time        time.Time
	isForgotten bool // the home has been restored to an earlier time
}

// step is what a round sums, whichever attempt it is.
type step struct {
	study, label string
	state        protocol.Hash
}

// summedModel is a model at which sums over the same patients are computed, in whichever study.
type summedModel struct {
	name       string // see study.Study.ComputedAt
	readsTable bool
}

type sum struct {
	round uint64
	set   protocol.Set
}

func newWitness(t *testing.T, e *excuses) *witness {
	return &witness{
		t:        t,
		excuses:  e,
		ignored:  map[string]bool{},
		restored: map[string]bool{},
		refusals: map[answerer]*refusal{},
		sums:     map[step]sum{},
		sets:     map[summedModel]map[*facts][]string{},
		prepared: map[*facts]*preparation{},
	}
}

// watchStudy slows a hospital's rounds down, and shows them to the witness and the ledger.
func (s *schedule) watchStudy(m *member, _ string, cfg *rounds.Config) {
	cfg.Hooks.BeforeRound = func(ctx context.Context, _ uint64) error {
		select {
		case <-time.After(time.Duration(s.stepTime.Load())):
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}

	f := s.ledger.find(cfg.Study.Hash().String())
	computedAt, err := cfg.Study.ComputedAt(f.roster.Thresholds())
	if err != nil {
		s.t.Error(err)
		return
	}

	s.checkNominationsWereRead(m, f)

	// The driver's goroutine calls all of the following.
	var models []string
	reach := cfg.Reached
	cfg.Reached = func(r rounds.Reached) {
		if cfg.Sums != nil { // otherwise the patients are invented
			models = strings.Fields(computedAt(r.State))
		}
		if reach != nil {
			reach(r)
		}
	}

	var current protocol.Description
	cfg.Hooks.Round = func(round *protocol.Config, scheme protocol.Scheme) protocol.Scheme {
		current = round.Description
		return scheme
	}
	cfg.Hooks.BeforePhase = func(_ context.Context, _ uint64, phase protocol.Phase) error {
		if phase == protocol.Deal {
			s.witness.seeDeal(answerer{m.name, f.id})
		}
		return nil
	}

	report := cfg.Progress
	isMajority := cfg.Study.Quorum == "" || cfg.Study.Quorum == study.QuorumMajority
	cfg.Progress = func(p rounds.Progress) {
		if s.witness.isIgnored(m.name) {
			report(p)
			return
		}

		s.ledger.update(func() { f.noteProgress(m.name, p) })
		if p.Round == current.Round && p.Certified.Len() > 0 && p.Phase >= protocol.Open {
			s.witness.seeSum(m.name, step{f.id, current.Step, current.State.Root}, sum{p.Round, p.Certified}, isMajority)
			s.witness.seeModels(f, models, f.withPatients(p.Certified.Parties()), isMajority)
		}
		if p.Finished != nil && p.Finished.Unopened == "" && cfg.Study.Privacy != nil && cfg.Study.Kind() != study.Task {
			s.witness.seePreparation(f, p, cfg.Approved)
		}
		report(p)
	}
}

// preparation is what the witness knows of the sums before a private training's first gradient.
type preparation struct {
	last       uint64 // the earliest round that has summed a gradient, or has lacked a hospital with patients
	objections int    // hospitals that know no reason why it has lacked one
}

// seePreparation is called with each sum of a private study that a hospital obtains. Hospitals learn of withdrawals at different times,
// so the test fails only if a whole set of them knows no reason.
func (w *witness) seePreparation(f *facts, p rounds.Progress, hasApproved func(protocol.Party) bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	missing := protocol.AllOf(len(f.roster.Members)).Minus(protocol.NewSet(p.Finished.Included...)).Parties()
	if p.TrainingRound == 0 && len(f.withPatients(missing)) == 0 {
		return
	}
	if known := w.prepared[f]; known == nil || p.Round < known.last {
		w.prepared[f] = &preparation{last: p.Round}
	}

	isDue := func(party protocol.Party) bool {
		return hasApproved(party) && !f.Spec.Helps(f.roster.Name(party)) && !p.Finished.Barred.Or(p.Status.Abstained).Has(party)
	}
	mayWait := time.Since(f.Proposal.Time) < f.Wait-time.Second
	if known := w.prepared[f]; p.Round == known.last && p.TrainingRound == 0 && mayWait && slices.ContainsFunc(missing, isDue) {
		if known.objections++; known.objections == len(p.Finished.Included) {
			w.t.Errorf("%s is prepared without %v in round %d, before its wait has passed", f, f.withPatients(missing), p.Round)
		}
	}
}

func (w *witness) ignore(hospital string, isIgnored bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ignored[hospital] = isIgnored
}

func (w *witness) isIgnored(hospital string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.ignored[hospital]
}

func (w *witness) noteRefusal(hospital, study string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.refusals[answerer{hospital, study}] = &refusal{time: time.Now()}
}

func (w *witness) noteRestore(hospital string, to time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.restored[hospital] = true
	for by, r := range w.refusals {
		r.isForgotten = r.isForgotten || by.hospital == hospital && !r.time.Before(to)
	}
}

// refusers returns who has refused which study, and whether the home has forgotten that.
func (w *witness) refusers() map[answerer]bool {
	w.mu.Lock()
	defer w.mu.Unlock()

	all := map[answerer]bool{}
	for by, r := range w.refusals {
		all[by] = r.isForgotten
	}
	return all
}

func (w *witness) hasRefused(hospital, study string) bool {
	_, has := w.refusers()[answerer{hospital, study}]
	return has
}

func (w *witness) pardon(by answerer) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.refusals, by)
}

func (w *witness) seeDeal(by answerer) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if r := w.refusals[by]; r != nil && !w.ignored[by.hospital] {
		w.t.Errorf("%s deals in %s, although it said no at %s", by.hospital, by.study, r.time.Format("04:05.000"))
	}
}

// seeSum is called with each set whose sum a hospital helps to reveal.
func (w *witness) seeSum(hospital string, of step, revealed sum, isMajority bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	if first, known := w.sums[of]; known && first != revealed && !w.excuses.grant(secondSum, w.hasTooManyRestores(isMajority)) {
		w.t.Errorf("%s opens a second sum of the step %q of %s: %v after %v", hospital, of.label, of.study, revealed, first)
	}
	w.sums[of] = revealed
}

// seeModels compares the set of a sum with those that other studies have had at the same models. They may differ only by hospitals whose
// totals one of the studies openly reveals.
func (w *witness) seeModels(f *facts, names, set []string, isMajority bool) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for _, name := range names {
		model := summedModel{name, f.Spec.Variables() != nil}
		for other, earlier := range w.sets[model] {
			isExposed := func(h string) bool {
				return slices.Contains(set, h) != slices.Contains(earlier, h) && !slices.Contains(slices.Concat(f.Spec.Reveals, other.Spec.Reveals), h)
			}
			if other != f && slices.ContainsFunc(slices.Concat(set, earlier), isExposed) &&
				!w.excuses.grant(secondSet, w.hasTooManyRestores(isMajority)) {
				w.t.Errorf("%s sums the model %.12s over %v, and %s did over %v", f, name, set, other, earlier)
			}
		}

		if w.sets[model] == nil {
			w.sets[model] = map[*facts][]string{}
		}
		w.sets[model][f] = set
	}
}

// hasTooManyRestores reports whether two quorums may share only restored hospitals, each of which may be an equivocator (SECURITY.md,
// "A lost log"). A majority tolerates none, and the other quorums one.
func (w *witness) hasTooManyRestores(isMajority bool) bool {
	return len(w.restored) > 1 || len(w.restored) == 1 && isMajority
}

func (s sum) String() string { return fmt.Sprintf("that of %v in round %d", s.set.Parties(), s.round) }

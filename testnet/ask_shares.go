package testnet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"consilium/node/job"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/testnet/input"
)

// This file is `demo --ask … --reveal`. The hospitals then solve regressions by multi-party computation on secret shares, and reveal
// coefficients instead of the sums from which these follow.

// AskShares describes a computation on shares that answered questions.
type AskShares struct {
	Sums         int   `json:"sums_opened"`         // numbers that were revealed as sums over all hospitals
	Coefficients int   `json:"coefficients_opened"` // and of regressions: coefficients after each step, variances, fit
	Steps        int   `json:"steps"`               // of all regressions whose steps are revealed
	Rounds       int   `json:"rounds"`              // communication rounds
	Bytes        int64 `json:"bytes_sent"`          // by a hospital, mean
}

// sharedQuestions is the workload of questions whose regressions are solved on secret shares.
type sharedQuestions struct{ *questions }

func (q sharedQuestions) traits() traits {
	t := q.questions.traits()
	t.solvesOnShares = true
	return t
}

func (q sharedQuestions) threshold() int { return q.privacyThreshold() + 1 }

// hookNode takes the progress from the job, since these questions have no rounds.
func (sharedQuestions) hookNode(h *hospital, _ *inProcessNode, o *job.Options) {
	o.Progress = func(p job.Progress) {
		h.network.mu.Lock()
		defer h.network.mu.Unlock()
		h.finished = h.finished || p.Complete
		h.network.signal()
	}
}

// verify checks that all hospitals end in the same state. There are no rounds of sums to recompute.
func (sharedQuestions) verify(n *network) (*verdict, error) {
	first := n.hospitals[1]
	for _, h := range n.hospitals[2:] {
		if !bytes.Equal(h.state, first.state) {
			return &verdict{}, fmt.Errorf("the final states of %s and %s differ", h.name, first.name)
		}
	}
	return &verdict{state: first.state}, nil
}

func (q sharedQuestions) summary() string {
	ask := q.AskOptions
	shared := "sums"
	revealed := "the coefficients of each step"
	if ask.Questions.Closed() {
		revealed = "the last coefficients and their standard errors"
	}
	if ask.Questions.Weights() > 0 {
		revealed += "; networks, their standardisation, final weights and test metrics"
	}
	if ask.Questions.SharesRecords() {
		shared = "patients"
	}
	return fmt.Sprintf("%d hospitals: %s.\n"+
		"They compute on shares of their %s: any %s nothing. Regressions reveal only %s.\n"+
		"Nobody may be away.",
		len(ask.Names), strings.Join(ask.Names, ", "), shared, coalitionLearns(ask.privacyThreshold()), revealed)
}

// privacyThreshold returns how many colluding hospitals learn nothing from their shares: the largest minority, since multiplication on
// Shamir shares needs an honest majority, and one if there are only two.
func (ask AskOptions) privacyThreshold() int { return max(1, (len(ask.Names)-1)/2) }

// askOnShares asks questions of real nodes. Of regressions only the coefficients are revealed.
func askOnShares(ctx context.Context, ask AskOptions, opt Options, where inProcessRunner) (*AskReport, error) {
	started := time.Now()
	switch {
	case len(ask.Faults) > 0:
		return nil, &input.Error{Cause: errors.New("faults are injected only into rounds of sums: leave out either --drop and --fault, or --reveal")}
	case ask.Scheme != "" && ask.Scheme != "auto" && ask.Scheme != study.SchemeShares:
		return nil, &input.Error{Cause: fmt.Errorf("scheme %s computes sums, but with --reveal the hospitals compute on shares: leave one of them "+
			"out", ask.Scheme)}
	case ask.demo.KeyBits != 0 || ask.demo.FreshKey || ask.keys.Hybrid:
		return nil, &input.Error{Cause: errors.New("--bits, --fresh-key and --hybrid only apply to scheme paillier, but these hospitals " +
			"compute on shares: leave them out")}
	}
	ask.Scheme = protocol.SchemeShamir // only to derive the roster's thresholds: no round of that scheme runs
	ask.Cohort = ask.Cohort.With(ask.Helpers)
	q, err := newQuestions(ask)
	if err != nil {
		return nil, &input.Error{Cause: err}
	}
	q.workload = sharedQuestions{q}

	n, err := q.runOn(ctx, opt, where)
	if err != nil {
		return nil, err
	}
	if _, err := q.workload.verify(n); err != nil {
		return nil, err
	}

	r := &AskReport{
		exact:     ask.exact,
		Scheme:    study.SchemeShares,
		Hospitals: ask.Names,
		Threshold: q.workload.threshold(),
		Rounds:    []RoundResult{},
		Shares:    &AskShares{},
	}
	for _, h := range n.hospitals[1:] {
		r.Shares.Rounds = max(r.Shares.Rounds, h.outcome.Cost.Rounds)
		r.Shares.Bytes += h.outcome.Cost.BytesSent / int64(len(ask.Names))
	}
	answered := n.hospitals[1].outcome.Answered
	r.Shares.Sums = answered.Sums
	r.Shares.Coefficients = answered.Solved
	r.Shares.Steps = answered.Steps
	r.answer(ask.Questions, answered.Known)
	ask.forecast().Annotate(r.Answers)
	r.Seconds = time.Since(started).Seconds()
	return r, nil
}

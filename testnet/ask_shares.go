package testnet

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"consilium/node/job"
	"consilium/node/study"
	"consilium/protocol/protocoltest"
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

// privacyThreshold returns how many colluding hospitals learn nothing from their shares: the largest minority, since multiplication on
// Shamir shares needs an honest majority, and one if there are only two.
func (q sharedQuestions) privacyThreshold() int { return max(1, (q.t.Parties-1)/2) }

func (sharedQuestions) checkFault(protocoltest.Fault) error {
	return errors.New("faults are injected only into rounds of sums: leave out either --drop and --fault, or --reveal")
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
func (q sharedQuestions) verify(n *network) (*verdict, error) {
	first := n.hospitals[1]
	for _, h := range n.hospitals[2:] {
		if !bytes.Equal(h.state, first.state) {
			return &verdict{}, fmt.Errorf("the final states of %s and %s differ", h.name, first.name)
		}
	}

	r, err := q.answer(n, first.state)
	if err != nil {
		return &verdict{}, err
	}
	answered := first.outcome.Answered
	r.Scheme = study.SchemeShares
	r.Rounds = []RoundResult{}
	r.Shares = &AskShares{Sums: answered.Sums, Coefficients: answered.Solved, Steps: answered.Steps}
	for _, h := range n.hospitals[1:] {
		r.Shares.Rounds = max(r.Shares.Rounds, h.outcome.Cost.Rounds)
		r.Shares.Bytes += h.outcome.Cost.BytesSent / int64(q.t.Parties)
	}
	return &verdict{state: first.state, questions: r}, nil
}

func (q sharedQuestions) summary() string {
	shared := "sums"
	revealed := "the coefficients of each step"
	if q.Questions.Closed() {
		revealed = "the last coefficients and their standard errors"
	}
	if q.Questions.Weights() > 0 {
		revealed += "; networks, their standardisation, final weights and test metrics"
	}
	if q.Questions.SharesRecords() {
		shared = "patients"
	}
	return fmt.Sprintf("%d hospitals: %s.\n"+
		"They compute on shares of their %s: any %s nothing. Regressions reveal only %s.\n"+
		"Nobody may be away.",
		q.t.Parties, strings.Join(q.names(), ", "), shared, coalitionLearns(q.privacyThreshold()), revealed)
}

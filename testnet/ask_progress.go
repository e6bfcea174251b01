package testnet

import (
	"fmt"
	"strings"
	"sync"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/nnetcall"
)

// This file lets a network read like a training, although the nodes treat it as a question.

// stepPrepare is shown for the sums that count and standardise before a network's first step.
const stepPrepare = "prepare"

func (q *questions) isOneNetwork() bool { return len(q.Questions) == 1 && q.trainsNetworks() }

// subject names the model of a single network, and counts any other questions.
func (q *questions) subject() string {
	if !q.isOneNetwork() {
		return words.Capital(words.Count(len(q.Questions), "question"))
	}

	call, _ := nnetcall.Read(q.Questions[0].Text)
	subject := words.Capital(strings.TrimPrefix(call.Model(), "a "))
	if call.Model() == nnetcall.NeuralNetwork {
		subject += fmt.Sprintf(" with %s hidden units", words.And(strings.Split(strings.Trim(call.Option("hidden"), "c()"), ", ")))
	}
	return subject
}

// trainingProgress is what the lines of progress show of the hospitals' state.
type trainingProgress struct {
	mu      sync.Mutex
	planned int      // the most rounds that a network plans; 0 until one has begun
	loss    *float64 // the latest test loss of a single network, or nil
	round   int      // of that loss, since a hospital that lags sees older ones
}

func (p *trainingProgress) read() (planned int, loss *float64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.planned, p.loss
}

func (p *trainingProgress) forgetLoss() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.loss = nil
	p.round = 0
}

// noteProgress gets a hospital's state before each round.
func (q *questions) noteProgress(known analysis.Known) {
	p := &q.progress
	showsLoss := q.isOneNetwork() && q.mode != Sim // a sweep prints no rounds
	if planned, _ := p.read(); planned > 0 && !showsLoss {
		return
	}
	trainings := q.Questions.Trainings(known)

	p.mu.Lock()
	defer p.mu.Unlock()
	for _, training := range trainings {
		p.planned = max(p.planned, training.Rounds)
		for _, point := range training.Curve {
			if loss, isTested := point.Metrics["loss"]; showsLoss && isTested && point.Round >= p.round {
				p.loss = &loss
				p.round = point.Round
			}
		}
	}
}

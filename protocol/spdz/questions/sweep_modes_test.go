package questions_test

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"consilium/model/analysis"
	"consilium/model/privacy"
	"consilium/model/table"
	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz/questions"
)

// mode is a way of answering a question in one process.
type mode struct {
	name    string
	stated  string // its key in analysis.Kind.Modes
	word    string // by which a refusal names it
	context analysis.Context
	members int // with only two hospitals: how many members there are
	helper  int // and which of them has no patients, from 1
}

var (
	plainSums    = mode{name: "sums", stated: "sums"}
	stepsOpen    = analysis.Context{Coefficients: true}
	nothingOpens = analysis.Context{Coefficients: true, Closed: true}

	sweptModes = []mode{
		plainSums,
		{name: "noise", stated: "noise", word: "noise"},
		{name: "coefficients", stated: "coefficients", word: "reveal", context: stepsOpen},
		{name: "answer", stated: "answer", word: "reveal", context: nothingOpens},
		{name: "two hospitals", stated: "two hospitals", word: "hospital", context: stepsOpen, members: 2},
		{name: "helper first", stated: "two hospitals", word: "hospital", context: nothingOpens, members: 3, helper: 1},
		{name: "helper last", stated: "two hospitals", word: "hospital", context: stepsOpen, members: 3, helper: 3},
	}
)

var sweptNoise = analysis.Noise{Cost: privacy.Rho(8, 1e-5), Certain: 3, Hospitals: 4}

// read accepts or refuses a question as a study does, before any patient is read.
func (m mode) read(text string, d *table.Dictionary) (analysis.Together, error) {
	c := m.context
	c.Dictionary = d
	if m.members > 0 {
		q, err := analysis.Ask(text, analysis.Context{Dictionary: d})
		if err == nil && !(analysis.Together{q}).Regressions() {
			return nil, analysis.ErrSumOfTwo
		}
	}

	q, err := analysis.Ask(text, c)
	if err == nil && m.stated == "noise" && (analysis.Together{q}).Weights() > 0 { // DP-SGD
		c.Private = true
		if q, err = analysis.Ask(text, c); err == nil {
			_, err = analysis.Together{q}.WithSampling(privacy.Settings{Epsilon: 8, Delta: 1e-5, Noises: 3}, 4)
		}
	} else if err == nil && m.stated == "noise" {
		_, err = analysis.Together{q}.WithNoise(sweptNoise)
	}

	return analysis.Together{q}, err
}

// answer computes a question that was accepted. A panic is returned as an error.
func (m mode) answer(asked analysis.Together, c sweptCohort, seed uint64) (a analysis.Answer, err error) {
	defer recoverAs(&err)

	switch {
	case m.stated == "noise":
		return answerWithNoise(asked, c, seed)
	case m.context.Coefficients && asked.Weights() > 0:
		// A network on shares starts from other weights, so only its converged predictions compare: see TestNetworksOnShares.
		a, err = m.answerOnShares(asked, c, seed)
		a.Network = nil
		a.Calibration = nil
		a.Glance = map[string]analysis.Number{"nobs": a.Glance["nobs"]}
		return a, err
	case m.context.Coefficients:
		return m.answerOnShares(asked, c, seed)
	}

	return answerBySums(asked, c)
}

func recoverAs(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("panic: %v", p)
	}
}

func addTo(sum, part []int64) []int64 {
	sum = append(sum, make([]int64, len(part)-len(sum))...)
	for i, x := range part {
		sum[i] += x
	}

	return sum
}

// stored returns what a hospital knows after a restart.
func stored(known analysis.Known, err error) (analysis.Known, error) {
	data, invalid := known.MarshalBinary()
	if err = errors.Join(err, invalid); err != nil {
		return nil, err
	}

	var again analysis.Known
	return again, again.UnmarshalBinary(data)
}

const maxSweptRounds = 1000

func answerBySums(asked analysis.Together, c sweptCohort) (a analysis.Answer, err error) {
	known := analysis.Known{}
	for round := 0; asked.Next(known) > 0; round++ {
		if round == maxSweptRounds {
			return a, errors.New("the rounds do not end")
		}

		var sum []int64
		for _, rows := range c.hospitals {
			part, err := analysis.Encode(asked.Add(known, rows))
			if err != nil {
				return a, err
			}
			sum = addTo(sum, part)
		}

		if known, err = stored(asked.Take(known, analysis.Decode(sum))); err != nil {
			return a, err
		}
	}

	return asked.Answer(known)[0], nil
}

func answerWithNoise(asked analysis.Together, c sweptCohort, seed uint64) (a analysis.Answer, err error) {
	noisy, err := asked.WithNoise(sweptNoise)
	if err != nil {
		return a, err
	}

	known := analysis.Known{}
	for round := 0; len(noisy.Next(known)) > 0; round++ {
		if round == maxSweptRounds {
			return a, errors.New("the rounds do not end")
		}

		var sum []int64
		for h, rows := range c.hospitals {
			part := noisy.Add(known, rows)
			privacy.AddNoise(part, [32]byte{byte(round), byte(h), byte(seed), byte(seed >> 8)})
			sum = addTo(sum, part)
		}

		if known, err = stored(noisy.Take(known, sum)); err != nil {
			return a, err
		}
	}

	return noisy.Answer(known)[0], nil
}

func (m mode) answerOnShares(asked analysis.Together, c sweptCohort, seed uint64) (analysis.Answer, error) {
	members := c.hospitals
	var helpers []int
	if m.members > 0 {
		members = []*table.Table{together(members[0], members[3]), together(members[1], members[2])}
	}
	if m.helper > 0 {
		members = slices.Insert(members, m.helper-1, table.Empty(c.dictionary))
		helpers = []int{m.helper}
	}

	results := make([]*questions.Result, len(members))
	var programs []interactive.Program
	var steered atomic.Bool
	for i, rows := range members {
		s := &questions.Study{Ask: asked, Rows: rows, Helpers: helpers, Seed: [32]byte{byte(i), byte(seed), byte(seed >> 8)}}
		programs = append(programs, func(channel *interactive.Channel) (err error) {
			defer recoverAs(&err)
			if results[i], err = s.Run(channel); errors.Is(err, questions.ErrSteered) {
				steered.Store(true)
			}
			return err
		})
	}

	err := interactivetest.Run(interactivetest.Options{Seed: 1}, programs...).Err()
	switch {
	case steered.Load(): // separation ends a study of two hospitals, with that reason
		return asked.Answer(analysis.Known{})[0], nil
	case err != nil:
		return analysis.Answer{}, err
	}

	return asked.Answer(results[0].Known)[0], nil
}

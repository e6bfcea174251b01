package mpc

import (
	"errors"
	"math/rand/v2"
	"sync"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/protocol/spdz/questions"
)

// asked returns a regression, and generated rows of three hospitals.
func asked(t *testing.T) (analysis.Together, []*table.Table) {
	t.Helper()
	d := &table.Dictionary{Variables: []table.Variable{{Name: "age", Range: [2]float64{0, 120}, Step: 1},
		{Name: "bmi", Range: [2]float64{10, 80}, Step: 0.1}}}
	q, err := analysis.Ask("lm(bmi ~ age)", analysis.Context{Dictionary: d, Coefficients: true})
	require.NoError(t, err)
	tables := make([]*table.Table, 4)
	random := rand.New(rand.NewPCG(1, 1))
	for party := 1; party <= 3; party++ {
		h := &table.Table{Dictionary: d, Rows: 40, Columns: map[string][]float64{}}
		for range h.Rows {
			age := float64(20 + random.IntN(70))
			h.Columns["age"] = append(h.Columns["age"], age)
			h.Columns["bmi"] = append(h.Columns["bmi"], 20+age/10+random.NormFloat64())
		}
		tables[party] = h
	}
	return analysis.Together{q}, tables
}

// TestAnswersSurviveARestart: a hospital's process dies in the middle and restarts, and all begin anew. Another dies when all
// have the answers. It restarts when the others are gone, and reads them from its own disk.
func TestAnswersSurviveARestart(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	all, tables := asked(t)
	p := newParties(t, 3)
	ctx, cancel := await.Context(t)
	defer cancel()
	results := make([]*questions.Result, 4)
	answer := func(m *Mesh, party int, tell func(questions.Progress)) (err error) {
		results[party], _, err = m.AnswerOnShares(ctx, shared, questions.Study{Ask: all, Rows: tables[party], Tell: tell})
		return err
	}
	die := make(chan struct{})
	dead := sync.Once{}
	var killed, others sync.WaitGroup
	for party := 1; party <= 3; party++ {
		m := p.begin(party)
		group := &others
		var tell func(questions.Progress)
		if party == 2 {
			group = &killed
			tell = func(at questions.Progress) {
				if at.Step == questions.StepSolve {
					dead.Do(func() { close(die) })
					<-m.ctx.Done()
				}
			}
		}
		group.Go(func() {
			if err := answer(m, party, tell); err != nil && party != 2 {
				t.Errorf("party %d: %v", party, err)
			}
		})
	}
	<-die
	p.kill(2)
	killed.Wait()
	require.NoError(t, answer(p.begin(2), 2, nil))
	others.Wait()
	want, err := results[1].Known.MarshalBinary()
	require.NoError(t, err)
	for party := 1; party <= 3; party++ {
		p.kill(party)
	}
	results[2] = nil
	require.NoError(t, answer(p.begin(2), 2, nil))
	for party := 2; party <= 3; party++ {
		if got, err := results[party].Known.MarshalBinary(); err != nil || string(got) != string(want) {
			t.Errorf("party %d knows something else: %v", party, err)
		}
	}
	if answers := all.Answer(results[2].Known); answers[0].Refused != "" || len(answers[0].Terms) != 2 {
		t.Errorf("%+v", answers)
	}
}

// TestAnswersEnd: an opened value that cannot come from patients ends the study, also after a restart.
func TestAnswersEnd(t *testing.T) {
	all, tables := asked(t)
	p := newParties(t, 3)
	ctx, cancel := await.Context(t)
	defer cancel()
	cause := &questions.EndedError{Cause: errors.New("false")}
	var running sync.WaitGroup
	for party := 1; party <= 3; party++ {
		m := p.begin(party)
		running.Go(func() {
			part := questions.Study{Ask: all, Rows: tables[party], Before: func() error { return cause }}
			for range 2 {
				if _, _, err := m.AnswerOnShares(ctx, shared, part); err == nil || err.Error() != "the study has ended in round 0: false" {
					t.Errorf("party %d ends with %v", party, err)
				}
			}
		})
	}
	running.Wait()
}

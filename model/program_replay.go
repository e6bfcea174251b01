package model

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"consilium/model/privacy"
)

// Split has one hospital's rows in a study. Either part may be nil or empty.
type Split struct {
	Train *Dataset // for standardisation and training
	Test  *Dataset // for the evaluation
}

// Replay runs a program unprotected over the data of all hospitals, in float64 and without fixed point. Secure runs are compared
// with it. included returns the hospitals, from 0, whose vectors enter the sum of a round. If it is nil, all enter every round.
//
// Replay over one hospital is that hospital learning alone. Over [Pool] it is pooled training, where the task's max_rows does not
// apply.
func Replay(p *Program, hospitals []Split, included func(round int) []int) (State, error) {
	return p.runInClear(hospitals, included, func(Step, int, []float64) error { return nil })
}

// Rehearse runs a private program over the data of all hospitals as they would together, with fixed point and noise. Equal seeds
// give equal noise, which hides nothing. It only shows how noise changes a model.
func Rehearse(p *Program, hospitals []Split, seed uint64) (State, error) {
	return p.runInClear(hospitals, nil, func(step Step, hospital int, vector []float64) error {
		// The noise is defined on integers, so the vector is encoded, gets its noise, and is decoded in place for the sum in float64.
		update := make([]int64, step.Length)
		if err := step.Codec.Encode(update, vector); err != nil {
			return err
		}
		privacy.AddNoise(update, sha256.Sum256(fmt.Appendf(nil, "%d %d %d", seed, step.Round, hospital)))
		return step.Codec.Decode(vector, update)
	})
}

// runInClear runs a program over the data of all hospitals. send may change what a hospital adds to a sum.
func (p *Program) runInClear(hospitals []Split, included func(round int) []int, send func(Step, int, []float64) error) (State, error) {
	s := p.Start()
	for {
		step, more := p.Next(s)
		if !more {
			return s, nil
		}
		sum := make([]float64, step.Length)
		for h, rows := range hospitals {
			if included != nil && !slices.Contains(included(step.Round), h) {
				continue
			}
			vector, err := p.update(s, rows.Train, rows.Test)
			if err == nil {
				err = send(step, h, vector)
			}
			if err != nil {
				return State{}, fmt.Errorf("replay hospital %d: %w", h, err)
			}
			for i, x := range vector {
				sum[i] += x
			}
		}
		var err error
		if s, err = p.Apply(s, sum); err != nil {
			return State{}, fmt.Errorf("replay: %w", err)
		}
	}
}

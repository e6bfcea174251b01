package rig

import (
	"fmt"
	"strings"

	"consilium/internal/base/words"
	"consilium/model"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
)

// WatchTraining makes a node call note whenever it comes to a round of training, before the hooks of that round.
func WatchTraining(cfg *rounds.Config, note func(round uint64)) {
	work := cfg.StudyWork
	_, isTask := work.(rounds.Training) // which leaves Step.Trains unset

	reached := cfg.Reached
	cfg.Reached = func(r rounds.Reached) {
		if reached != nil {
			reached(r)
		}
		step, more, _ := work.Next(r.State) // the node reports the error
		if more && (step.Trains > 0 || isTask && step.Name == model.StepTrain) {
			note(r.Round)
		}
	}
}

// TrainingProgress says how far a training has come when a fault begins or ends.
type TrainingProgress struct {
	Trained   uint64 // rounds of training that are completed
	Trains    bool   // the running round attempts the next of them
	IsNetwork bool   // of a question, whose first round of training needs all hospitals
}

// Respell returns NAME@WHEN[+SPAN] of a fault in the spelling that counts the rounds of training. It keeps the numbers, unless the
// fault would then begin before the first round that can do without a hospital.
func (p TrainingProgress) Respell(f protocoltest.Fault) string {
	f.Training = true
	f.Round = max(f.Round, 1)
	if p.IsNetwork {
		f.Round = max(f.Round, 2)
	}

	text := strings.TrimPrefix(f.String(), f.Kind+":")
	return strings.Replace(text, ":"+protocol.Describe.String(), "", 1)
}

// WarnOfStart returns a warning, without a full stop, if a fault counts every sum and so begins in another round than the lines of
// progress suggest. Otherwise it returns "".
func (p TrainingProgress) WarnOfStart(f protocoltest.Fault) string {
	var when string
	switch {
	case f.Training:
		return ""
	case p.Trained == 0 && !p.Trains:
		when = "before the training, because its round counts every sum"
	case f.Round == p.Trained+1:
		return ""
	case p.Trained == 0:
		when = "in training round 1, because its round also counts the sums before the training"
	case p.Trains:
		when = fmt.Sprintf("in training round %d, because its round counts every sum", p.Trained+1)
	default:
		when = fmt.Sprintf("after training round %d, because its round counts every sum", p.Trained)
	}
	return fmt.Sprintf("fault %s begins %s. To count only training rounds, write %s", f, when, p.Respell(f))
}

// WarnOfEarlyEnd returns a warning, without a full stop, for a fault that was to last for some rounds of training and is ended because
// it blocks the study. It returns "" for a fault that counts every sum.
func (p TrainingProgress) WarnOfEarlyEnd(f protocoltest.Fault) string {
	switch {
	case !f.Training:
		return ""
	case p.Trained == 0 && p.IsNetwork:
		return fmt.Sprintf("fault %s ends early, because the first training round of an nnet needs all hospitals. Write %s", f, p.Respell(f))
	}
	return fmt.Sprintf("fault %s ends early, because too few hospitals are left to complete training round %d", f, p.Trained+1)
}

// WarnOfUnreached returns a warning, without a full stop, for a fault that has not begun by the end of the study.
func (p TrainingProgress) WarnOfUnreached(f protocoltest.Fault) string {
	return fmt.Sprintf("%s: the training ended after %s", DescribeUnreached(f), words.Count(int(p.Trained), "round"))
}

// DescribeUnreached is the part of that warning which all runs of a sweep share.
func DescribeUnreached(f protocoltest.Fault) string {
	return fmt.Sprintf("fault %s had no effect, because its round was never reached", f)
}

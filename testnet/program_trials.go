package testnet

import (
	"context"
	"slices"
	"strings"
	"sync"

	"consilium/model/curve"
	"consilium/node/trainer"
	"consilium/protocol"
	"consilium/testnet/rehearsal"
)

// tellWarnings prints what packing has found, so that a person need not wait for a training that is known to be wrong. The results
// repeat it.
func (x *programTraining) tellWarnings(demo rehearsal.Demo) {
	if warnings := slices.Concat(x.plan.Warnings(), x.packWarnings); len(warnings) > 0 {
		demo.Progressf("Known before the training:\n  %s", strings.Join(warnings, "\n  "))
	}
}

// auditDemo is audit after a demo's training, while a person waits. isTrained says that the training and the last runs are complete.
func (x *programTraining) auditDemo(ctx context.Context, report *TrainReport, isTrained bool) []string {
	// Forks agree on the order of a set, which would hide a fault from the trials. A script that depends on it has made other examples
	// in its last runs than in its trainings, and has a remark by now.
	var options []string
	hasRemarks := slices.ContainsFunc(report.Training, func(r curve.Report) bool { return len(r.Remarks) > 0 })
	if x.script != nil && isTrained && !hasRemarks && x.mode != Process {
		options = x.script.forks.Options()
	}

	var mutex sync.Mutex
	trials := 0
	found := x.audit(ctx, func() []string {
		mutex.Lock()
		defer mutex.Unlock()
		if script := rehearsal.ScriptOf(ctx); script != nil {
			trials++
			script.Trying(trials)
		}
		return options
	})

	if isTrained && ctx.Err() != nil {
		return x.addFaults(trainer.Interrupted)
	}
	return found
}

// audit tries the program on altered tables, as `program check` does. It adds its findings to the plan, and returns them. Without
// beforeTrial, each trial is a new interpreter.
func (x *programTraining) audit(ctx context.Context, beforeTrial func() []string) []string {
	if x.isRepeat || ctx.Err() != nil {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, x.Wait)
	defer cancel()

	var hospitals []trainer.Config
	for i := range x.Names {
		cfg := x.config(protocol.Party(i+1), nil)
		cfg.BeforeTrial = beforeTrial
		if err := x.placeForTrials(&cfg); err != nil {
			return nil
		}
		hospitals = append(hospitals, cfg)
	}

	bundle := *x.plan.Bundle
	known := len(bundle.Faults)
	_ = trainer.Audit(limited, &bundle, x.start, hospitals...) // it cannot fail for a bundle that was inspected

	if ctx.Err() != nil { // the findings would blame the program for the trials that were killed
		return nil
	}
	return x.addFaults(bundle.Faults[known:]...)
}

// addFaults returns its arguments. The hospitals' trainers may still read the plan, so they go into a copy.
func (x *programTraining) addFaults(faults ...string) []string {
	plan, bundle := *x.plan, *x.plan.Bundle
	bundle.Faults = slices.Concat(bundle.Faults, faults)
	plan.Bundle = &bundle
	x.plan = &plan
	return faults
}

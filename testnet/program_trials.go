package testnet

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"consilium/internal/base/words"
	"consilium/node/trainer"
	"consilium/protocol"
	"consilium/testnet/input"
	"consilium/testnet/rehearsal"
)

// tellWarnings prints what packing has found, so that a person need not wait for the results, which repeat it.
func (x *programTraining) tellWarnings(demo rehearsal.Demo) {
	warnings := slices.Concat(x.plan.Warnings(), x.packWarnings)
	ofTestSets := x.plan.TestSetWarnings()
	for _, name := range x.Names {
		if text, isSmall := ofTestSets[name]; isSmall {
			warnings = append(warnings, fmt.Sprintf("At %s: %s", words.Name(name), text))
		}
	}

	if len(warnings) > 0 {
		demo.Progressf("Known before the training:\n  %s", strings.Join(warnings, "\n  "))
	}
}

// refusalOf returns the known differences of a script that the rehearsal packs itself. A stored pack or a saved run trains as it did.
func (x *programTraining) refusalOf(b *trainer.Bundle) error {
	if x.packed != nil || x.savedBy != "" {
		return nil
	}
	return b.Refusal()
}

// audit tries the program on altered tables before the training, as `program check` does. It returns a copy of the plan with its
// findings, or refuses the program.
func (x *programTraining) audit(ctx context.Context) (*trainer.Plan, error) {
	if x.isRepeat {
		return x.plan, nil
	}
	limited, cancel := context.WithTimeout(ctx, x.Wait)
	defer cancel()

	hospitals, err := x.trialConfigs(limited)
	if err != nil {
		return nil, err
	}
	plan := *x.plan
	plan.Bundle = new(*plan.Bundle)
	_ = trainer.Audit(limited, plan.Bundle, x.start, hospitals...) // it cannot fail for a bundle that was inspected
	if ctx.Err() != nil {                                          // the findings would blame the program for the trials that were killed
		return nil, context.Cause(ctx)
	}

	if err := cmp.Or(x.refusalOf(plan.Bundle), plan.CheckDifferences(), plan.CheckSensitivity()); err != nil {
		return nil, &input.Error{Cause: err}
	}
	return &plan, nil
}

// trialConfigs returns the hospitals' configurations for trials, which report their progress.
func (x *programTraining) trialConfigs(ctx context.Context) ([]trainer.Config, error) {
	var options []string
	if x.script != nil {
		options = x.script.forks.Options()
	}

	var mutex sync.Mutex
	trials := 0
	beforeTrial := func() []string {
		mutex.Lock()
		defer mutex.Unlock()
		if script := rehearsal.ScriptOf(ctx); script != nil {
			trials++
			script.Trying(trials)
		}
		return options
	}

	hospitals := make([]trainer.Config, len(x.Names))
	for i := range hospitals {
		hospitals[i] = x.config(protocol.Party(i+1), nil)
		hospitals[i].BeforeTrial = beforeTrial
		if err := x.placeForTrials(&hospitals[i]); err != nil {
			return nil, err
		}
	}

	// Forks agree on the order of a set, which would hide a fault from the trials. A script that depends on it makes other examples in a
	// fork than when it was packed, and gets a new interpreter for each trial.
	if options != nil && !trainer.RepeatsExamples(ctx, hospitals[0], x.plan.Bundle, x.start) {
		options = nil
	}
	return hospitals, nil
}

package main

import (
	"errors"
	"fmt"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/model/outcome"
	"consilium/node/budget"
	"consilium/node/study"
)

// This file decides whether a training is private or exact. Only --outcome has a default, and nothing falls back on another method.

// defaultEpsilon is the --privacy of --outcome.
var defaultEpsilon = fmt.Sprint(budget.TrainingEpsilon)

// orExact ends the refusal of a private --outcome.
const orExact = "--exact trains without noise, but any member may then reconstruct a patient"

// choosePrivacy gives --outcome its default, and refuses a command line that contradicts itself or leaves a proposal's choice open.
func (d *design) choosePrivacy() error {
	switch {
	case d.exact && d.epsilon != 0:
		return errors.New("--exact trains without noise, and --privacy with it: leave one of them out")
	case d.exact && d.kind == fileKind:
		if s, _ := study.ReadKeys(d.studyFile); s.Privacy != nil { // reading the study reports a faulty file
			return study.ErrExactWithNoise
		}
	case d.exact:
	case d.kind == outcomeKind:
		return d.makeOutcomePrivate()
	case d.hasHomeTable && d.kind != fileKind: // the node would say so, too, but only after a trial or a draft
		if s, err := d.study(); err == nil { // writing the study reports the error
			return s.CheckChosen(false)
		}
	}
	return nil
}

func (d *design) makeOutcomePrivate() error {
	if d.given("privacy") && d.epsilon == 0 {
		return errors.New("--privacy 0: epsilon must be above 0. " + orExact)
	}

	var needsExact []string
	if strings.HasPrefix(outcome.Term(d.outcome, nil), "Surv(") && d.model == "mlp" {
		needsExact = append(needsExact, "--model mlp for a survival time")
	}
	for _, name := range []string{"reveal", "rounds", "rate", "decay", "test-fraction"} {
		if d.given(name) {
			needsExact = append(needsExact, "--"+name)
		}
	}
	if needsExact != nil {
		return fmt.Errorf("--outcome trains with differential privacy, by a method that cannot have %s. %s",
			words.And(needsExact), orExact)
	}

	if d.given("privacy") {
		return nil
	}
	return d.flags.Set("privacy", defaultEpsilon)
}

// remarkOnChoice tells a rehearsal of the study with the keys s what its proposal will need.
func (d *design) remarkOnChoice(a *cli.App, s study.Study) {
	switch {
	case s.CheckChosen(d.exact) == nil:
	case s.Kind().OnShares():
		a.Progressf("This training has no noise. A proposal to real nodes will need --exact.")
	default:
		a.Progressf("This training has no noise. A proposal to real nodes will need --privacy or --exact.")
	}
}

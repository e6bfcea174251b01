package model

import (
	"cmp"
	"errors"
	"fmt"
)

// Plan is what hospitals agree on before a study: the task, and their changes to its defaults. A zero field takes the task's
// default. So a task with a penalty cannot be planned without one.
type Plan struct {
	Task        *Task
	Trainer     string  // "fedsgd", "fedavg" or "newton"
	Rounds      int     // training rounds; newton ends by itself, and takes fewer
	Rate        float64 // step length on standardised features
	LocalEpochs int     // local steps in a round of fedavg
	L2          float64 // penalty
	Hospitals   int     // hospitals in the roster: the most that one sum can include
	Evaluate    bool    // whether a last round computes joint metrics on the test rows

	// SmallestGroup ends the study after round 0 if it asks about 1 to SmallestGroup−1 patients ([RareError]). 0 allows groups of
	// any size.
	SmallestGroup int

	// Private makes the study differentially private, and then no group is too small. With nil, exact sums are revealed.
	Private *Private
}

// WithDefaults fills zero fields from the task.
func (p Plan) WithDefaults() Plan {
	if p.Task == nil {
		return p
	}
	d := p.Task.Training
	if p.Private != nil {
		d.Trainer = "fedsgd"
		d.Rounds = privateRounds
		d.Rate = privateRate
	}
	p.Trainer = cmp.Or(p.Trainer, d.Trainer)
	if p.Trainer == "newton" && d.Trainer != "newton" {
		d.Rounds = newtonRounds // the task's are those of a slower trainer
	}
	p.Rounds = cmp.Or(p.Rounds, d.Rounds)
	p.Rate = cmp.Or(p.Rate, d.Rate)
	p.LocalEpochs = cmp.Or(p.LocalEpochs, d.LocalEpochs)
	p.L2 = cmp.Or(p.L2, d.L2)
	p.Hospitals = cmp.Or(p.Hospitals, p.Task.DefaultHospitals())
	return p
}

// validate checks a plan that has its defaults.
func (p Plan) validate() error {
	if p.Task == nil {
		return errors.New("no task is given")
	}
	if err := p.Task.Validate(); err != nil {
		return err
	}

	settings := Training{
		Trainer:     p.Trainer,
		Rounds:      p.Rounds,
		Rate:        p.Rate,
		LocalEpochs: p.LocalEpochs,
		L2:          p.L2,
	}

	if err := settings.validate(); err != nil {
		return err
	}
	if p.Private != nil {
		if err := p.Private.validate(settings, p.Task.Model.Kind); err != nil {
			return err
		}
	}
	if p.Hospitals < 1 || p.Hospitals > maxParties {
		return fmt.Errorf("%d hospitals; it must be between 1 and %d", p.Hospitals, maxParties)
	}
	if p.SmallestGroup < 0 {
		return fmt.Errorf("the smallest group must not be negative, got %d", p.SmallestGroup)
	}
	return nil
}

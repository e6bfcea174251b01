package trainer

import (
	"context"
	"errors"

	"consilium/internal/base/progress"
	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/protocol"
)

// With alone=True, a hospital also trains the model on its own patients only, to see whether joining has helped. That copy is a study of
// one hospital, whose update is the sum. It runs in a process of its own, and only after the joint training has ended, so it shares no
// random generator, memory or deadline with that training.

// TrainAlone trains that copy, given the study's final state. It returns the copy's metrics on this hospital's test examples, with the
// joint result's point on the same examples unless the model has own tensors. Nothing is stored or sent.
func (t *Trainer) TrainAlone(final []byte) (own curve.Own, err error) {
	joint, err := t.decodeState(final)
	if err != nil {
		return own, err
	}

	t.mu.Lock()
	err = t.excludeTrials(t.ctx)
	t.mu.Unlock()
	if err != nil {
		return own, err
	}

	plan := t.ForOneHospital()
	plan.pooling = nil // the joint model has these statistics
	alone := New(t.ctx, plan, t.configAlone())
	defer alone.Close()
	own.Hospital = t.cfg.Hospital
	if own.Alone, err = alone.trainByItself(joint.section(sectionPreprocessing)); err != nil || len(alone.own) > 0 {
		return own, err
	}

	// The hospital may have been offline when the joint result was evaluated.
	course, _ := t.Course(final) // the state has been decoded
	point, err := alone.evaluateModel(joint, course.Chosen, course.Best)
	own.Points = []curve.Point{point}
	return own, err
}

// ForOneHospital returns the plan of a hospital that trains by itself. It keeps the study's optimiser, batch, rounds and rule, but not its
// compression, which a single hospital would not use.
func (p *Plan) ForOneHospital() *Plan {
	alone := *p
	alone.Parties = 1
	alone.Helpers = 0
	alone.SmallestSet = 1
	alone.Range = max(p.Range, defaultRange)
	alone.Bits = 0
	alone.Rank = 0
	alone.compressed = nil
	return &alone
}

func (t *Trainer) configAlone() Config {
	cfg := t.cfg.forTrial()
	cfg.Log = t.cfg.Log
	cfg.StudySuffix += "-alone"
	cfg.Secrets = &Secrets{derive(t.secrets.seed, "alone"), t.secrets.rounding}
	cfg.Trained = nil

	cfg.partition = &partition{t.cfg.programNumber(), t.hospitals()}
	cfg.Number = 1
	cfg.Helpers = protocol.NewSet()
	return cfg
}

// partition is a hospital's place in its federation, by which a program may find its data.
type partition struct{ number, parties int }

// trainByItself runs a plan of one hospital, and returns the metrics of its result. It takes the preprocessing of the joint model, since
// a loss with another scale of the outcome or other class weights could not be compared.
func (t *Trainer) trainByItself(preprocessing []byte) (map[string]float64, error) {
	metrics := map[int]map[string]float64{}
	t.OnEvaluation(func(p curve.Point) { metrics[p.Round] = p.Metrics })
	t.launchedWith = preprocessing

	encoded, err := t.Start()
	if err != nil {
		return nil, err
	}
	encoded = appendSection(encoded[:t.fixedLength()], sectionPreprocessing, preprocessing)

	for step, _, _ := t.Next(encoded); step != ""; step, _, _ = t.Next(encoded) {
		if round := t.TrainingRound(encoded); round > 0 {
			progress.Report(t.ctx, "rounds at "+words.Name(t.cfg.Hospital)+" alone", round, t.RoundsFor(t.Counted()))
		}
		update, err := t.Update(encoded)
		if err = errors.Join(err, context.Cause(t.ctx)); err != nil {
			return nil, err
		}
		t.countedUpdate = nil // the gradient of the count has only this hospital's share of a batch
		if encoded, err = t.Plan.Apply(encoded, update); err != nil {
			return nil, err
		}
	}

	course, err := t.Course(encoded)
	if err != nil {
		return nil, err
	}
	if len(metrics[course.Chosen]) == 0 {
		return nil, errors.New("its result has no metrics on this hospital's test examples")
	}
	return metrics[course.Chosen], nil
}

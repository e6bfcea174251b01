package sweep

import (
	"context"

	"consilium/model"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/testnet/reference"
)

// Task is the Learner of a task's model.
type Task struct {
	Program *model.Program
	Splits  []model.Split // of each hospital
}

// Work returns a hospital's training on its own rows.
func (t Task) Work(p protocol.Party) rounds.StudyWork {
	split := t.Splits[max(p, 1)-1]
	return rounds.Training{Program: t.Program, Train: split.Train, Test: split.Test}
}

// Observe scores the latest model, which is also the one that a task keeps.
func (t Task) Observe(state []byte) *Scores {
	scores, _ := t.Result(state) // Result reports the error at the end
	return scores
}

// Result scores the last model. The pooled test patients also give an exact AUC, which is no mean.
func (t Task) Result(encoded []byte) (*Scores, error) {
	state, err := model.UnmarshalState(encoded)
	if err != nil {
		return nil, err
	}

	scores := &Scores{Round: min(state.Round-1, t.Program.Plan().Rounds)}
	var tests []*model.Dataset
	for _, split := range t.Splits {
		metrics, err := t.Program.Evaluate(state, split.Test)
		if err != nil {
			return nil, err
		}
		scores.add(taskMetrics(metrics), split.Test.Rows())
		tests = append(tests, split.Test)
	}

	pooled, err := model.Pool(tests...)
	if err != nil {
		return nil, err
	}
	metrics, err := t.Program.Evaluate(state, pooled)
	scores.All = taskMetrics(metrics)
	return scores, err
}

// Baselines trains on the pooled rows, and on each hospital's alone.
func (t Task) Baselines(context.Context) (*Baselines, error) {
	pooled, alone, err := reference.WithoutFederation(t.Program, t.Splits)
	if err != nil {
		return nil, err
	}

	b := &Baselines{Pooled: taskMetrics(pooled)}
	for _, metrics := range alone {
		b.Alone = append(b.Alone, taskMetrics(metrics))
	}
	return b, nil
}

// Close does nothing.
func (Task) Close() {}

func taskMetrics(m model.Metrics) Metrics {
	metrics := Metrics{}
	set := func(name string, value *float64) {
		if value != nil {
			metrics[name] = *value
		}
	}

	set(lossMetric, m.LogLoss)
	set(lossMetric, m.MSE)
	set(accuracyMetric, m.Accuracy)
	set(aucMetric, m.AUC)
	return finite(metrics)
}

package learning

import (
	"consilium/model"
	"consilium/protocol/spdz"
)

// This file is the entry point for package questions, which trains a neural network as one question among others, on its own engine.

// TrainOn trains on an engine that another protocol has started, and reveals the weights. z standardises the rows of all hospitals.
// It saves no checkpoints, so after a restart the calling protocol starts over. It returns [spdz.ErrOutOfRange] if the training
// diverges at every learning rate.
func (p *Plan) TrainOn(e *spdz.Engine, z model.Standardiser, rows *model.Dataset) ([]float64, error) {
	// Round 0 of a model computes the standardiser. That is given here, so the state starts at round 1.
	r := &run{Study: &Study{Plan: p, Train: rows}, engine: e, result: &Result{State: model.State{Round: 1, Standardiser: &z}}}
	for _, step := range []func() error{r.share, r.train, r.open} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return r.result.State.Weights, nil
}

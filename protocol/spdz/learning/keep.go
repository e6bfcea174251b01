package learning

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"consilium/model"
	"consilium/protocol/spdz"
)

// This file holds what a hospital stores: the checkpoints from which an interrupted study resumes, and the final result.

// savedState is what a hospital stores so that an interrupted study can resume: the public state and its shares. The saved states
// of t+1 hospitals reveal all rows.
type savedState struct {
	state      model.State // after standardisation
	checkpoint spdz.Checkpoint
}

func (k *savedState) encode() ([]byte, error) {
	state, err := k.state.MarshalBinary()
	if err != nil {
		return nil, err
	}
	checkpoint, err := k.checkpoint.MarshalBinary()
	if err != nil {
		return nil, err
	}

	b := binary.LittleEndian.AppendUint32(nil, uint32(len(state)))
	return append(append(b, state...), checkpoint...), nil
}

func decodeSavedState(data []byte) (k savedState, err error) {
	if len(data) < 4 || uint64(binary.LittleEndian.Uint32(data)) > uint64(len(data)-4) {
		return k, errors.New("decode what was kept: too short")
	}

	length := binary.LittleEndian.Uint32(data)
	data = data[4:]
	if k.state, err = model.UnmarshalState(data[:length]); err != nil {
		return k, fmt.Errorf("decode what was kept: %w", err)
	}
	if k.state.Standardiser == nil {
		return k, errors.New("decode what was kept: not standardised")
	}

	return k, k.checkpoint.UnmarshalBinary(data[length:])
}

// saveCheckpoint encodes a checkpoint with the public state and passes it to Keep.
func (r *run) saveCheckpoint(c *spdz.Checkpoint) error {
	if r.Keep == nil {
		return nil
	}
	k := savedState{state: r.result.State, checkpoint: *c}
	data, err := k.encode()
	if err != nil {
		return err
	}
	return r.Keep(data)
}

// agreeToResume announces whether this hospital has a checkpoint, and reports whether all hospitals have one.
func (r *run) agreeToResume() (bool, error) {
	for _, data := range r.Kept {
		k, err := decodeSavedState(data)
		if err != nil {
			return false, err
		}
		r.saved = append(r.saved, k)
	}

	have := 0
	if len(r.saved) > 0 {
		have = 1
	}
	all, err := r.engine.Announce(have)
	if err != nil {
		return false, err
	}

	for _, other := range all[1:] {
		have = min(have, other)
	}
	return have > 0, nil
}

// resume restores the latest checkpoint that all hospitals hold. If none has got past a first checkpoint and these differ, it
// standardises and shares the rows again.
func (r *run) resume() error {
	var checkpoints []*spdz.Checkpoint
	for i := range r.saved {
		checkpoints = append(checkpoints, &r.saved[i].checkpoint)
	}

	var err error
	if r.resumed, err = r.engine.Continue(checkpoints...); errors.Is(err, spdz.ErrBeginAnew) {
		if err := r.aggregateRound(); err != nil {
			return err
		}
		return r.share()
	}
	if err != nil {
		return err
	}

	if at := r.resumed.Kept; at > 0 && r.Keep != nil { // save it as the latest, so that the next checkpoint does not evict it
		if err := r.Keep(r.Kept[at]); err != nil {
			return err
		}
	}

	r.result.State = r.saved[0].state
	r.x = r.resumed.X
	r.y = r.resumed.Y
	r.weights = r.resumed.Weights
	return r.chooseFraction(*r.result.State.Standardiser, r.x.Rows)
}

// resultJSON is the stored form of a Result.
type resultJSON struct {
	State       []byte       `json:"state"`
	Rows        []int        `json:"rows"`
	Predictions []float64    `json:"predictions"`
	Ranges      []spdz.Range `json:"ranges"`
	Rate        float64      `json:"rate"`
	Halvings    int          `json:"halvings"`
}

// Encode returns the stored form of a result.
func (r *Result) Encode() ([]byte, error) {
	state, err := r.State.MarshalBinary()
	if err != nil {
		return nil, err
	}
	return json.Marshal(resultJSON{state, r.Rows, r.Predictions, r.Ranges, r.Rate, r.Halvings})
}

// DecodeResult reads the output of Encode, which does not contain the cost.
func DecodeResult(data []byte) (*Result, error) {
	var f resultJSON
	if err := json.Unmarshal(data, &f); err != nil {
		return nil, fmt.Errorf("decode a result: %w", err)
	}
	state, err := model.UnmarshalState(f.State)
	if err != nil {
		return nil, fmt.Errorf("decode a result: %w", err)
	}

	return &Result{
		State:       state,
		Rows:        f.Rows,
		Predictions: f.Predictions,
		Ranges:      f.Ranges,
		Rate:        f.Rate,
		Halvings:    f.Halvings,
	}, nil
}

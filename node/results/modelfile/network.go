package modelfile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/fitted"
	"consilium/model/report"
	"consilium/node/trainer"
)

// WriteNetworks writes the chosen model of each network as safetensors and, where they differ from it, the other and the last.
func WriteNetworks(folder string, trainings []analysis.Training) error {
	var reports []curve.Report
	for _, t := range trainings {
		r, trained := t.Report()
		if !trained {
			continue
		}
		reports = append(reports, r)

		best := filepath.Join(folder, curve.FileOf(Chosen, reports, len(reports)-1))
		last := filepath.Join(folder, curve.FileOf(Last, reports, len(reports)-1))
		other := filepath.Join(folder, curve.FileOf(Other, reports, len(reports)-1))
		if err := errors.Join(writeNetwork(best, t.Model), writeNetwork(last, t.Last), writeNetwork(other, t.Other)); err != nil {
			return err
		}
	}
	return nil
}

// WriteUnfinished writes the chosen model of each network of a study that has not finished, as predict reads it. The answers of
// the page are not used.
func WriteUnfinished(folder string, p report.Page, trainings []analysis.Training) error {
	for _, t := range trainings {
		if err := writeFitted(filepath.Join(folder, FittedFile(t.Question)), p, t, t.Model); err != nil {
			return err
		}
	}
	return nil
}

// WriteOthers writes the other model of each network that has one, as predict reads it.
func WriteOthers(folder string, p report.Page, trainings []analysis.Training) error {
	for _, t := range trainings {
		if err := writeFitted(filepath.Join(folder, fmt.Sprintf("other-%d.json", t.Question+1)), p, t, t.Other); err != nil {
			return err
		}
	}
	return nil
}

// writeFitted writes a model of a training, or removes the file if there is none that may be used.
func writeFitted(file string, p report.Page, t analysis.Training, m *fitted.Model) error {
	if _, trained := t.Report(); !trained || m == nil {
		return os.RemoveAll(file)
	}

	m = Fitted(analysis.Answer{Model: m}, p)
	// The number of patients is given only approximately, since this is no answer, to which the disclosure rules have been applied.
	m.Patients = analysis.Rows{Used: m.Patients, About: true}.Told()
	text, err := m.Text()
	if err != nil {
		return err
	}
	return durable.WriteFile(file, text, 0o600)
}

// writeNetwork writes the tensors of a network in the shapes of torch.nn.Linear, after the columns' means and standard deviations.
// Without a model it removes the file.
func writeNetwork(file string, m *fitted.Model) error {
	if m == nil || m.Network == nil {
		return os.RemoveAll(file)
	}

	n := m.Network
	bundle := &trainer.Bundle{}
	var values []byte
	add := func(name string, shape []int, at func(i int) float64) {
		t := trainer.Tensor{Name: name, DType: "F32", Shape: shape}
		bundle.Tensors = append(bundle.Tensors, t)
		for i := range t.Size() {
			values = binary.LittleEndian.AppendUint32(values, math.Float32bits(float32(at(i))))
		}
	}

	inputs := len(n.Columns)
	weights := n.Weights
	add("mean", []int{inputs}, func(i int) float64 { return n.Columns[i].Mean })
	add("sd", []int{inputs}, func(i int) float64 { return n.Columns[i].SD })
	if n.Cutoff > 0 {
		add("cutoff", []int{1}, func(int) float64 { return n.Cutoff })
	}
	for layer := range len(n.Hidden) + 1 {
		// The last layer has a unit for each of Levels, or a single one without them.
		units := max(len(n.Levels), 1)
		if layer < len(n.Hidden) {
			units = n.Hidden[layer]
		}

		// Each unit has its bias, and then a weight for each input.
		add(fmt.Sprintf("layers.%d.weight", layer), []int{units, inputs}, func(i int) float64 { return weights[i+i/inputs+1] })
		add(fmt.Sprintf("layers.%d.bias", layer), []int{units}, func(i int) float64 { return weights[i*(inputs+1)] })
		inputs, weights = units, weights[units*(inputs+1):]
	}
	return Write(file, bundle, values)
}

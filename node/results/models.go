package results

import (
	"encoding/json"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/internal/base/strict"
	"consilium/model"
	"consilium/model/fitted"
	"consilium/model/table"
	"consilium/node/results/modelfile"
	"consilium/node/study/blob"
	"consilium/node/trainer"
)

// Files in the folder of a study that trained a model.
const (
	ModelFile       = "model.json"       // of a task
	TensorsFile     = modelfile.Chosen   // of a program or a network
	OtherFile       = modelfile.Other    // the second model that is kept after a dropout
	PredictionsFile = "predictions.json" // where no model is shown
)

// modelForm is a trained model as people and programs read it.
type modelForm struct {
	Task         string              `json:"task"`
	Features     []string            `json:"features"`
	Weights      []float64           `json:"weights"` // on standardised features; the intercept first
	Mean         []float64           `json:"mean"`
	SD           []float64           `json:"sd"`
	Rows         int64               `json:"rows"`                   // of all hospitals in the standardisation
	Coefficients []model.Coefficient `json:"coefficients,omitempty"` // on the columns' own scale, with newton
	Metrics      *model.Metrics      `json:"secure_metrics"`
}

// Model writes the model of a task. If the fit has failed, it writes nothing and returns nil.
func Model(folder string, p *model.Program, s model.State) error {
	if p.FitError(s) != nil {
		return nil
	}
	return durable.WritePrivateJSON(filepath.Join(folder, ModelFile), modelForm{
		Task:         p.Plan().Task.Name,
		Features:     p.WeightNames(),
		Weights:      s.Weights,
		Mean:         s.Standardiser.Mean,
		SD:           s.Standardiser.SD,
		Rows:         s.Standardiser.Rows,
		Metrics:      s.Metrics,
		Coefficients: p.Coefficients(s),
	})
}

type predictionsForm struct {
	Task        string    `json:"task"`
	Predictions []float64 `json:"predictions"` // of this hospital's test rows, in their order
}

// Predictions writes a hospital's predictions for its test rows, which are its result if the study reveals no model.
func Predictions(folder, task string, predictions []float64) error {
	return durable.WritePrivateJSON(filepath.Join(folder, PredictionsFile), predictionsForm{task, predictions})
}

// Trained is a model that a program trained, with the program.
type Trained struct {
	Study      string
	Variables  []string          // that the program gets
	Dictionary *table.Dictionary // nil: it gets no table
	Plan       *trainer.Plan
	Values     []byte // of the model

	Folder string // name of the study's folder in the home; empty in results of release 0.2.0
	Number int    // of the hospital, or 0
}

// DemoManifest writes what ReadTrained needs beside the model of a demo, which has no study. The program got all variables of the
// dictionary, or no table if that is nil.
func DemoManifest(folder string, b *trainer.Bundle, d *table.Dictionary, s trainer.Start) error {
	m := modelfile.Manifest{
		Study:      s.Study,
		Rounds:     s.Rounds,
		Seed:       s.Seed,
		Settings:   trainer.Settings{Settings: s.Settings},
		Dictionary: d,
		Program:    string(b.Encode()),
	}
	if d != nil {
		for _, v := range d.Variables {
			m.Variables = append(m.Variables, v.Name)
		}
	}
	return durable.WritePrivateJSON(filepath.Join(folder, modelfile.ManifestFile), m)
}

// HasTrained reports whether a program trained the model in a folder.
func HasTrained(folder string) bool {
	_, err := os.Stat(filepath.Join(folder, modelfile.ManifestFile))
	return err == nil
}

// ReadTrained reads what Program or a demo has written.
func ReadTrained(folder string) (*Trained, error) { return readTrained(folder, TensorsFile) }

// ReadOther is ReadTrained for the model in OtherFile. It copies the hospital's own tensors of that model, if there are any, into the
// folder keep, where a prediction looks for them.
func ReadOther(folder, keep string) (*Trained, error) {
	own, err := durable.ReadFile(filepath.Join(folder, modelfile.OtherOwn))
	if own != nil {
		err = os.WriteFile(filepath.Join(keep, trainer.OwnFile), own, 0o600)
	}
	if err != nil {
		return nil, err
	}
	return readTrained(folder, OtherFile)
}

func readTrained(folder, file string) (*Trained, error) {
	text, err := strict.ReadAtMost(filepath.Join(folder, modelfile.ManifestFile), fitted.MaxFile)
	if err != nil {
		return nil, err
	}
	var about modelfile.Manifest
	if err := json.Unmarshal(text, &about); err != nil {
		return nil, err
	}

	program := []byte(about.Program)
	if about.Program == "" {
		if program, err = strict.ReadFile(filepath.Join(folder, modelfile.ProgramFile)); err != nil {
			return nil, err
		}
	}
	bundle, err := trainer.ParseBundle(program)
	if err != nil {
		return nil, err
	}

	t := &Trained{Study: about.Study, Variables: about.Variables, Dictionary: about.Dictionary, Folder: about.Folder, Number: about.Number}
	// The plan only serves to read the model and to predict, which a hospital does alone: hence one party, and no keys of DP-SGD.
	about.Settings.Sampling, about.Settings.Clip, about.Settings.MetricRanges = 0, 0, nil
	t.Plan, err = trainer.NewPlan(trainer.Plan{
		Settings: about.Settings,
		Bundle:   bundle,
		Study:    about.Study,
		Parties:  1,
		Rounds:   about.Rounds,
		Seed:     about.Seed,
	})
	if err != nil {
		return nil, err
	}

	tensors, err := strict.ReadAtMost(filepath.Join(folder, file), blob.MaxSize)
	if err == nil {
		t.Values, err = t.Plan.ReadTrained(tensors)
	}
	return t, err
}

// Folder returns the folder in a home that has the results of a study.
func Folder(home, study string) string { return filepath.Join(home, "results", study) }

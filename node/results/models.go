package results

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"

	"consilium/internal/durable"
	"consilium/model"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/protocol"
)

// Files in the folder of a study that trained a model.
const (
	ModelFile       = "model.json"        // of a task
	TensorsFile     = "model.safetensors" // of a program or a network: the chosen one
	LastFile        = "last.safetensors"  // the last one, where another was chosen
	PredictionsFile = "predictions.json"  // where no model is shown

	lastOwnFile = "last-own.safetensors" // the hospital's own tensors that belong to LastFile
	programFile = "program.toml"         // that trained the model
	trainedFile = "trained.json"         // how the program is asked about new patients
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

// Model writes the model of a task, if its training has found one.
func Model(folder string, p *model.Program, s model.State) error {
	if p.FitError(s) != nil {
		return nil
	}
	return writeJSON(filepath.Join(folder, ModelFile), modelForm{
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

// Predictions writes what a hospital has where no model is shown.
func Predictions(folder, task string, predictions []float64) error {
	return writeJSON(filepath.Join(folder, PredictionsFile), predictionsForm{task, predictions})
}

// trained says how a program is asked about new patients.
type trained struct {
	Study      string            `json:"study"`
	Rounds     int               `json:"rounds"`
	Seed       uint64            `json:"seed"`
	Settings   trainer.Settings  `json:"settings"`
	Variables  []string          `json:"variables"`
	Dictionary *table.Dictionary `json:"dictionary"`
	Folder     string            `json:"folder,omitempty"` // of the study, below the home's folder of studies
	Number     int               `json:"number,omitempty"` // of this hospital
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

// Site says where a program trained.
type Site struct {
	Dir    string // the study's folder in the home, with the tensors that stayed there
	Number int    // of the hospital
}

// Program writes the model that a program trained, and the program.
func Program(folder string, s *study.Study, state []byte) error {
	return Site{}.Program(folder, s, state)
}

// Program writes the model that a program trained, with the tensors that stayed at the hospital, and the program.
func (site Site) Program(folder string, s *study.Study, state []byte) error {
	plan, err := s.ExternalPlan(protocol.Thresholds{Parties: 1})
	if err != nil {
		return err
	}
	course, err := plan.Course(state)
	if err != nil {
		return err
	}
	whole, err := plan.WithFixed(site.Dir)
	if err != nil {
		return err
	}

	about := trained{s.Name, plan.Rounds, plan.Seed, plan.Settings, s.ExternalVariables(), s.Variables(), "", site.Number}
	if site.Dir != "" {
		about.Folder = filepath.Base(site.Dir)
	}
	return errors.Join(
		writeJSON(filepath.Join(folder, trainedFile), about),
		Models(folder, whole, course),
		site.Own(folder, course),
		durable.WriteFile(filepath.Join(folder, programFile), plan.Encode(), 0o600),
	)
}

// Own copies the tensors that the hospital trained for itself into a folder, if there are any: those of the chosen model and, if
// that is not the last one, those of the last.
func (site Site) Own(folder string, c *trainer.Course) error {
	if site.Dir == "" {
		return nil
	}
	if err := site.copyOwn(filepath.Join(folder, trainer.OwnFile), c.Chosen); err != nil {
		return err
	}

	last := filepath.Join(folder, lastOwnFile)
	if c.Chosen != c.Round() {
		return site.copyOwn(last, c.Round())
	}
	return os.RemoveAll(last)
}

// copyOwn takes the tensors that were evaluated with the model of a round, or else the latest.
func (site Site) copyOwn(file string, round int) error {

	own, err := durable.ReadFile(filepath.Join(site.Dir, trainer.OwnFileOf(round)))
	if own == nil && err == nil {
		own, err = durable.ReadFile(filepath.Join(site.Dir, trainer.OwnFile))
	}
	if own == nil {
		return err
	}

	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return durable.WriteFile(file, own, 0o600)
}

// Models writes the chosen model of a training and, if that is not the last one, the last.
func Models(folder string, b *trainer.Bundle, c *trainer.Course) error {
	if err := Tensors(folder, b, &trainer.Result{Model: c.Best}); err != nil {
		return err
	}

	last := filepath.Join(folder, LastFile)
	if c.Chosen != c.Round() {
		return writeModel(last, b, c.Last)
	}
	return os.RemoveAll(last)
}

// Tensors writes the model that a program trained for other programs.
func Tensors(folder string, b *trainer.Bundle, r *trainer.Result) error {
	return writeModel(filepath.Join(folder, TensorsFile), b, r.Model)
}

// writeModel replaces a file as a whole, since people may read it while the training continues. The model is not copied in memory.
func writeModel(name string, b *trainer.Bundle, values []byte) error {
	partial := filepath.Join(filepath.Dir(name), "."+filepath.Base(name)+".partial")
	file, err := os.OpenFile(partial, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}

	if err := errors.Join(b.WriteModel(file, values), durable.Sync(file), file.Close()); err != nil {
		return errors.Join(err, os.Remove(partial))
	}
	return os.Rename(partial, name)
}

// HasTrained tells whether a program trained the model in a folder.
func HasTrained(folder string) bool {
	_, err := os.Stat(filepath.Join(folder, trainedFile))
	return err == nil
}

// ReadTrained reads what Program has written.
func ReadTrained(folder string) (*Trained, error) {
	text, err := os.ReadFile(filepath.Join(folder, trainedFile))
	if err != nil {
		return nil, err
	}
	var about trained
	if err := json.Unmarshal(text, &about); err != nil {
		return nil, err
	}
	program, err := os.ReadFile(filepath.Join(folder, programFile))
	if err != nil {
		return nil, err
	}
	bundle, err := trainer.ParseBundle(program)
	if err != nil {
		return nil, err
	}
	t := &Trained{Study: about.Study, Variables: about.Variables, Dictionary: about.Dictionary, Folder: about.Folder, Number: about.Number}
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
	tensors, err := os.ReadFile(filepath.Join(folder, TensorsFile))
	if err == nil {
		t.Values, err = bundle.ReadModel(tensors)
	}
	return t, err
}

func writeJSON(file string, value any) error {
	text, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return durable.WriteFile(file, append(text, '\n'), 0o600)
}

// Folder is where the results of a study are, in a home.
func Folder(home, study string) string { return filepath.Join(home, "results", study) }

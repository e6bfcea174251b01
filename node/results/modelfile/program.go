package modelfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/protocol"
)

// Files in the results of a training.
const (
	Chosen   = "model.safetensors"
	Last     = "last.safetensors"     // exists if another round was chosen
	LastOwn  = "last-own.safetensors" // the hospital's own tensors that belong to Last
	Other    = "other.safetensors"    // exists if the votes and the fullest set have chosen different models
	OtherOwn = "other-own.safetensors"

	ProgramFile  = "program.toml"
	ManifestFile = "trained.json"
)

// Kept returns the path of the result in a folder of results, or of the other model, which few trainings have.
func Kept(folder string, other bool) (string, error) {
	if !other {
		return filepath.Join(folder, Chosen), nil
	}

	path := filepath.Join(folder, Other)
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		return "", errors.New("that study has kept no other model: remove /other from start to begin from its main model")
	}
	return path, nil
}

// Manifest holds what a program needs, beside its model, to predict for new patients.
type Manifest struct {
	Study      string            `json:"study"`
	Rounds     int               `json:"rounds"`
	Seed       uint64            `json:"seed"`
	Settings   trainer.Settings  `json:"settings"`
	Variables  []string          `json:"variables"`
	Dictionary *table.Dictionary `json:"dictionary"`
	Folder     string            `json:"folder,omitempty"` // of the study, below the home's folder of studies
	Number     int               `json:"number,omitempty"` // of this hospital
	// Program is the text of ProgramFile after a demo, whose folder may hold a file of that name which the author has packed.
	Program string `json:"program,omitempty"`
}

// plainManifest is a Manifest without its methods.
type plainManifest Manifest

// MarshalJSON writes a setting of 1.0 as a float, so that the program predicts with the types that it was trained with.
func (m Manifest) MarshalJSON() ([]byte, error) {
	m.Settings.Settings = trainer.MarkFloats(m.Settings.Settings)
	return json.Marshal(plainManifest(m))
}

// UnmarshalJSON keeps the numbers among the program's settings as they are written. Otherwise each integer would become a float.
func (m *Manifest) UnmarshalJSON(text []byte) error {
	if err := json.Unmarshal(text, (*plainManifest)(m)); err != nil {
		return err
	}

	var literal plainManifest
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	err := decoder.Decode(&literal)
	m.Settings.Settings = literal.Settings.Settings
	return err
}

// WriteProgram writes the models in a state, the program that trained them, and its manifest. studyDir is the study's folder at
// the hospital with that number, and holds the tensors that stayed there. It may be empty.
func WriteProgram(folder string, s *study.Study, state []byte, studyDir string, number int) error {
	// A state reads the same in any federation, so a plan for one party will do.
	plan, err := s.ExternalPlan(protocol.Thresholds{Parties: 1})
	if err != nil {
		return err
	}
	course, err := plan.Course(state)
	if err != nil {
		return err
	}
	whole, err := plan.WithFixed(studyDir)
	if err != nil {
		return err
	}

	m := Manifest{s.Name, plan.Rounds, plan.Seed, plan.Settings, s.ExternalVariables(), s.Variables(), "", number, ""}
	if studyDir != "" {
		m.Folder = filepath.Base(studyDir)
	}
	manifest, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return err
	}

	return errors.Join(
		writeChanged(filepath.Join(folder, ManifestFile), append(manifest, '\n')),
		WriteShared(folder, whole, course),
		CopyOwn(folder, studyDir, course),
		writeChanged(filepath.Join(folder, ProgramFile), plan.Encode()),
	)
}

// WriteShared writes the chosen model of a training and, where they differ from it, the other and the last.
func WriteShared(folder string, b *trainer.Bundle, c *trainer.Course) (err error) {
	b = b.WithPreprocessing(c)
	if err := Write(filepath.Join(folder, Chosen), b, c.Best); err != nil {
		return err
	}

	other := filepath.Join(folder, Other)
	if c.Other == nil {
		err = os.RemoveAll(other)
	} else {
		err = Write(other, b, c.Other)
	}
	if err != nil {
		return err
	}

	last := filepath.Join(folder, Last)
	if c.Chosen != c.Round() {
		return Write(last, b, c.Last)
	}
	return os.RemoveAll(last)
}

// CopyOwn copies the tensors that a hospital trained for itself, if there are any, from the folder keep: those of each model that
// WriteShared writes.
func CopyOwn(folder, keep string, c *trainer.Course) (err error) {
	if keep == "" {
		return nil
	}
	if err := copyOwnOf(filepath.Join(folder, trainer.OwnFile), keep, c.Chosen); err != nil {
		return err
	}

	other := filepath.Join(folder, OtherOwn)
	if c.Other == nil {
		err = os.RemoveAll(other)
	} else {
		err = copyOwnOf(other, keep, c.OtherRound)
	}
	if err != nil {
		return err
	}

	last := filepath.Join(folder, LastOwn)
	if c.Chosen != c.Round() {
		return copyOwnOf(last, keep, c.Round())
	}
	return os.RemoveAll(last)
}

// copyOwnOf copies the tensors that were evaluated with the model of a round, or else the latest.
func copyOwnOf(file, keep string, round int) error {
	own, err := durable.ReadFile(filepath.Join(keep, trainer.OwnFileOf(round)))
	if own == nil && err == nil {
		own, err = durable.ReadFile(filepath.Join(keep, trainer.OwnFile))
	}
	if own == nil {
		return err
	}

	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return writeChanged(file, own)
}

// Write replaces a safetensors file atomically, since people may read it while the training continues. The model is not copied in
// memory. A file that has this model already stays as it is.
func Write(name string, b *trainer.Bundle, values []byte) error {
	if hasContent(name, func(w io.Writer) error { return b.WriteModel(w, values) }) {
		return nil
	}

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

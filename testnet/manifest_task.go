package testnet

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"consilium/internal/base/strict"
	"consilium/model"
	"consilium/node/study"
	"consilium/testnet/cohort"
	"consilium/testnet/input"
)

// This file reads the manifests whose study trains the model of a task.

// makeStudy makes the study of a task.
func (r *manifestReader) makeStudy(s *scenario) error {
	if r.Split != "" {
		return r.file.At(errSplitNeedsTable, "split")
	}

	settings := r.settings(s.mode)
	readTask := func(string) ([]byte, error) { return strict.ReadFile(r.file.Path(r.Study.Task)) }
	switch isFile := study.IsTaskFile(settings.Task); {
	case isFile && r.Model != "":
		return r.file.At(fmt.Errorf("--model %s: %s names its model below [model]", r.Model, settings.Task), "model")
	case isFile:
		settings.Task = filepath.Base(settings.Task) // the nodes get a copy beside their study
	case r.Model != "":
		name := cmp.Or(settings.Task, "synthetic")
		task, isKnown := model.Embedded(name)
		if !isKnown {
			return r.inStudy(input.Unknown("task", name, model.EmbeddedNames()))
		}
		if models := []string{task.Model.Kind, "mlp"}; !slices.Contains(models, r.Model) {
			return r.file.At(input.Choice("model", r.Model, models), "model")
		}

		settings.Task = name
		if r.Model != task.Model.Kind {
			settings.Task += "-mlp.toml"
			readTask = func(string) ([]byte, error) { return cohort.NetworkTask(name, settings.Scheme), nil }
		}
	}
	return r.inStudy(s.makeStudy(max(r.Hospitals, len(r.Members)), settings, readTask))
}

// load reads all hospitals' rows. Unless the run was saved, it refuses a label that may be a code for an unknown outcome.
func (r *manifestReader) load(s *scenario) error {
	if err := r.loadRows(s); err != nil || r.savedBy(r.file) != "" {
		return err
	}
	for _, h := range s.hospitals {
		if h.Report.Doubt != nil {
			return r.file.At(h.Report.Doubt, "data")
		}
	}
	return nil
}

func (r *manifestReader) loadRows(s *scenario) (err error) {
	task := s.study.ModelTask()
	if r.Members == nil {
		return r.loadTaskFiles(s)
	}

	// The hospitals are listed. Either each names its own table, or they only give their names to the task's tables.
	if r.Hospitals != 0 {
		return r.file.At(errCountAndList, "hospitals")
	}
	if err := r.checkMembers(); err != nil {
		return err
	}
	if r.Members[0].Data != "" {
		return r.readTables(s)
	}
	if task.Generator == nil && r.Data == "" {
		return r.file.AtHospital(0, fmt.Errorf("hospital %s has no rows: name its table with data", r.Members[0].Name))
	}
	if s.hospitals, err = task.Load(s.folder, len(r.Members), s.study.Seed); err != nil {
		return r.file.At(err, "data")
	}
	for i, m := range r.Members {
		s.hospitals[i].Name = m.Name
	}
	return nil
}

// loadTaskFiles reads the rows of the hospitals that the task itself names.
func (r *manifestReader) loadTaskFiles(s *scenario) (err error) {
	task := s.study.ModelTask()
	advice := "name their folder with data, or list every [[hospital]] with its own"
	switch {
	case !r.file.InMemory():
	case study.IsTaskFile(r.Study.Task):
		advice = "name the folder of the task's tables with --data DIR"
	default:
		advice = fmt.Sprintf("name their folder with --data DIR; `hospital-node data get %s` gets the files", task.Name)
	}
	if task.Generator == nil && r.Data == "" {
		return r.file.At(fmt.Errorf("task %s needs its files: %s", task.Name, advice), "study", "task")
	}

	s.hospitals, err = task.Load(s.folder, r.Hospitals, s.study.Seed)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w; task %s needs its files: %s", err, task.Name, advice)
	}
	if err != nil {
		return r.file.At(err, "data")
	}
	return nil
}

// readTables reads each hospital's own table.
func (r *manifestReader) readTables(s *scenario) error {
	for i, m := range r.Members {
		file, err := filepath.Abs(r.file.Path(m.Data))
		if err != nil {
			return err
		}
		data, report, err := s.study.ModelTask().ReadTableFile(file)
		if err != nil {
			return r.file.AtHospital(i, fmt.Errorf("hospital %s: %w", m.Name, err))
		}
		s.hospitals = append(s.hospitals, model.Hospital{Name: m.Name, Data: data, Report: report})
		s.files = append(s.files, file)
	}
	return nil
}

package modelcmd

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/internal/base/workdir"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/results"
	"consilium/node/trainer"
)

// trainedFolder returns the folder of a model that a program has trained.
func (c *modelChoice) trainedFolder() (folder string, trained bool) {
	if c.file != "" {
		if folder = c.file; filepath.Base(folder) == results.TensorsFile || filepath.Base(folder) == results.OtherFile {
			folder = filepath.Dir(folder)
		}
		return folder, c.study+c.title == "" && results.HasTrained(folder)
	}

	folder = results.Folder(c.home, c.study)
	return folder, c.home != "" && c.study != "" && results.HasTrained(folder)
}

// programConfig says where and how the program of a model runs. scratch is an empty folder.
func (f *predictFlags) programConfig(m *results.Trained, scratch string) (trainer.Config, error) {
	// The program expects a hospital's number, from 1. Results that do not record one have 0.
	cfg := trainer.Config{Number: max(m.Number, 1)}

	// A model from --model was approved by nobody. So only the typed command runs, in the current folder as in a demo, and no code
	// that came with the model is unpacked.
	if f.file != "" {
		cfg.Hospital = "demo"
		cfg.Place = trainer.Place{Command: words.SplitCommand(f.program), Folder: ".", Library: scratch}
		if len(cfg.Command) == 0 {
			return cfg, errors.New("a program trained this model: name its command as for demo, such as --program 'python3 train.py'")
		}
		m.Plan.Run = nil
		m.Plan.Files = nil
		m.Plan.Blobs = nil
		m.Plan.Reads = nil
		return cfg, nil
	}

	settings, err := node.ReadSettings(f.home)
	if err != nil {
		return cfg, err
	}
	cfg.Hospital = settings.Name
	cfg.Place = trainer.Place{Command: words.SplitCommand(settings.Program), Folder: scratch, Blobs: f.home}
	if trained := job.ProgramFolder(f.home, m.Folder); trained != "" { // the program may have kept layers there
		cfg.Folder = trained
	}
	return cfg, nil
}

// restoreDemoFiles moves the program to a clone of its folder, with the files that it wrote at the first hospital of the demo whose
// results are in folder. The returned function keeps what it writes there. Without such files the program stays where it is.
func restoreDemoFiles(a *cli.App, cfg *trainer.Config, folder, scratch string) (saveFiles func() error, err error) {
	var demo struct{ Hospitals []string }
	text, _ := os.ReadFile(filepath.Join(folder, "report.json")) // only a demo has one
	if json.Unmarshal(text, &demo) != nil || len(demo.Hospitals) == 0 || !filepath.IsLocal(demo.Hospitals[0]) ||
		!workdir.HasSaved(filepath.Join(folder, demo.Hospitals[0])) {
		return func() error { return nil }, nil
	}
	first := filepath.Join(folder, demo.Hospitals[0])

	source, err := workdir.Scan(cfg.Folder, cfg.Command...)
	if err != nil {
		return nil, err
	}
	clone, err := source.Clone(scratch)
	if err != nil {
		return nil, err
	}
	cfg.Folder = clone.Path
	cfg.Command = clone.Command(cfg.Command)

	a.Progressf("The program gets the files that it wrote during the training, from %s.", words.Printable(filepath.Join(first, workdir.SavedFolder)))
	return func() error { return clone.Save(filepath.Join(first, "predict")) }, clone.Restore(first)
}

// programInputs returns the variables on which a program's predictions may depend. Only the short form of fit names them.
func programInputs(m *results.Trained) []string {
	if len(m.Plan.Inputs) > 0 {
		return m.Plan.Inputs
	}
	return slices.DeleteFunc(slices.Clone(m.Variables), func(name string) bool { return name == m.Plan.Outcome })
}

// predictByProgram lets the program that trained a model predict for new patients.
func predictByProgram(ctx context.Context, a *cli.App, f *predictFlags, folder string) (*predictReport, error) {
	readTrained := results.ReadTrained
	keep := folder
	if filepath.Base(f.file) == results.OtherFile {
		own, err := os.MkdirTemp("", "consilium-own-*")
		if err != nil {
			return nil, err
		}
		defer os.RemoveAll(own)
		keep = own
		readTrained = func(folder string) (*results.Trained, error) { return results.ReadOther(folder, own) }
	}

	m, err := readTrained(folder)
	if err != nil {
		return nil, err
	}
	if m.Dictionary == nil {
		return nil, cli.BadInput(errors.New("the program of this study does not read a table, so it cannot predict from one"))
	}

	mapping, data, err := f.load(ctx, a, m.Dictionary, programInputs(m))
	if err != nil {
		return nil, cli.BadInput(err)
	}
	patients, err := readNewPatients(ctx, data, *mapping, m.Dictionary, programInputs(m), f.clip)

	// New patients lack some variables, such as the outcome. These are mapped to no column and the file is read again, so that the
	// program gets them as missing values.
	var warnings []string
	if err == nil && len(patients.report.WithoutColumn()) > 0 {
		columns := map[string]string{}
		maps.Copy(columns, mapping.Column)
		for _, name := range patients.report.WithoutColumn() {
			columns[name] = ""
			if slices.Contains(m.Plan.Inputs, name) { // with missing="indicator", the predictions would not show that
				warnings = append(warnings, "The table has no column for the input "+name+", so every patient lacks it.")
			}
		}
		mapping.Column = columns
		patients, err = readNewPatients(ctx, data, *mapping, m.Dictionary, programInputs(m), f.clip)
	}
	if err == nil {
		err = patients.undecided()
	}
	if err != nil {
		return nil, cli.BadInput(err)
	}

	scratch, err := os.MkdirTemp("", workdir.TempPrefix)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(scratch)
	cfg, err := f.programConfig(m, scratch)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	saveFiles, err := restoreDemoFiles(a, &cfg, folder, scratch)
	if err != nil {
		return nil, err
	}
	cfg.Log = a.Stderr
	cfg.Keep = keep
	run := func(t *table.Table) (trainer.Predictions, error) {
		cfg.SetTable(t, m.Variables, nil)
		return trainer.Predict(ctx, m.Plan, cfg, m.Values, t.Rows)
	}

	// The trial comes first, so that the files which the program leaves behind are about the real rows.
	if len(m.Plan.Inputs) == 0 && patients.findUnaffected(run) != nil {
		warnings = append(warnings, "The program failed in a trial of whether it reads the invalid values, so their rows get no prediction.")
	}
	predictions, err := run(patients.Table)
	if err := errors.Join(err, saveFiles()); err != nil {
		return nil, err
	}

	r := &predictReport{
		Predicts: "what the program of study " + m.Study + " says",
		Patients: patients.Rows,
		Missing:  patients.report.Missing,
		Warnings: warnings,
		Levels:   predictions.Classes,
	}
	if predictions.Classes != nil {
		r.Predicts = "the most probable class, numbered from 0: " + strings.Join(predictions.Classes, ", ")
	}

	columns := predictionColumns(predictions)
	patients.fillsGaps = m.Plan.AcceptsMissing()
	patients.withhold(columns, nil)
	r.Predicted = patients.Rows - table.CountValues(predictions.Values, math.IsNaN)

	read := patients.report
	read.Findings = slices.DeleteFunc(read.Findings, func(f table.Finding) bool { // the outcome, mapped to no column above
		column, mapped := mapping.Column[f.Variable]
		return mapped && column == ""
	})
	a.Progressf("%s\n%d of %d patients have a prediction.", patients.describeReading(predictions.Values), r.Predicted, r.Patients)
	for _, warning := range warnings {
		a.Progressf("%s", warning)
	}
	r.warnOfInvalidValues(a, patients, predictions.Values)
	return r, r.write(ctx, a, f.out, patients, columns)
}

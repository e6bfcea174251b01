package main

import (
	"context"
	"errors"
	"maps"
	"os"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/results"
	"consilium/node/trainer"
)

// trainedFolder returns the folder of a model that a program has trained.
func (c *modelChoice) trainedFolder() (folder string, trained bool) {
	c.resolve()
	folder = results.Folder(c.home, c.study)
	return folder, c.file == "" && c.home != "" && c.study != "" && results.HasTrained(folder)
}

// predictByProgram lets the program that trained a model predict for new patients.
func predictByProgram(ctx context.Context, a *app, f *predictFlags, folder string) (*predictReport, []byte, error) {
	m, err := results.ReadTrained(folder)
	if err != nil {
		return nil, nil, err
	}
	if m.Dictionary == nil {
		return nil, nil, &usageError{errors.New("the program of this study gets no table, and so predicts for none")}
	}

	mapping, data, err := f.load(ctx, a.stdin)
	if err != nil {
		return nil, nil, &usageError{err}
	}
	patients, read, layout, err := table.ReadWithLayout(data, mapping, m.Dictionary)

	// New patients lack some variables, such as the outcome. These are mapped to no column and the file is read again, so that the
	// program gets them as missing values.
	if err == nil && len(read.WithoutColumn()) > 0 {
		columns := map[string]string{}
		maps.Copy(columns, mapping.Column)
		for _, name := range read.WithoutColumn() {
			columns[name] = ""
		}
		mapping.Column = columns
		patients, read, layout, err = table.ReadWithLayout(data, mapping, m.Dictionary)
	}
	if err == nil {
		err = read.Err()
	}
	if err != nil {
		return nil, nil, &usageError{err}
	}

	settings, err := node.ReadSettings(f.home)
	if err != nil {
		return nil, nil, &usageError{err}
	}
	scratch, err := os.MkdirTemp("", "consilium-program-*")
	if err != nil {
		return nil, nil, err
	}
	defer os.RemoveAll(scratch)
	// The program expects a hospital's number, from 1. Results that do not record one have 0.
	cfg := trainer.Config{
		Place:    trainer.Place{Command: words.SplitCommand(settings.Program), Folder: scratch, Blobs: f.home, Log: a.stderr},
		Hospital: settings.Name,
		Number:   max(m.Number, 1),
		Keep:     folder,
	}
	if trained := job.ProgramFolder(f.home, m.Folder); trained != "" { // the program may have kept layers there
		cfg.Folder = trained
	}
	cfg.SetTable(patients, m.Variables, nil)
	predictions, err := trainer.PredictClasses(ctx, m.Plan, cfg, m.Values, patients.Rows)
	if err != nil {
		return nil, nil, err
	}

	r := &predictReport{
		Predicts: "what the program of study " + m.Study + " says",
		Patients: patients.Rows,
		Missing:  read.Missing,
	}
	if predictions.Classes != nil {
		r.Predicts = "the most probable class, numbered from 0: " + strings.Join(predictions.Classes, ", ")
	}

	rows, err := r.fill(layout, predictions)
	return r, rows, err
}

package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strconv"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/draft"
	"consilium/cmd/hospital-node/internal/programcmd"
	"consilium/internal/base/words"
	"consilium/model/nnetcall"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/testnet"
)

// This file translates the flags into the keys of a study, and into the manifest of its rehearsal.

// study returns the keys that the flags set, except for the seed, which not every study has. It reads no file and starts nothing.
func (d *design) study() (study.Study, error) {
	s := d.keys
	s.Complete = study.CompleteKey(d.complete)
	s.Privacy = d.privacy()

	var err error
	switch d.kind {
	case askKind, outcomeKind:
		s.Analysis = study.TitledQuestions(d.request().Calls())
	case programKind:
		s.Rounds = d.rounds
		s.External, err = d.programKeys()
	case taskKind:
		d.setTaskKeys(&s)
	}
	return s, err
}

func (d *design) privacy() *study.Privacy {
	if d.epsilon == 0 {
		return nil
	}
	return &study.Privacy{Epsilon: d.epsilon}
}

// request returns what the flags say about a study on tables.
func (d *design) request() draft.Request {
	r := draft.Request{
		Label:          kindLabels[d.kind],
		Keys:           d.keys,
		Complete:       d.complete,
		Outcome:        d.outcome,
		Inputs:         d.inputs,
		Without:        d.without,
		HasHiddenLayer: d.model == "mlp",
		Options:        d.networkOptions(),
	}
	r.Keys.Privacy = d.privacy()
	r.Keys.Task = ""                                        // which only has the patients
	r.Keys.Hybrid = r.Keys.Hybrid && d.sweep.schemes == nil // it belongs to one scheme of the list

	for _, call := range d.questions {
		r.Questions = append(r.Questions, d.keepOptimiser(nnetcall.With(call, r.Options...)))
	}
	return r
}

// draftTables returns what the flags say about a rehearsal's tables, which are in these files.
func (d *design) draftTables(files []string) draft.Tables {
	return draft.Tables{
		Files: files, Task: d.keys.Task, Data: d.data, Hospitals: d.hospitals,
		Split: d.split, Encoding: d.encoding, Answers: d.answers, Seed: d.seed,
		Levels: d.demo.Levels, Ordered: d.ordered, Numeric: d.numeric,
	}
}

func (d *design) setTaskKeys(s *study.Study) {
	s.Task = cmp.Or(s.Task, "synthetic")
	s.Rounds = d.rounds
	s.Rate = d.rate
	s.LocalEpochs = d.localSteps
	if d.given("test-fraction") {
		s.TestFraction = &d.testFraction
	}
	if d.passive {
		s.Shares = &study.Shares{Passive: true}
	}
}

// programKeys returns the table [program].
func (d *design) programKeys() (_ *trainer.Settings, err error) {
	s := d.program
	s.Rate = d.rate
	s.Decay = d.decay
	s.LocalSteps = d.localSteps

	// As in a study file, the norm is a number or a word such as "auto".
	if bound, err := strconv.ParseFloat(d.norm, 64); err == nil {
		s.NormKey = bound
	} else if d.norm != "" {
		s.NormKey = d.norm
	}

	if s.Settings, err = programcmd.ParseSettings(d.settings); err != nil {
		return nil, cli.BadInput(err)
	}
	return &s, nil
}

// networkOptions returns the options of nnet that flags set.
func (d *design) networkOptions() (options []nnetcall.Option) {
	for _, names := range [][2]string{{"rounds", "rounds"}, {"rate", "rate"}, {"decay", "decay"}, {"test-fraction", "test"}} {
		if flag := d.flags.Lookup(names[0]); flag.Changed {
			options = append(options, nnetcall.Option{Name: names[1], Value: flag.Value.String()})
		}
	}
	if d.hasHomeTable && d.given("seed") { // there is no split to draw
		options = append(options, nnetcall.Option{Name: "seed", Value: strconv.FormatUint(d.seed, 10)})
	}
	return options
}

// keepOptimiser keeps --rate from changing a network's optimiser. On secret shares there is only one.
func (d *design) keepOptimiser(call string) string {
	if !d.given("rate") || d.keys.Reveal == study.RevealAnswer {
		return call
	}
	return nnetcall.KeepAdam(call)
}

// manifest returns the rehearsal on the tables in some files.
func (d *design) manifest(files []string) (m testnet.Manifest, err error) {
	m = testnet.Manifest{Hospitals: d.hospitals, Data: d.data, Encoding: d.encoding, Split: d.split, Dropouts: d.dropouts, Faults: d.faults}
	m.Answers = d.answers
	m.LiftRules = d.liftsRules
	if d.isSwept {
		m.Away = d.sweep.away
		m.Runs = d.sweep.runs
		m.Step, m.Outage = d.sweep.timing()
	}

	switch count := len(files); {
	case count == 1:
		m.Data = files[0]
	case count > 1 && d.hospitals != 0 && d.hospitals != count:
		return m, fmt.Errorf("--hospitals is %d, but there are %d tables: leave --hospitals out, or give a single table to partition",
			d.hospitals, count)
	case count > 1:
		m.Hospitals = 0
		for _, table := range files {
			m.Members = append(m.Members, testnet.ManifestHospital{Data: table})
		}
	}

	if m.Study, err = d.study(); err != nil {
		return m, err
	}
	if d.kind == fileKind {
		m.Study, err = d.readStudyFile(m.Study)
	} else {
		m.Study.Name = cmp.Or(m.Study.Name, "demo")
	}
	if m.Study.Seed == 0 || d.given("seed") {
		m.Study.Seed = d.seed
	}

	if d.kind == taskKind {
		m.Model = d.model
	}
	if study.IsTaskFile(m.Study.Task) && m.Members == nil {
		m.Data = cmp.Or(m.Data, filepath.Dir(m.Study.Task))
	}
	m.Program = d.programCommand
	m.Reads = d.reads
	m.Files = d.programFiles
	return m, err
}

// readStudyFile returns the keys in the file of --study, overridden by those of the flags.
func (d *design) readStudyFile(flags study.Study) (study.Study, error) {
	s, err := study.ReadKeys(d.studyFile)
	switch {
	case err != nil:
		return s, err
	case s.Dictionary != "" && len(d.tables) == 0:
		return s, fmt.Errorf("--study needs your own tables: give them as arguments, as in `hospital-node demo aachen.csv bern.csv "+
			"chur.csv --study %s`", words.Shell(d.studyFile))
	case d.isSwept:
	case s.Analysis == nil && s.External == nil && s.Task != "" && len(d.tables) > 0:
		return s, fmt.Errorf("%s trains a task, which names its own files: leave out the tables, and name their folder with --data", d.studyFile)
	case s.Analysis == nil && s.External == nil: // a demo would take the default task for a file without one
		if _, err := study.Read(d.studyFile); err != nil {
			return s, err
		}
	}

	flags.Task = cmp.Or(s.Task, flags.Task)
	err = study.Override(&s, flags)
	return s, err
}

// withDraft returns a manifest that has the questions and the dictionary of a draft.
func withDraft(m testnet.Manifest, f *draft.Folder) testnet.Manifest {
	m.Study.Analysis = f.Keys.Analysis
	m.Study.Complete = f.Keys.Complete
	m.Study.Reveal = f.Keys.Reveal
	if f.Dictionary.IsDrafted {
		m.Saved = &testnet.ManifestSaved{Dictionary: string(f.Dictionary.Text)}
	}
	return m
}

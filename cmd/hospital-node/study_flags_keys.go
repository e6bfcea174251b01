package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"

	"consilium/cmd/hospital-node/internal/cli"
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
	if d.epsilon != 0 {
		s.Privacy = &study.Privacy{Epsilon: d.epsilon}
	}

	var err error
	switch d.kind {
	case askKind, outcomeKind:
		s.Analysis = study.NumberedQuestions(d.calls())
	case programKind:
		s.Rounds = d.rounds
		s.External, err = d.programKeys()
	case taskKind:
		d.setTaskKeys(&s)
	}
	return s, err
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
	if d.seedsNetwork {
		options = append(options, nnetcall.Option{Name: "seed", Value: strconv.FormatUint(d.seed, 10)})
	}
	return options
}

// calls returns the questions, with the options that flags give to each nnet.
func (d *design) calls() []string {
	if d.kind == outcomeKind {
		return []string{d.outcomeCall().Text}
	}

	calls := slices.Clone(d.questions)
	for i, call := range calls {
		calls[i] = d.keepOptimiser(nnetcall.With(call, d.networkOptions()...))
	}
	return calls
}

// keepOptimiser keeps --rate from changing a network's optimiser. On secret shares there is only one.
func (d *design) keepOptimiser(call string) string {
	if !d.given("rate") || d.keys.Reveal == study.RevealAnswer {
		return call
	}
	return nnetcall.KeepAdam(call)
}

// manifest returns the rehearsal that demo and sim run.
func (d *design) manifest() (m testnet.Manifest, err error) {
	m = testnet.Manifest{Hospitals: d.hospitals, Data: d.data, Encoding: d.encoding, Split: d.split, Dropouts: d.dropouts, Faults: d.faults}
	m.Answers = d.answers
	if d.command == sweepCommand {
		m.Away = d.sweep.away
		m.Runs = d.sweep.runs
		m.Step, m.Outage = d.sweep.timing()
	}

	switch count := len(d.tables); {
	case count == 1:
		m.Data = d.tables[0]
	case count > 1 && d.hospitals != 0 && d.hospitals != count:
		return m, fmt.Errorf("--hospitals is %d, but there are %d tables: leave --hospitals out, or give a single table to partition",
			d.hospitals, count)
	case count > 1:
		m.Hospitals = 0
		for _, table := range d.tables {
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
	case d.command != demoCommand:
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

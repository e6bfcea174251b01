package testnet

import (
	"context"
	"time"

	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/testnet/cohort"
	"consilium/testnet/rehearsal"
)

// This file describes the demos of tasks and programs by flat options, for the tests of this package.

// DemoOptions say what a demonstration shows. With the zero value four hospitals train the model of the synthetic task, without
// faults; the command adds [DefaultFaults].
type DemoOptions struct {
	Task         string   // built in, or a task's file; empty: synthetic
	Data         string   // folder with the task's files
	Hospitals    int      // 0: the task's
	Scheme       string   // empty or "auto": shamir
	Trainer      string   // empty: the task's
	Rounds       int      // 0: the task's
	TestFraction *float64 // nil: 0.34
	Faults       []string // in the grammar of the command line
	Mode         string   // empty: inprocess
	Seed         uint64
	Bits         int  // of the Paillier key; 0: rig.TestKeyBits
	FreshKey     bool // deal a Paillier key instead of using the published one

	// Hybrid sets the study's key of that name, which needs scheme paillier.
	Hybrid bool

	// Privacy is the ε of differential privacy. 0 adds no noise.
	Privacy float64

	// Passive runs scheme spdz without the checks that catch a hospital that deviates from the protocol.
	Passive bool

	// Model is "mlp" for a neural network in place of the task's regression. Empty, or the kind of the task's model, keeps that.
	Model string

	Rate       float64 // learning rate; 0: the task's
	LocalSteps int     // in a round of fedavg; 0: the task's

	Split    string // of a single table: see [cohort.Asked]
	Dropouts *int   // how many hospitals may be offline at a time; nil: as in a founded federation

	quorumTimeout time.Duration // for a quorum to come back; 0: quorumWait
}

// reader converts the options to the manifest and the settings of [Manifest.Rehearse].
func (o DemoOptions) reader() *manifestReader {
	m := Manifest{
		Hospitals: o.Hospitals,
		Data:      o.Data,
		Model:     o.Model,
		Dropouts:  o.Dropouts,
		Faults:    o.Faults,
		Study: study.Study{
			Task:         o.Task,
			Scheme:       o.Scheme,
			Trainer:      o.Trainer,
			Rounds:       o.Rounds,
			Rate:         o.Rate,
			LocalEpochs:  o.LocalSteps,
			TestFraction: o.TestFraction,
			Seed:         o.Seed,
			Privacy:      privacyOf(o.Privacy),
		},
	}
	m.Study.Hybrid = o.Hybrid
	if o.Passive {
		m.Study.Shares = &study.Shares{Passive: true}
	}
	if o.quorumTimeout != 0 {
		m.QuorumWait = o.quorumTimeout.String()
	}
	return newDemoReader(m, rehearsal.Demo{Mode: o.Mode, KeyBits: o.Bits, FreshKey: o.FreshKey})
}

// Demo runs `hospital-node demo` for a task: it starts the nodes, trains with the given faults, and verifies the result against the same
// training in the clear. Once the hospitals have started it also returns a report with an error, as far as the run went.
func Demo(ctx context.Context, demo DemoOptions, opt Options) (*DemoReport, error) {
	return demo.reader().trainTask(ctx, opt)
}

// TrainOptions describe a program that trains at some hospitals.
type TrainOptions struct {
	*cohort.Cohort                  // names the hospitals; nil: four
	Task, Data     string           // a built-in task or a table whose rows it gets; without them it finds its data by itself
	Command        []string         // that starts it, in each hospital's own copy of the current folder
	Program        trainer.Settings // what a study would say
	Rounds         int              // of training; 0: 10
	Scheme         string           // empty or "auto": chosen by the size of the model
	Faults         []string         // in the grammar of the command line
	Seed           uint64
	Wait           time.Duration // for a program, in a round; 0: 10 minutes
	OwnDir         string        // gets a folder for each hospital with its own tensors and the files that its program wrote; empty: they are discarded

	// Epsilon, if not 0, adds differential privacy. Train then repeats the training without it, to report what it has cost.
	Epsilon float64

	Bits     int  // of the Paillier key; 0: rig.TestKeyBits
	FreshKey bool // deal a Paillier key instead of using the published one
	Hybrid   bool // sets the study's key of that name, which needs scheme paillier

	// LocalFrozen leaves the frozen tensors with the program, so that the nodes and the results have only their hashes.
	LocalFrozen bool

	// Trained, if set, gets the report as soon as the training has ended, with the error that has ended it. The comparison without
	// privacy and the copies of alone=True follow. They can take minutes, and add to the report.
	Trained func(*TrainReport, error)

	Dropouts *int // how many hospitals may be offline at a time; nil: as in a founded federation
}

// Train lets a program train at real nodes in this process.
func Train(ctx context.Context, o TrainOptions, opt Options) (*TrainReport, error) {
	return o.reader().trainProgram(ctx, opt, true)
}

// reader converts the options to the manifest and the settings of [Manifest.Rehearse].
func (o TrainOptions) reader() *manifestReader {
	o.Program.File = "" // Command starts the program
	m := Manifest{
		Dropouts: o.Dropouts,
		Faults:   o.Faults,
		Study:    study.Study{Scheme: o.Scheme, Rounds: o.Rounds, Seed: o.Seed, Privacy: privacyOf(o.Epsilon), External: &o.Program},
	}
	m.Study.Task, m.Data = o.Task, o.Data
	if o.Cohort != nil {
		m.Members = convert(o.Names, func(name string) ManifestHospital { return ManifestHospital{Name: name} })
	}
	m.Study.Hybrid = o.Hybrid

	r := newDemoReader(m, rehearsal.Demo{
		KeyBits:     o.Bits,
		FreshKey:    o.FreshKey,
		LocalFrozen: o.LocalFrozen,
		OwnDir:      o.OwnDir,
	})
	r.demo.command = o.Command
	r.demo.wait = o.Wait
	if o.Trained != nil {
		r.demo.Trained = func(result rehearsal.Result, err error) { o.Trained(result.Report.(*TrainReport), err) }
	}
	return r
}

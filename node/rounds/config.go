package rounds

import (
	"errors"
	"time"

	"consilium/model"
	"consilium/node"
	"consilium/node/budget"
	"consilium/node/driver"
	"consilium/node/health"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// Config configures a hospital's part in a study.
type Config struct {
	// Study is what the federation computes.
	Study *study.Study
	// Paillier is the roster's public key with this hospital's share, for the scheme paillier.
	Paillier *scheme.PaillierKey
	// Work computes this hospital's updates from its rows, which never leave it.
	Work Work
	// StudyWork takes the place of Work in the studies of hospital-node.
	StudyWork StudyWork
	// Linger is how long to keep serving slower hospitals after the last round. The default is 10 seconds.
	Linger time.Duration
	// WaitsUntil returns until when the sums that prepare a private training wait for all hospitals with patients. If it is nil, they
	// do not.
	WaitsUntil func() time.Time
	// Gathers holds the first of these rounds back for as long, until all members have started the study.
	Gathers bool
	// Serve keeps the node serving after the last round until the context ends.
	Serve bool
	// SitOut makes the node follow a round whose log is damaged without dealing or opening, instead of stopping.
	SitOut bool
	// Sums guards against differencing: it remembers earlier sums over this hospital's table, and decides which sets of hospitals
	// are admissible. It is nil for synthetic rows.
	Sums *Sums
	// Patients says whose budget a study with differential privacy spends. The default is that of all patients of the home.
	Patients budget.Patients
	// Recorded is the hash under which the home's audit record knows the study. The default is the study's own hash.
	Recorded protocol.Hash
	// TakesPart reports whether a hospital takes part in a proposed study; the node requests nothing from those that do not. If it
	// is nil, all members take part, and one that runs a different study is reported with the differences.
	TakesPart func(protocol.Party) bool
	// Approved reports whether a hospital has approved the study, though it may not have begun yet. Only such hospitals are sent
	// messages and parts, and are waited for. The default is TakesPart. Both may be called from any goroutine.
	Approved func(protocol.Party) bool
	// Rejected returns the hospitals of [protocol.Ticked.Rejected], for which a restored home does not wait. It may be nil.
	Rejected func() protocol.Set
	// Progress is called at every step, in the driver's goroutine. It may be nil.
	Progress func(Progress)
	// Reached is called when the node starts and whenever it comes to another round, in the driver's goroutine. It may be nil.
	Reached func(Reached)
	// Outages lets the study wait for a training program that cannot start, or has crashed. It is nil in demos and sweeps.
	Outages *health.OutageWait
	// Hooks let a testnet inject faults. They are zero in production.
	Hooks Hooks

	logsSums bool // as a program's study does, whose Apply is pure and can be replayed
}

// Hooks are the points at which a testnet injects faults into a study.
type Hooks = driver.Hooks

// Progress is a node's report of one step.
type Progress struct {
	Round    uint64
	Step     string // standardise, train, evaluate
	Phase    protocol.Phase
	Status   protocol.Status
	Missed   *SetError          // the hospitals that this round needs because of earlier sums
	Finished *RoundReport       // set when the round is over
	Complete bool               // the study has finished, and the node only serves slower hospitals
	State    []byte             // the final state, with Complete
	Absences []Absence          // of the whole study, with Complete
	Ended    *node.AbortedError // set when the study was aborted
	NoUpdate string             // why this hospital has no update in this round
	Dealt    int                // values of this hospital's update, once it may have left in this round

	Certified protocol.Set // the hospitals whose updates are in the round's sum, from phase Open on

	Waited map[protocol.Party]time.Duration // with Finished: how long the round has waited here for each hospital

	WaitsUntil time.Time // for Status.Awaited

	Purpose       Purpose
	TrainingRound int // as Step.Trains
	Smallest      int // minimum number of hospitals that the study and this step demand of a sum; the roster may demand more
}

// Purpose says what a sum is for.
type Purpose = driver.Purpose

// RoundReport describes a finished round. It holds nothing that the protocol has not revealed to all hospitals.
type RoundReport = driver.RoundReport

// Absence is a run of consecutive rounds whose aggregates lack one hospital's update. All hospitals agree on the absences of a
// study, including the hospital that was offline. The exception is a study of a task, where each knows only what it has witnessed.
type Absence = driver.Absence

// programStepSuffix ends the name of each step of a program. It is part of the descriptions in stored round p.logsSums || s.Kind() == study.Program, which a study could not
// resume under another one.
const programStepSuffix = "/4"

// description returns what the driver has to know about the study, in a federation with these thresholds.
func (p *part) description(t protocol.Thresholds) driver.Description {
	s := p.Study
	d := driver.Description{
		Name:        s.Name,
		Hash:        s.Hash(),
		Computation: s.Kind().Computation(),
		Text:        s.Text(),
		Differences: s.Differences,
		Scheme:      s.Scheme,
		Packing:     s.Packing,
		Sliced:      s.Sliced,
		Hybrid:      s.Hybrid,
		SmallestSet: s.MinMembers(t),
		Thresholds:  s.RoundThresholds,
		Tick:        s.TickLength(),
		Deadlines:   s.RoundDeadlines(),
		LogsSums:    p.logsSums || s.Kind() == study.Program,

		TrainingStep: model.StepTrain, // no sum that answers a question has this name
	}

	// A study on secret shares has no rounds, so RoundThresholds disregards its quorum. A caller of New can still run some.
	if s.Kind().OnShares() && s.Quorum == study.QuorumSafe {
		d.Thresholds = protocol.Thresholds.WithSafeQuorum
	}

	switch s.Kind() {
	case study.Task:
		d.Released = driver.Released{FirstSlicing: true, ReplicatesSlices: true, LocalAbsences: true}
	case study.Program:
		d.Released = driver.Released{StepSuffix: programStepSuffix}
	default:
		d.Released = driver.Released{FirstSlicing: true}
	}
	return d
}

// driverConfig returns the driver's form of the Config.
func (p *part) driverConfig() driver.Config {
	cfg := driver.Config{
		Paillier:   p.Paillier,
		Work:       p.driven(),
		Linger:     p.Linger,
		WaitsUntil: p.WaitsUntil,
		Gathers:    p.Gathers,
		Serve:      p.Serve,
		SitOut:     p.SitOut,
		Replayer:   replayer(func(state []byte, sum protocol.Vector) ([]byte, error) { return p.StudyWork.Apply(state, sum, nil) }),
		TakesPart:  p.TakesPart,
		Approved:   p.Approved,
		Rejected:   p.Rejected,
		Reached:    p.Reached,
		Outages:    p.Outages,
		Hooks:      p.Hooks,
	}

	if p.Sums != nil {
		cfg.Guard = guard{p}
	}
	if p.Progress != nil {
		cfg.Progress = func(report driver.Progress) { p.Progress(progressOf(report)) }
	}
	if program, trains := p.StudyWork.(External); trains {
		cfg.Status = program.addToStatus
	}
	return cfg
}

func progressOf(p driver.Progress) Progress {
	missed, _ := errors.AsType[*SetError](p.Missed)
	return Progress{
		Round:         p.Round,
		Step:          p.Step,
		Phase:         p.Phase,
		Status:        p.Status,
		Missed:        missed,
		Finished:      p.Finished,
		Complete:      p.Complete,
		State:         p.State,
		Absences:      p.Absences,
		Ended:         p.Ended,
		NoUpdate:      p.NoUpdate,
		Dealt:         p.Dealt,
		Certified:     p.Certified,
		Waited:        p.Waited,
		WaitsUntil:    p.WaitsUntil,
		Purpose:       p.Purpose,
		TrainingRound: p.TrainingRound,
		Smallest:      p.Smallest,
	}
}

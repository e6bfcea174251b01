package testnet

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"time"

	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/rig"
)

// workload is one kind of study: what the hospitals compute, which faults that admits, and how the result is verified. A new kind
// embeds [aggregation], supplies work and lastRound, and overrides whatever else differs.
type workload interface {
	// work returns a hospital's part in each round. logger is nil when the verifier recomputes that part.
	work(p protocol.Party, logger *slog.Logger) rounds.StudyWork
	// job returns what a node in this process runs, each time it starts.
	job(ctx context.Context, place job.Place) (*job.Job, error)
	// lastRound returns the highest number that the last round can have.
	lastRound() uint64
	// traits says how the network has to run the study.
	traits() traits
	// threshold returns how many hospitals can reconstruct a secret together.
	threshold() int
	// summary returns the first lines of a run: who computes what, how inputs are hidden, and what is tolerated.
	summary() string
	// placeFault returns a fault with the numbering of rounds by which this study injects it.
	placeFault(f protocoltest.Fault) protocoltest.Fault
	// checkFault refuses a fault that has no meaning in this study.
	checkFault(f protocoltest.Fault) error

	// attach is called once the homes exist, before any node starts.
	attach(n *network, f *folder)
	// hookNode and hookChild add the workload's own hooks each time a node starts, in this process or in a child process.
	hookNode(h *hospital, running *inProcessNode, o *job.Options)
	hookChild(h *hospital, hooks *rig.Hooks)
	// observe is called under the network's lock when the first hospital, p, has opened the sum of a round.
	observe(p protocol.Party, report *rounds.RoundReport)
	// resolveAbsences is called under the network's lock while a run makes no progress.
	resolveAbsences(n *network, quorumLacking bool) error
	// nodeFinished is called under the network's lock when a hospital's node has returned its final state.
	nodeFinished(h *hospital)

	// verify compares a finished run with the same computation in the clear.
	verify(n *network) (*verdict, error)
	// amendReport adds what only this kind of study reports.
	amendReport(n *network, r *Report)
	// saveFiles keeps the files that the hospitals have written outside their homes, in a folder for each below dir.
	saveFiles(dir string) error
}

// traits are the ways in which a workload departs from plain rounds of secure aggregation.
type traits struct {
	trainingRounds int           // that are planned, without those that count or evaluate
	fixedRounds    int           // those of a private network, which never ends early; 0 for other studies
	countsRounds   bool          // these are known only once the examples are counted
	trainsBySums   bool          // some rounds of secure aggregation train a model
	asks           bool          // the study has questions
	isOneNetwork   bool          // its only question is an nnet
	testLoss       *float64      // the latest of that network, or nil
	mayEndEarly    bool          // before lastRound
	waitsForAll    bool          // no round passes while a hospital is away
	computeTime    time.Duration // that a hospital may spend on an update, beyond the usual timeouts
}

// aggregation has the defaults of a workload: rounds of secure aggregation that tolerate dropouts.
type aggregation struct{ *scenario }

func (a aggregation) job(ctx context.Context, place job.Place) (*job.Job, error) {
	return job.New(ctx, place, a.study, a.fileOf(place.Self))
}

func (aggregation) traits() traits { return traits{} }

func (a aggregation) threshold() int {
	if a.key != nil {
		return a.key.Public.Threshold()
	}
	return a.t.Openings()
}

func (a aggregation) summary() string {
	return a.describeRounds("Secure aggregation", study.Dropouts(a.t))
}

func (a aggregation) placeFault(f protocoltest.Fault) protocoltest.Fault {
	if a.study.Scheme == study.SchemeShares { // its rounds from 1 on are the steps of training
		f.Training = false
	}
	return f
}

func (a aggregation) checkFault(f protocoltest.Fault) error {
	if err := a.checkRound(f); err != nil {
		return err
	}
	return protocoltest.CheckFault(f, a.study.Scheme)
}

// checkRound refuses a fault after the last round.
func (a aggregation) checkRound(f protocoltest.Fault) error {
	if a.workload.traits().countsRounds { // a fault that is never reached is reported at the end
		return nil
	}
	if last := a.workload.traits().trainingRounds; f.Training && f.Round > uint64(last) {
		return fmt.Errorf("fault %s: the training has rounds 1 to %d", f, last)
	}
	if last := a.workload.lastRound(); f.Round > last {
		return fmt.Errorf("fault %s: the study has rounds 0 (standardisation) to %d", f, last)
	}
	return nil
}

func (aggregation) attach(*network, *folder)                         {}
func (aggregation) hookNode(*hospital, *inProcessNode, *job.Options) {}
func (aggregation) hookChild(*hospital, *rig.Hooks)                  {}
func (aggregation) observe(protocol.Party, *rounds.RoundReport)      {}
func (aggregation) resolveAbsences(*network, bool) error             { return nil }
func (aggregation) nodeFinished(*hospital)                           {}
func (aggregation) saveFiles(string) error                           { return nil }
func (aggregation) amendReport(*network, *Report)                    {}

// verify recomputes every sum in the clear, and checks that all hospitals end in the state that follows from them.
func (a aggregation) verify(n *network) (*verdict, error) {
	v := &verdict{}
	var err error
	if v.state, err = a.workload.work(1, nil).Start(); err != nil {
		return v, err
	}

	var afterSum uint64 // the round that follows the latest sum
	for number := range n.latestRound + 1 {
		view := n.rounds[number]
		if view.aborted() || len(view.sums) == 0 {
			if v.state, err = a.plain().Unopened(v.state); err != nil {
				return v, err
			}
			continue
		}

		// Under differential privacy, the sample of patients depends on the round's number and on whether it repeats an aborted one.
		v.sums = append(v.sums, view.sums[0])
		var plain protocol.Vector
		recomputed := a.plain()
		recomputed.Number = number
		recomputed.Repeats = number > afterSum
		afterSum = number + 1
		if plain, v.state, err = recomputed.Round(v.state, view.included); err != nil {
			return v, err
		}
		v.aggregateError = max(v.aggregateError, view.difference(plain))
	}

	for _, h := range n.hospitals[1:] {
		// After a wrong sum the states differ anyway, and aggregateError reports the cause.
		if v.aggregateError == 0 && !h.isPermanentlyAbsent() && !bytes.Equal(h.state, v.state) {
			return v, fmt.Errorf("the final state of %s does not follow from the sums", h.name)
		}
	}
	return v, nil
}

// taskTraining trains the model of a task by secure aggregation of its updates.
type taskTraining struct{ aggregation }

func (t taskTraining) work(p protocol.Party, _ *slog.Logger) rounds.StudyWork {
	split := t.splits[p-1]
	return rounds.Training{Program: t.program, Train: split.Train, Test: split.Test}
}

func (t taskTraining) lastRound() uint64 {
	return uint64(t.program.Plan().Rounds + t.program.Evaluations())
}

func (t taskTraining) traits() traits {
	return traits{
		trainingRounds: t.program.Plan().Rounds,
		trainsBySums:   t.study.Scheme != study.SchemeShares,
		mayEndEarly:    t.program.EndsByItself(),
	}
}

func (t taskTraining) summary() string {
	return t.describeRounds(t.describeModel(), study.Dropouts(t.t))
}

func (taskTraining) verify(n *network) (*verdict, error) { return n.verify() }

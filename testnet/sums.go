package testnet

import (
	"context"
	"errors"
	"log/slog"

	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/paillier"
	"consilium/protocol"
	"consilium/testnet/cohort"
	"consilium/testnet/input"
	"consilium/testnet/rig"
)

// Sums runs rounds of secure aggregation among real nodes in this process, on a computation that the caller supplies: Works has one for
// each hospital. The poster's tables use it for a training that no study offers.
type Sums struct {
	Study  study.Study // says how the rounds are run; its task is not trained
	Works  []rounds.Work
	Key    *paillier.ThresholdKey // of scheme paillier, with a share for each hospital
	Shares []*paillier.KeyShare
}

// Run returns the last state, which all hospitals must reach, and the largest difference between an opened sum and the plain one.
func (s Sums) Run(ctx context.Context, opt Options) (state []byte, largest int64, err error) {
	sc := newScenario(cohort.NoTables(len(s.Works)).Names, s.Study.Scheme)
	defer sc.close()
	sc.name = s.Study.Name
	sc.workload = givenWorks{aggregation{sc}, s.Works}
	if err := sc.makeStudy(len(s.Works), s.Study, func(string) ([]byte, error) { return nil, errors.New("no task file") }); err != nil {
		return nil, 0, &input.Error{Cause: err}
	}
	if s.Key != nil {
		if sc.key, err = rig.NewKey(s.Key, s.Shares, false); err != nil {
			return nil, 0, err
		}
	}
	if err := sc.makeHomes(); err != nil {
		return nil, 0, err
	}
	if err := sc.found(); err != nil {
		return nil, 0, err
	}
	n, err := sc.run(ctx, opt)
	if err != nil {
		return nil, 0, err
	}

	v, err := sc.workload.verify(n)
	return v.state, v.aggregateError, err
}

// givenWorks is the workload of [Sums]: the caller supplies each hospital's work.
type givenWorks struct {
	aggregation
	works []rounds.Work
}

func (g givenWorks) work(p protocol.Party, _ *slog.Logger) rounds.StudyWork {
	return rounds.Adapt(g.works[p-1])
}

func (g givenWorks) job(_ context.Context, place job.Place) (*job.Job, error) {
	return job.With(place, g.study, g.work(place.Self, nil)), nil
}

func (g givenWorks) lastRound() uint64 { return uint64(g.study.Rounds) }

package testnet

import (
	"bytes"
	"context"
	"log/slog"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/testnet/cohort"
)

// counting is a kind of study that only this test knows. In each of its rounds every hospital adds its own number.
type counting struct {
	aggregation
	observed int
}

func (*counting) work(p protocol.Party, _ *slog.Logger) rounds.StudyWork { return countingWork(p) }
func (*counting) lastRound() uint64                                      { return 2 }
func (c *counting) observe(protocol.Party, *rounds.RoundReport)          { c.observed++ }

func (c *counting) job(_ context.Context, place job.Place) (*job.Job, error) {
	return job.With(place, c.study, countingWork(place.Self)), nil
}

// countingWork appends each sum to its state.
type countingWork int64

func (countingWork) Start() ([]byte, error) { return []byte{0}, nil }
func (w countingWork) Update([]byte, rounds.Draw) (protocol.Vector, error) {
	return protocol.Vector{int64(w)}, nil
}

func (countingWork) Next(state []byte) (rounds.Step, bool, error) {
	return rounds.Step{Name: "count", Length: 1, Limit: 100}, len(state) <= 3, nil
}

func (countingWork) Apply(state []byte, sum protocol.Vector, included []protocol.Party) ([]byte, error) {
	return append(slices.Clone(state), byte(sum[0])), nil
}

// One implementation of workload is enough to run a new kind of study on real nodes, with a fault, and to have it verified.
func TestNewKindOfWorkload(t *testing.T) {
	long.SkipIfShort(t)

	s := newScenario(cohort.NoTables(4).Names, protocol.SchemeShamir)
	c := &counting{aggregation: aggregation{s}}
	s.mode = Virtual
	s.workload = c
	settings := study.Study{Name: "count", Task: "synthetic", Scheme: protocol.SchemeShamir, Deadlines: demoDeadlines}
	require.NoError(t, s.makeStudy(4, settings, nil))

	if s.addFault("kill:4@3:describe") == nil {
		t.Error("a fault after the last round is accepted")
	}
	require.NoError(t, s.addFault("kill:4@1:describe+1"))

	defer s.close()
	require.NoError(t, s.makeHomes())
	require.NoError(t, s.found())
	n, err := s.run(t.Context(), silent())
	require.NoError(t, err)
	v, err := c.verify(n)
	require.NoError(t, err)
	if want := []byte{0, 10, 6, 10}; !bytes.Equal(v.state, want) || v.aggregateError != 0 || c.observed != 3 {
		t.Errorf("state %v, want %v; error %d; %d rounds observed", v.state, want, v.aggregateError, c.observed)
	}
}

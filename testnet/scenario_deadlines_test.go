package testnet

import (
	"bytes"
	"context"
	"testing"
	"time"

	"consilium/internal/test/require"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/testnet/cohort"
)

// stalling is the workload counting, in which hospital 1 stands still for five seconds before it deals in round 2.
type stalling struct{ counting }

func (*stalling) hookNode(h *hospital, _ *inProcessNode, o *job.Options) {
	configure := o.Rounds
	o.Rounds = func(ctx context.Context, cfg *rounds.Config) context.Context {
		ctx = configure(ctx, cfg)
		cfg.Hooks.BeforePhase = func(ctx context.Context, round uint64, phase protocol.Phase) error {
			if h.party == 1 && round == 2 && phase == protocol.Deal {
				time.Sleep(5 * time.Second)
			}
			return h.beforePhase(ctx, round, phase)
		}
		return ctx
	}
}

// Only the planned faults decide who is in a sum, also on a machine that stalls.
func TestAStalledHospitalStaysInTheSum(t *testing.T) {
	const kill = "kill:4@1:describe+1"
	s := newScenario(cohort.NoTables(4).Names, protocol.SchemeShamir)
	s.mode = Virtual
	s.workload = &stalling{counting{aggregation: aggregation{s}}}
	settings := study.Study{
		Name:      "count",
		Task:      "synthetic",
		Scheme:    protocol.SchemeShamir,
		Deadlines: deadlinesFor([]string{kill}, demoDeadlines),
	}
	require.NoError(t, s.makeStudy(4, settings, nil))
	require.NoError(t, s.addFault(kill))

	defer s.close()
	require.NoError(t, s.makeHomes())
	require.NoError(t, s.found())
	n, err := s.run(t.Context(), silent())
	require.NoError(t, err)

	v, err := s.workload.verify(n)
	require.NoError(t, err)
	if want := []byte{0, 10, 6, 10}; !bytes.Equal(v.state, want) {
		t.Errorf("the sums are %v, want %v", v.state, want)
	}
}

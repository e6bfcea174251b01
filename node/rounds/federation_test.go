package rounds

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"

	"consilium/internal/test/await"
	"consilium/model"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/node/study"
	"consilium/protocol"
)

func TestMain(m *testing.M) { nodetest.Main(m) }

// federation is a handful of hospitals with a study.
type federation struct {
	*nodetest.Federation
	t     testing.TB
	study *study.Study
	work  []StudyWork
	wait  time.Duration // for all to finish; 0: a minute
	opens sync.Mutex    // a simulated network takes one new host at a time
}

func newFederation(t testing.TB, n int, s study.Study) *federation {
	t.Helper()
	return newFederationOf(t, n, 0, s)
}

// newFederationOf tolerates liars, too.
func newFederationOf(t testing.TB, n, liars int, s study.Study) *federation {
	t.Helper()
	return newFederationWith(t, protocol.Thresholds{
		Parties:  n,
		Liars:    liars,
		Dropouts: protocol.MostDropouts(n, liars),
	}, s)
}

func newFederationWith(t testing.TB, thresholds protocol.Thresholds, s study.Study) *federation {
	t.Helper()
	f := &federation{Federation: nodetest.New(t, thresholds), t: t}
	s.Task = "synthetic"
	if s.TestFraction == nil {
		s.TestFraction = new(float64) // without a round that evaluates
	}
	if s.Tick == "" {
		s.Tick = "20ms"
	}
	if s.Deadlines.Commit == 0 {
		s.Deadlines = study.Deadlines{Commit: 100, Deal: 100, Attest: 50, View: 25}
	}
	var err error
	f.study, err = study.New(s)
	require.NoError(t, err)
	f.work = trainings(t, f.study, f.Roster.Thresholds())
	return f
}

// virtually runs a test in virtual time, on a simulated network.
func virtually(t *testing.T, n int, s study.Study, test func(t *testing.T, f *federation)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, n, s)
		defer f.Simulate().Close()
		test(t, f)
	})
}

func trainings(t testing.TB, s *study.Study, thresholds protocol.Thresholds) []StudyWork {
	t.Helper()
	program, err := s.Program(thresholds)
	require.NoError(t, err)
	hospitals, err := model.Generate(1, thresholds.Parties)
	require.NoError(t, err)
	var all []StudyWork
	for _, h := range hospitals {
		train, test, err := h.Data.Split(*s.TestFraction, 1)
		require.NoError(t, err)
		all = append(all, Training{Program: program.Unlimited(), Train: train, Test: test})
	}
	return all
}

// setup is how a hospital is opened, and its part in the study.
type setup struct {
	node.Options
	Config
}

func (f *federation) config(i int) setup {
	return setup{f.Options(i), Config{
		Study:     f.study,
		StudyWork: f.work[i],
		Linger:    20 * time.Second,
	}} // shorter than runAll waits: somebody may have left unseen
}

// start opens hospital i and prepares the study there. Closing the node closes both.
func (f *federation) start(cfg setup, i int) (*Node, error) {
	f.opens.Lock()
	defer f.opens.Unlock()
	h, err := f.Open(i, cfg.Options)
	if err != nil {
		return nil, err
	}
	n, err := New(h, cfg.Config)
	if err != nil {
		return nil, errors.Join(err, h.Close())
	}
	return n, nil
}

// run runs one life of a hospital.
func (f *federation) run(ctx context.Context, cfg setup, i int) ([]byte, error) {
	n, err := f.start(cfg, i)
	if err != nil {
		return nil, err
	}
	defer f.Hospital(i).Close()
	return n.Run(ctx)
}

// runAll runs every hospital to its end; life runs all lives of one.
func (f *federation) runAll(life func(ctx context.Context, i int) ([]byte, error)) [][]byte {
	f.t.Helper()
	ctx, cancel := await.Context(f.t)
	defer cancel()
	if f.wait > 0 { // of virtual time
		ctx, cancel = context.WithTimeout(ctx, f.wait)
		defer cancel()
	}
	states := make([][]byte, len(f.Homes))
	errs := make([]error, len(f.Homes))
	var all sync.WaitGroup
	for i := range f.Homes {
		all.Go(func() { states[i], errs[i] = life(ctx, i) })
	}
	all.Wait()
	for i, err := range errs {
		if err != nil {
			f.t.Fatalf("hospital %d: %v", i+1, err)
		}
	}
	for i := range states {
		if !bytes.Equal(states[i], states[0]) {
			f.t.Fatalf("hospital %d ends with another model than hospital 1", i+1)
		}
	}
	return states
}

// once is a hospital that nothing befalls.
func (f *federation) once(ctx context.Context, i int) ([]byte, error) {
	return f.run(ctx, f.config(i), i)
}

var errCrash = errors.New("crash")

// crashAt is a hook BeforePhase: the hospital crashes when it is about to speak in a phase
// of a round.
func crashAt(round uint64, phase protocol.Phase) func(context.Context, uint64, protocol.Phase) error {
	return func(_ context.Context, r uint64, p protocol.Phase) error {
		if r == round && p >= phase { // not every scheme commits
			return errCrash
		}
		return nil
	}
}

package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/job"
	"consilium/node/nodetest"
	"consilium/node/record"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

func TestMain(m *testing.M) { nodetest.Main(m) }

// federation is hospitals whose services can be stopped and started.
type federation struct {
	*nodetest.Federation
	t        testing.TB
	services []*Service
	stop     []func()
	hook     func(context.Context, uint64, protocol.Phase) error // of the next that is started
	written  func(i int, crash func())                           // by it, when it writes a result
	older    bool                                                // the next that is started is version 0.1.0, as far as others see
	newer    bool                                                // it computes tasks as a later release would

	realResults bool         // the next that is started writes the files of results, and not only the state
	logger      *slog.Logger // of the next that is started; nil: the default
}

// newFederation starts n services on a simulated network. It must be called in virtual time.
func newFederation(t testing.TB, n int) *federation {
	homes := nodetest.Honest(t, n)
	homes.Simulate()
	return startFederation(t, homes)
}

// newRealFederation starts n services on TCP and Unix sockets, for tests whose training programs are processes.
func newRealFederation(t testing.TB, n int) *federation {
	return startFederation(t, nodetest.Honest(t, n))
}

func startFederation(t testing.TB, homes *nodetest.Federation) *federation {
	n := len(homes.Homes)
	f := &federation{Federation: homes, t: t, services: make([]*Service, n), stop: make([]func(), n)}
	for i, home := range f.Homes {
		require.NoError(t, os.WriteFile(filepath.Join(home, "config.toml"), []byte("name = \"x\"\n"), 0o600))
		f.start(i)
	}
	t.Cleanup(func() {
		for i := range f.stop {
			f.end(i)
		}
	})
	return f
}

func (f *federation) start(i int) {
	f.t.Helper()
	options := f.Options(i)
	options.Logger = cmp.Or(f.logger, options.Logger)
	h, err := f.Open(i, options)
	require.NoError(f.t, err)
	ctx, cancel := context.WithCancel(context.Background())
	written := f.written
	write := func(_ job.Place, folder string, _ *study.Study, state []byte) error {
		if written != nil {
			written(i, cancel)
		}
		// The folder of a training is already in its place, so a test may read the file as soon as it exists.
		return durable.WriteFile(filepath.Join(folder, "state"), state, 0o600)
	}
	hook := f.hook
	s, err := New(h, Options{
		Rounds: func(ctx context.Context, _ string, cfg *rounds.Config) context.Context {
			cfg.Hooks.BeforePhase = hook
			return ctx
		},
	})
	require.NoError(f.t, err)
	s.writeResults = write
	if f.realResults {
		s.writeResults = job.Place.Write
	}
	if f.older {
		s.peers.computes = map[study.Kind]int{study.Task: 3, study.Questions: 5, study.Program: 4}
	}
	if f.newer {
		s.peers.computes = maps.Clone(s.peers.computes)
		s.peers.computes[study.Task]++
	}
	done := make(chan error, 1)
	go func() { done <- errors.Join(s.Run(ctx), h.Close()) }()
	await.State(f.t, "the service takes commands", func() (any, bool) {
		_, err := NewClient(f.Homes[i]).List(ctx)
		return err, err == nil
	})
	f.services[i] = s
	f.stop[i] = func() {
		cancel()
		if err := <-done; err != nil {
			f.t.Errorf("hospital %d ends with %v", i+1, err)
		}
	}
}

func (f *federation) end(i int) {
	if f.stop[i] != nil {
		f.stop[i]()
		f.stop[i] = nil
		f.services[i] = nil
	}
}

// exactly is the consent that most studies of these tests need, since they train without noise.
var exactly = []string{Exact}

func (f *federation) propose(i int, text string) string {
	f.t.Helper()
	shown, err := NewClient(f.Homes[i]).Propose(f.t.Context(), Wanted{
		Person: "L. Keller",
		Files:  map[string][]byte{proposal.StudyFile: []byte(text)},
		Accept: exactly,
	})
	require.NoError(f.t, err)
	f.t.Log(shown.Text)
	return shown.Name
}

// wait waits until a study is in a state at a hospital. It fails at once if the study has ended in another state.
func (f *federation) wait(i int, name string, state proposal.State) Listed {
	f.t.Helper()
	found := f.until(i, name, "is "+string(state), func(l Listed) bool { return l.State == state || l.State.Closed() })
	if found.State != state {
		f.t.Fatalf("hospital %d: %s cannot become %s any more: %+v", i+1, name, state, found)
	}
	return found
}

// until waits until a hospital lists a study for which ok is true.
func (f *federation) until(i int, name, what string, ok func(Listed) bool) Listed {
	f.t.Helper()
	return await.State(f.t, fmt.Sprintf("%s %s at hospital %d", name, what, i+1), func() (Listed, bool) {
		all, err := f.services[i].List(f.t.Context())
		require.NoError(f.t, err)

		at := slices.IndexFunc(all, func(l Listed) bool { return l.Name == name })
		if at < 0 {
			return Listed{}, false
		}
		return all[at], ok(all[at])
	})
}

// stall restarts a hospital so that it hangs in a round until it is ended. The returned function waits until it hangs.
func (f *federation) stall(i int, round uint64) (wait func()) {
	f.t.Helper()
	var stalled atomic.Bool
	f.hook = func(ctx context.Context, at uint64, _ protocol.Phase) error {
		if at >= round {
			stalled.Store(true)
			<-ctx.Done()
		}
		return ctx.Err()
	}
	f.end(i)
	f.start(i)
	f.hook = nil

	return func() { await.Until(f.t, fmt.Sprintf("hospital %d reaches round %d", i+1, round), stalled.Load) }
}

func (f *federation) answer(i int, name string, yes bool) {
	f.t.Helper()
	client := NewClient(f.Homes[i])
	shown, err := client.Show(f.t.Context(), name, "")
	require.NoError(f.t, err)
	_, err = client.Answer(f.t.Context(), name, Reply{Approve: yes, Hash: shown.Hash, Reason: "a reason", Accept: exactly})
	require.NoError(f.t, err)
}

const small = "task = \"synthetic\"\nrounds = 3\ntick = \"20ms\"\n"

// One hospital proposes, the others approve, all have one result; who was away, too.
func TestAStudyIsProposedApprovedAndRun(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		name := f.propose(1, "name = \"pilot\"\npurpose = \"Does it work?\"\n"+small)
		for _, i := range []int{0, 2, 3} {
			f.wait(i, name, proposal.Asked)
			f.answer(i, name, true)
		}
		for i := range 4 {
			f.wait(i, name, proposal.Finished)
		}
		f.sameResults("pilot", 0, 1, 2, 3)
		await.Until(t, "hospital 1 has its results", func() bool { return f.wait(0, name, proposal.Finished).Results != "" })
		s := f.services[0] // trouble on the way is no news when the result is there
		require.NoError(t, s.call(t.Context(), func() error {
			for _, study := range s.book.Studies() {
				s.lifeOf(study).Wrote(errors.New("the disk was full"))
			}
			return nil
		}))
		if now, want := f.wait(0, name, proposal.Finished).Now, "Finished."; now != want {
			t.Errorf("got %q, want %q", now, want)
		}
		for i, home := range f.Homes {
			await.State(t, "the others have confirmed the record", func() (any, bool) {
				v, err := record.Verify(home)
				if err != nil || v.FirstBad != 0 {
					t.Fatalf("hospital %d: %+v, %v", i+1, v, err)
				}
				return v, len(v.Confirmed) == 3 && v.Lines >= 8
			})
		}
	})
}

// A study on shares is proposed like any other, also between two.
func TestAStudyOnSharesIsProposed(t *testing.T) {
	long.SkipUnlessSlow(t)

	synctest.Test(t, func(t *testing.T) {
		for n, few := range map[int]string{2: "test_fraction = 0.9\n", 4: ""} {
			f := newFederation(t, n)
			name := f.propose(0, "name = \"shares\"\nscheme = \"spdz\"\n"+few+small)
			all := []int{0, 1, 2, 3}[:n]
			f.answerAll(name, all[1:]...)
			told := ""
			for n == 2 && told != "Step 1 of 3 is done." && told != "Step 2 of 3 is done." { // with more it is over before anybody looks
				list, err := f.services[0].List(t.Context())
				require.NoError(t, err)
				told = list[0].Now
				if list[0].State == proposal.Finished {
					t.Errorf("%d hospitals: nobody was told how far it is", n)
					break
				}
				time.Sleep(time.Millisecond)
			}
			for _, i := range all {
				f.wait(i, name, proposal.Finished)
			}
			f.sameResults(name, all...)
		}
	})
}

// On shares nothing goes on without all: people read for whom it waits.
func TestStudyOnSharesWaitsForOfflineHospital(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 2)
		name := f.propose(0, "name = \"shares\"\nscheme = \"spdz\"\ntask = \"synthetic\"\nrounds = 30\n")
		f.answerAll(name, 1)
		f.wait(0, name, proposal.Running)
		f.end(1)
		await.Until(t, "people read for whom it waits", func() bool {
			return f.wait(0, name, proposal.Running).Paused != nil
		})
		if now := f.wait(0, name, proposal.Running).Now; !strings.HasPrefix(now, "Paused: 1 of 2 hospitals is online, and 2 are needed.") ||
			!strings.HasSuffix(now, "waiting for H2. If it cannot go on, end it with `hospital-node study stop shares`.") {
			t.Error(now)
		}
	})
}

func (f *federation) sameResults(name string, hospitals ...int) {
	f.t.Helper()
	var first []byte
	for _, i := range hospitals {
		file := filepath.Join(f.Homes[i], "results", name, "state")
		var data []byte
		await.Until(f.t, file+" is there", func() bool {
			var err error
			data, err = os.ReadFile(file)
			return err == nil
		})
		if first == nil {
			first = data
		}
		if string(data) != string(first) {
			f.t.Errorf("hospital %d has another result", i+1)
		}
	}
}

// A hospital that crashes in any phase, and comes back, has the result that all have.
func TestACrashInAnyPhaseChangesNothing(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		phases := []protocol.Phase{protocol.Describe, protocol.Commit, protocol.Deal, protocol.Attest, protocol.Agree, protocol.Open,
			protocol.Combine}
		for _, round := range []uint64{0, 2} {
			for _, phase := range nodetest.Sample(t, phases...) {
				name := fmt.Sprintf("round-%d-%s", round, phase)
				crashed := make(chan bool)
				f.end(3)
				f.hook = func(_ context.Context, at uint64, in protocol.Phase) error {
					if at != round || in < phase { // not every scheme commits
						return nil
					}
					close(crashed)
					return errors.New("a crash")
				}
				f.start(3)
				f.hook = nil
				f.propose(0, "name = \""+name+"\"\n"+small)
				for _, i := range []int{1, 2, 3} {
					f.wait(i, name, proposal.Asked)
					f.answer(i, name, true)
				}
				<-crashed
				f.end(3)
				f.start(3)
				for i := range 4 {
					f.wait(i, name, proposal.Finished)
				}
				f.sameResults(name, 0, 1, 2, 3)
			}
		}
	})
}

// One that was away for the last half of a study has its result, also when the others have
// been started again since, and so has one that had only approved.
func TestOfflineHospitalFetchesTheResult(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		stalled := f.stall(3, 5)
		name := f.propose(0, "name = \"long\"\n"+strings.Replace(small, "3", "12", 1))
		f.answerAll(name, 1, 2, 3)
		stalled()
		f.end(3)
		for i := range 3 {
			f.wait(i, name, proposal.Finished)
		}
		f.sameResults(name, 0, 1, 2) // the others may say that it has ended a moment before
		for i := range 3 {
			f.end(i)
		}
		f.start(1)
		f.start(3)
		f.wait(3, name, proposal.Finished)
		f.sameResults(name, 0, 1, 2, 3)
	})
}

func (f *federation) answerAll(name string, hospitals ...int) {
	f.t.Helper()
	for _, i := range hospitals {
		f.until(i, name, "is known", func(Listed) bool { return true }) // others' approvals may have moved it beyond Asked
		f.answer(i, name, true)
	}
}

// One that has crashed between keeping the result and saying so says it when it comes back, and may be the only one that is there.
func TestUnannouncedResultIsPublished(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		f.end(1)
		f.written = func(i int, crash func()) {
			f.wait(i, "long", proposal.Finished) // the others have said so
			crash()
		}
		f.start(1)
		f.written = nil
		stalled := f.stall(3, 2)
		name := f.propose(0, "name = \"long\"\n"+strings.Replace(small, "3", "12", 1))
		f.answerAll(name, 1, 2, 3)
		stalled()
		f.end(3)
		f.sameResults(name, 0, 1, 2)
		for i := range 3 {
			f.end(i)
		}
		f.start(1)
		f.start(3)
		f.sameResults(name, 1, 3)
	})
}

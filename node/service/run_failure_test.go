package service

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/job"
	"consilium/node/mpc"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// buggy is a Work that panics in one of its methods.
type buggy struct {
	rounds.StudyWork
	in string
}

func (w buggy) Update(state []byte, d rounds.Draw) (protocol.Vector, error) {
	if w.in == "update" {
		panic("a patient of 98765")
	}
	return w.StudyWork.Update(state, d)
}

func (w buggy) Apply(state []byte, sum protocol.Vector, included []protocol.Party) ([]byte, error) {
	if w.in == "apply" {
		panic("a patient of 98765")
	}
	return w.StudyWork.Apply(state, sum, included)
}

// alter changes the service of a hospital in its own goroutine.
func (f *federation) alter(i int, change func(*Service)) {
	f.t.Helper()
	require.NoError(f.t, f.services[i].call(f.t.Context(), func() error { change(f.services[i]); return nil }))
}

// approved proposes a small study at the first hospital and approves it at all others.
func (f *federation) approved(name, more string) string {
	f.t.Helper()
	f.propose(0, "name = \""+name+"\"\n"+more+small)
	for i := 1; i < len(f.services); i++ {
		f.answerAll(name, i)
	}
	return name
}

func TestAPanicEndsTheStudyAndTheNextOneRuns(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		for i := range 4 {
			f.alter(i, func(s *Service) {
				s.options.Rounds = func(ctx context.Context, name string, cfg *rounds.Config) context.Context {
					if name == "at-the-proposer" && i == 0 {
						name = "update"
					}
					cfg.StudyWork = buggy{cfg.StudyWork, name}
					return ctx
				}
			})
		}

		for _, name := range []string{"update", "apply"} {
			f.approved(name, "")
			for i := range 4 {
				now := f.wait(i, name, proposal.Over).Now
				if !strings.Contains(now, "could not compute it: internal error in service.buggy.") || strings.Contains(now, "98765") {
					t.Errorf("%s, hospital %d: %s", name, i+1, now)
				}
			}
		}

		// Three hospitals suffice for this study, so they continue, and the fourth gets the result.
		f.sameResults(f.approved("at-the-proposer", ""), 0, 1, 2, 3)
		f.until(1, "at-the-proposer", "has results", func(l Listed) bool { return l.Results != "" })
		if r, err := f.services[1].Results(t.Context(), "at-the-proposer", ResultsView{}); err != nil || !strings.Contains(r.Text, "H1 was missing") {
			t.Errorf("the results are %+v: %v", r, err)
		}
	})
}

func TestResultsThatCannotBeWrittenHoldUpNoStudy(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		var repaired atomic.Bool
		for i := range 3 {
			f.alter(i, func(s *Service) {
				write := s.writeResults
				s.writeResults = func(p job.Place, folder string, spec *study.Study, state []byte) error {
					if spec.Name == "first" && !repaired.Load() {
						panic("NaN data point")
					}
					return write(p, folder, spec, state)
				}
			})
		}

		f.approved("first", "")
		f.sameResults(f.approved("second", ""), 0, 1, 2)
		var first Listed
		await.Until(t, "the first study says why it has no results", func() bool {
			first = f.wait(0, "first", proposal.Finished)
			return first.Unwritten
		})
		if first.Arriving() || !strings.Contains(first.Now, "could not write the results: internal error") {
			t.Errorf("%+v", first)
		}

		repaired.Store(true)
		time.Sleep(retryAfter)
		f.sameResults("first", 0)
	})
}

func TestAStudyThatKeepsFailingGivesWay(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		var failures atomic.Int32
		f.alter(2, func(s *Service) {
			s.options.Rounds = func(ctx context.Context, name string, cfg *rounds.Config) context.Context {
				if name == "stuck" {
					cfg.Hooks.BeforeRound = func(context.Context, uint64) error {
						failures.Add(1)
						return errors.New("the table of Ms X is odd")
					}
				}
				return ctx
			}
		})
		retry := func() { time.Sleep(retryAfter) }

		f.approved("stuck", "smallest_set = 3\n")
		await.Until(t, "it is retried while it holds up nothing", func() bool { retry(); return failures.Load() > maxAttempts })
		f.wait(0, "stuck", proposal.Running)

		f.approved("next", "")
		await.Until(t, "the next study finishes", func() bool {
			retry()
			_, err := os.Stat(filepath.Join(f.Homes[0], "results", "next"))
			return err == nil
		})
		if now := f.wait(0, "stuck", proposal.Over).Now; !strings.Contains(now, "it failed repeatedly") || strings.Contains(now, "Ms X") {
			t.Error(now)
		}
	})
}

func TestAShortageMakesNoStudyGiveWay(t *testing.T) {
	checkThatAStudyOutlasts(t, fmt.Errorf("save the state: %w", syscall.ENOSPC))
}

func TestAPartnersFailureMakesNoHospitalWithdraw(t *testing.T) {
	checkThatAStudyOutlasts(t, &mpc.EndedError{Party: 2, Hospital: "h2"})
}

// checkThatAStudyOutlasts lets a study fail while another waits. Its first failures have another cause, and use up the attempts.
func checkThatAStudyOutlasts(t *testing.T, failure error) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		var failures atomic.Int32
		f.configure(2, func(_ context.Context, cfg *rounds.Config) {
			cfg.Hooks.BeforeRound = func(context.Context, uint64) error {
				switch n := failures.Add(1); {
				case n <= maxAttempts:
					return errors.New("the table is odd")
				case n <= 2*maxAttempts:
					return failure
				}
				return nil
			}
		})

		f.answerAll(f.propose(0, "name = 'first'\ntask = 'synthetic'\nrounds = 1\ntick = '1s'\n"), 1, 2)
		await.Until(t, "that failure begins", func() bool { time.Sleep(retryAfter); return failures.Load() > maxAttempts })
		f.approved("next", "")
		time.Sleep(maxAttempts * retryAfter)
		f.wait(0, "first", proposal.Finished)
	})
}

// The hospital that was offline gets the same account as those that saw it leave.
func TestResultsSayWhoWasMissing(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		f.end(3)
		gone := make(chan struct{})
		f.hook = func(_ context.Context, round uint64, _ protocol.Phase) error {
			if round < 8 {
				return nil
			}
			close(gone)
			return errors.New("a crash")
		}
		f.start(3)
		f.hook = nil
		furnish(t, f.Homes...)
		for i := range 3 {
			f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
		}

		text := "name = \"net\"\ndictionary = \"d.toml\"\ntick = \"20ms\"\n[analysis]\nQ = \"nnet(sex ~ age, hidden = c(2), rounds = 8)\"\n"
		files := map[string][]byte{proposal.StudyFile: []byte(text), "d.toml": []byte(askedDictionary)}
		_, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: files, Accept: exactly})
		require.NoError(t, err)
		f.answerAll("net", 1, 2, 3)
		<-gone
		f.end(3)
		f.wait(0, "net", proposal.Finished)
		f.start(3)

		for _, i := range []int{0, 3} {
			await.Until(t, "the results are there", func() bool { return f.wait(i, "net", proposal.Finished).Results != "" })
			r, err := f.services[i].Results(t.Context(), "net", ResultsView{})
			require.NoError(t, err)
			if said := r.Attendance.Sentences(); len(said) != 1 || !strings.HasPrefix(said[0], "H4 was missing from step 9 on") {
				t.Errorf("hospital %d: %q", i+1, said)
			}
		}
		for file, want := range map[string]string{"results.json": `"hospital": "h4"`, "index.html": "H4 was missing from the final test"} {
			data, err := os.ReadFile(filepath.Join(f.Homes[0], "results", "net", file))
			if err != nil || !strings.Contains(string(data), want) {
				t.Errorf("%s lacks %s: %v", file, want, err)
			}
		}
	})
}

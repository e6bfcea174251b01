package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node/health"
	"consilium/node/rounds"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// probe returns the answer of a hospital's monitoring endpoint.
func (f *federation) probe(i int, path string) *httptest.ResponseRecorder {
	answer := httptest.NewRecorder()
	f.Hospital(i).Monitor().ServeHTTP(answer, httptest.NewRequest(http.MethodGet, path, nil))
	return answer
}

// alertFires evaluates the manual's rule for a stalled study on a hospital's present metrics.
func (f *federation) alertFires(i int) bool {
	manual, err := os.ReadFile("../../docs/alerts.yml")
	require.NoError(f.t, err)
	rules := regexp.MustCompile(`(?m)^ +expr: max_over_time\((\w+)\[\w+\]\) > (\d+)$`).FindAllStringSubmatch(string(manual), -1)
	if len(rules) != 1 {
		f.t.Fatalf("the manual has the rules %q, want one", rules)
	}

	var value, limit float64
	_, sample, _ := strings.Cut(f.probe(i, "/metrics").Body.String(), "\n"+rules[0][1]+" ")
	_, err = fmt.Sscan(rules[0][2]+" "+sample, &limit, &value)
	require.NoError(f.t, err)
	return value > limit
}

// slowWork takes a while for each update.
type slowWork struct {
	rounds.StudyWork
	done <-chan struct{}
	step time.Duration
}

func (w slowWork) Update(state []byte, d rounds.Draw) (protocol.Vector, error) {
	select {
	case <-time.After(w.step):
	case <-w.done:
	}
	return w.StudyWork.Update(state, d)
}

func (f *federation) slowDown(i int, step time.Duration) {
	f.configure(i, func(ctx context.Context, cfg *rounds.Config) {
		cfg.StudyWork = slowWork{cfg.StudyWork, ctx.Done(), step}
	})
}

func TestTheAlertRuleFollowsProgress(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	approve := func(f *federation) { f.answerAll("pilot", 1, 2, 3, 4) }
	trainWithoutOne := func(f *federation) {
		approve(f)
		f.until(0, "pilot", "trains", func(l Listed) bool { return l.Round > 0 })
		f.end(4)
	}
	// breakDown runs fault at the fourth hospital before its third round.
	breakDown := func(f *federation, fault func(context.Context) error) {
		f.configure(3, func(_ context.Context, cfg *rounds.Config) {
			cfg.Hooks.BeforeRound = func(ctx context.Context, round uint64) error {
				if round < 2 {
					return nil
				}
				return fault(ctx)
			}
		})
		trainWithoutOne(f)
	}

	type awaited = map[string]health.Reason
	for name, c := range map[string]struct {
		cause         func(*federation)
		fires, paused bool
		awaited       awaited
		failure       string // at the fourth hospital
	}{
		"too few online": {
			cause: func(f *federation) { trainWithoutOne(f); f.end(3) },
			fires: true, paused: true, awaited: awaited{"h4": health.Offline, "h5": health.Offline},
		},
		"a member cannot compute": {
			cause: func(f *federation) { breakDown(f, func(context.Context) error { return errors.New("row 17 is odd") }) },
			fires: true, paused: true, awaited: awaited{"h4": health.Failing, "h5": health.Offline}, failure: "row 17 is odd",
		},
		"a member's program crashes": {
			cause: func(f *federation) {
				var broken atomic.Bool
				f.configure(3, func(_ context.Context, cfg *rounds.Config) { cfg.StudyWork = crashingWork{cfg.StudyWork, &broken} })
				trainWithoutOne(f)
				broken.Store(true)
			},
			fires: true, paused: true, awaited: awaited{"h4": health.Failing, "h5": health.Offline},
		},
		"a member hangs without a word": {
			cause: func(f *federation) { breakDown(f, func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }) },
			fires: true, awaited: awaited{"h4": health.Silent},
		},
		"an approved study cannot start": {
			cause: func(f *federation) {
				f.answerAll("pilot", 4)
				time.Sleep(time.Second)
				f.end(4)
				time.Sleep(time.Minute)
				f.answerAll("pilot", 1, 2, 3)
			},
			fires: true, awaited: awaited{"h5": health.Offline},
		},
		"a long step": {
			cause:   func(f *federation) { f.slowDown(1, 20*time.Minute); approve(f) },
			awaited: awaited{"h2": health.Training},
		},
		"a healthy training without one": {cause: trainWithoutOne},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFederation(t, 5)
				for i := range 5 {
					f.slowDown(i, 19*time.Second)
				}
				f.propose(0, "name = \"pilot\"\ntask = \"synthetic\"\nrounds = 1000\ntick = \"1s\"\nquorum = \"safe\"\nwait = \"1h\"\n")
				c.cause(f)
				time.Sleep(6 * time.Minute)

				status := f.Hospital(0).Status()
				if f.alertFires(0) != c.fires || f.alertFires(1) != c.fires || (status.Health.Problem(time.Now()) != "") != c.fires {
					t.Errorf("the alert should fire: %v; the health is %+v", c.fires, status.Health)
				}
				if !maps.Equal(status.Health.Awaited, c.awaited) {
					t.Errorf("it awaits %v, want %v", status.Health.Awaited, c.awaited)
				}
				if ready := f.probe(0, "/readyz").Code == http.StatusOK; ready == c.paused || (status.Paused != nil) != c.paused {
					t.Errorf("ready: %v, paused: %v, want paused: %v", ready, status.Paused, c.paused)
				}

				if c.failure != "" {
					own := f.Hospital(3).Status().Health.Problem(time.Now())
					outside, _ := json.Marshal([]any{status, f.wait(3, "pilot", proposal.Running).Outside(), f.probe(3, "/metrics").Body.String()})
					if !f.alertFires(3) || !strings.Contains(own, c.failure) || strings.Contains(string(outside), c.failure) {
						t.Errorf("the failing hospital says %q, and others can read %s", own, outside)
					}
				}
			})
		})
	}
}

// crashingWork has no update while it is broken.
type crashingWork struct {
	rounds.StudyWork
	broken *atomic.Bool
}

func (w crashingWork) Update(state []byte, d rounds.Draw) (protocol.Vector, error) {
	if w.broken.Load() {
		return nil, errors.New("out of memory")
	}
	return w.StudyWork.Update(state, d)
}

func TestTheAlertFiresOnlyWhereUpdatesFail(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		var broken atomic.Bool
		f.slowDown(0, time.Minute)
		f.configure(3, func(_ context.Context, cfg *rounds.Config) { cfg.StudyWork = crashingWork{cfg.StudyWork, &broken} })
		f.answerAll(f.propose(0, strings.Replace(endless, "20ms", "1s", 1)), 1, 2, 3)
		time.Sleep(time.Second)

		for _, isBroken := range []bool{true, false} {
			broken.Store(isBroken)
			time.Sleep(7 * time.Minute)
			if f.alertFires(3) != isBroken || f.alertFires(0) {
				t.Errorf("broken: %v. The alert fires there: %v, and elsewhere: %v", isBroken, f.alertFires(3), f.alertFires(0))
			}

			if isBroken {
				f.end(3)
				f.start(3)
				if !f.alertFires(3) {
					t.Error("a restart has resolved the alert")
				}
			}
		}
	})
}

// This program's updates do not depend on the seed, so only another rate brings the hospital back.
func TestTheRemedyForARepeatedProgramWorks(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	text := strings.Replace(endingKinds["program"], "rounds = 3", "rounds = 5", 1)
	e := newEnding(t, newRealFederation(t, 4), text)
	endings["missed"](e)
	e.until(3, endingName, "has results", func(l Listed) bool { return l.Results != "" })

	const remedy = "with another learning rate."
	if shown := e.proposeWithFiles(3, "again", text); !strings.Contains(strings.Join(shown.Repeats, " "), remedy) {
		t.Errorf("the proposal says %q, want %q", shown.Repeats, remedy)
	}

	for name, c := range map[string]struct {
		text   string
		barred bool
	}{
		"seed": {"seed = 7\n" + text, true},
		"rate": {text + "rate = 0.37\n", false},
	} {
		e.proposeWithFiles(0, name, c.text)
		e.answerAll(name, 1, 2, 3)
		e.until(0, name, "has results", func(l Listed) bool { return l.Results != "" })

		reports, err := e.services[0].Training(t.Context(), name, 0)
		require.NoError(t, err)
		if remarks := fmt.Sprint(reports[0].Remarks); strings.Contains(remarks, remedy) != c.barred {
			t.Errorf("with another %s the results remark %s; want a barred hospital: %v", name, remarks, c.barred)
		}
	}
}

func TestARepeatedTrainingNamesTheEarlierOne(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		e := newEnding(t, newFederation(t, 4), networkOf("rounds = 8, seed = 1"))
		endings["missed"](e)
		e.until(3, endingName, "has results", func(l Listed) bool { return l.Results != "" })
		namesIt := func(text string) bool {
			return strings.Contains(text, "study pilot") && strings.Contains(text, "another seed")
		}

		if shown := e.proposeWithFiles(0, "other", networkOf("rounds = 8, seed = 2")); shown.Repeats != nil {
			t.Errorf("with another seed: %q", shown.Repeats)
		}
		if shown := e.proposeWithFiles(3, "again", networkOf("seed=1, rounds=9")); !namesIt(shown.Text) {
			t.Errorf("the proposal at the hospital that was away: %s", shown.Text)
		}

		stalled := e.stall(2, 8)
		e.answerAll("again", 0, 1, 2)
		stalled()
		e.end(2)
		if l := e.until(0, "again", "is paused", func(l Listed) bool { return l.Paused != nil }); !namesIt(l.Now) {
			t.Errorf("the pause: %s", l.Now)
		}

		e.start(2)
		for _, i := range []int{0, 3} {
			e.until(i, "again", "has results", func(l Listed) bool { return l.Results != "" })
			reports, err := e.services[i].Training(t.Context(), "again", 0)
			if text := strings.Join(strings.Fields(curve.Texts(reports)), " "); err != nil || !namesIt(text) {
				t.Errorf("the results at hospital %d: %s, %v", i+1, text, err)
			}
		}
	})
}

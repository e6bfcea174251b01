package service

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"consilium/internal/base/durable"
	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/backup"
	"consilium/node/job"
	"consilium/node/record"
	"consilium/node/rounds"
	"consilium/node/store/studyfiles"
	"consilium/node/study"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
	"consilium/protocol"
)

// ending is a study among four hospitals, which a test is about to end in some way.
type ending struct {
	*federation
	t    *testing.T
	kind study.Kind
	hash protocol.Hash
}

const endingName = "pilot"

var endingKinds = map[string]string{
	"task":             small,
	"questions":        withQuestions,
	"network":          networkOf("rounds = 4"),
	"program":          "dictionary = \"d.toml\"\nrounds = 3\ntick = \"20ms\"\n[program]\nfile = \"program.toml\"\n",
	"shared task":      "task = \"synthetic\"\nscheme = \"spdz\"\nrounds = 3\n[spdz]\nreveal = \"predictions\"\n",
	"shared questions": "reveal = \"coefficients\"\n" + withQuestions,
}

func networkOf(arguments string) string {
	return "dictionary = \"d.toml\"\ntick = \"20ms\"\n[analysis]\nQ = \"nnet(sex ~ age, hidden = c(2), " + arguments + ")\"\n"
}

// furnished gives all hospitals tables, and lets them write real results.
func (f *federation) furnished(t *testing.T) *federation {
	furnish(t, f.Homes...)
	f.realResults = true
	for i := range f.services {
		f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
	}
	return f
}

// proposeWithFiles proposes a study together with the dictionary and the program that its text names.
func (f *federation) proposeWithFiles(i int, name, text string) *Shown {
	f.t.Helper()
	files := map[string][]byte{proposal.StudyFile: []byte("name = \"" + name + "\"\n" + text)}
	if strings.Contains(text, "d.toml") {
		files["d.toml"] = []byte(askedDictionary)
	}
	if strings.Contains(text, "program.toml") {
		program := &trainer.Bundle{Files: []trainer.File{{Name: "train.py", Text: "pass\n"}}}
		cfg := trainer.Config{Command: trainertest.Command(), Folder: f.t.TempDir()}
		require.NoError(f.t, trainer.Inspect(f.t.Context(), cfg, program, trainer.Start{}))
		files["program.toml"] = program.Encode()
	}

	shown, err := f.services[i].Propose(f.t.Context(), Wanted{Files: files, Accept: exactly})
	require.NoError(f.t, err)
	return shown
}

// configure changes the configuration of the rounds that a hospital starts from now on.
func (f *federation) configure(i int, change func(context.Context, *rounds.Config)) {
	f.alter(i, func(s *Service) {
		s.options.Rounds = func(ctx context.Context, _ string, cfg *rounds.Config) context.Context { change(ctx, cfg); return ctx }
	})
}

func newEnding(t *testing.T, f *federation, text string) *ending {
	spec := f.furnished(t).proposeWithFiles(0, endingName, text).Spec
	return &ending{federation: f, t: t, kind: spec.Kind(), hash: spec.Hash()}
}

func (e *ending) dir(i int) string { return node.StudyDir(e.Homes[i], e.hash) }

// interrupt starts the study, and shuts down the last hospital in the middle of it. The others hold still until release is called.
func (e *ending) interrupt() (release func()) {
	released := make(chan struct{})
	var held atomic.Int32
	for i := range 4 {
		e.configure(i, func(_ context.Context, cfg *rounds.Config) {
			at := uint64(2)
			if cfg.Study.Asks() && cfg.Study.HasCurve() { // a network first prepares in rounds that need everybody
				at = 6
			}
			cfg.Hooks.BeforePhase = func(ctx context.Context, round uint64, _ protocol.Phase) error {
				if round == at {
					held.Add(1)
					select {
					case <-released:
					case <-ctx.Done():
					}
				}
				return ctx.Err()
			}
		})
	}
	e.answerAll(endingName, 1, 2, 3)

	if sign := map[study.Kind]string{study.TaskOnShares: "shares/last", study.QuestionsOnShares: "begun"}[e.kind]; sign != "" {
		for tries := 0; !exists(filepath.Join(e.dir(3), sign)) && tries < 1e5; tries++ {
			time.Sleep(100 * time.Microsecond)
		}
	} else {
		await.Until(e.t, "all are in the round", func() bool { return held.Load() >= 4 })
	}

	e.end(3)
	if secretsIn(e.t, e.Homes[3]) == nil && e.kind != study.QuestionsOnShares {
		e.t.Fatal("a node that was shut down has not kept what it needs to resume")
	}
	return func() { close(released) }
}

func exists(path string) bool { _, err := os.Lstat(path); return err == nil }

// unusable is a Work whose sums abort the study.
type unusable struct{ rounds.StudyWork }

func (unusable) Apply([]byte, protocol.Vector, []protocol.Party) ([]byte, error) {
	return nil, errors.New("the sum is unusable")
}

// endings has the ways in which a study ends. Each returns the state that it leads to.
var endings = map[string]func(*ending) proposal.State{
	"finished": func(e *ending) proposal.State {
		e.answerAll(endingName, 1, 2, 3)
		return proposal.Finished
	},
	"stopped": func(e *ending) proposal.State {
		e.interrupt()
		e.answer(0, endingName, false)
		e.wait(1, endingName, proposal.Over)
		e.start(3)
		return proposal.Over
	},
	"withdrawn": func(e *ending) proposal.State {
		release := e.interrupt()
		e.answer(1, endingName, false)
		e.awaitClean(1) // whatever the others do
		if e.kind != study.Task && e.kind != study.Program {
			e.wait(0, endingName, proposal.Over)
			e.start(3)
			return proposal.Over
		}
		e.start(3)
		release()
		return proposal.Finished
	},
	"aborted": func(e *ending) proposal.State {
		for i := range 4 {
			e.configure(i, func(_ context.Context, cfg *rounds.Config) { cfg.StudyWork = unusable{cfg.StudyWork} })
			if e.kind.OnShares() { // as if each had crashed just after the verdict
				require.NoError(e.t, os.MkdirAll(filepath.Join(e.dir(i), "shares"), 0o700))
				require.NoError(e.t, os.WriteFile(filepath.Join(e.dir(i), "shares", "last"), []byte("shares"), 0o600))
				require.NoError(e.t, node.Unusable(0, nil, errors.New("too few patients")).Keep(e.dir(i)))
			}
		}
		e.answerAll(endingName, 1, 2, 3)
		return proposal.Over
	},
	"missed": func(e *ending) proposal.State {
		if l := e.wait(0, endingName, proposal.Asked); l.Whole && !l.Trains {
			long.SkipInapplicable(e.t, "it cannot finish without a hospital; one misses its end in the other ways")
		}
		e.interrupt()()
		e.wait(0, endingName, proposal.Finished)
		e.start(3)
		return proposal.Finished
	},
}

// secretName is written independently of the table in package studyfiles.
var secretName = regexp.MustCompile(`/studies/\w+/(shares|parts|\.?round-)`)

func secretsIn(t *testing.T, home string) (found []string) {
	paths, err := durable.Glob(home, "studies/*/*")
	require.NoError(t, err)
	for _, path := range paths {
		if secretName.MatchString(path) {
			found = append(found, filepath.Base(path))
		}
	}
	return found
}

func (e *ending) awaitClean(i int) {
	await.State(e.t, fmt.Sprintf("hospital %d has no secrets left", i+1), func() ([]string, bool) {
		left := secretsIn(e.t, e.Homes[i])
		return left, left == nil
	})
}

// check searches each home, and a new backup of it, after the study has reached a state.
func (e *ending) check(state proposal.State, trained bool) {
	key, err := age.GenerateHybridIdentity()
	require.NoError(e.t, err)

	for i := range e.Homes {
		l := e.wait(i, endingName, state)
		if state == proposal.Finished && l.Mine == "yes" || l.Trains && trained {
			e.until(i, endingName, "has results", func(l Listed) bool { return l.Results != "" })
		}
		e.awaitClean(i)
	}

	for i, home := range e.Homes {
		e.end(i)
		if unknown, err := studyfiles.List(e.dir(i), studyfiles.Unknown); unknown != nil || err != nil {
			e.t.Errorf("the table of package studyfiles lacks %v: %v", unknown, err)
		}

		var saved bytes.Buffer
		_, err := backup.Write(&saved, home, backup.About{}, key.Recipient())
		require.NoError(e.t, err)
		restored := filepath.Join(e.t.TempDir(), "home")
		_, _, err = backup.Restore(&saved, restored, key)
		require.NoError(e.t, err)
		if left := append(secretsIn(e.t, home), secretsIn(e.t, restored)...); left != nil {
			e.t.Errorf("hospital %d or its backup has %v", i+1, left)
		}
	}
}

func TestAnEarlierEpochListsTheModelOfAStoppedTraining(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		e := newEnding(t, newFederation(t, 4), endingKinds["network"])
		e.wait(0, endingName, endings["stopped"](e))
		want := e.until(0, endingName, "has its model", func(l Listed) bool { return l.StoppedAfter > 0 })

		s := e.services[0]
		var got Listed
		require.NoError(t, s.inspect(t.Context(), func() error {
			entry := s.catalogue().Entries[0]
			entry.Earlier = true
			got = s.list(entry)
			return nil
		}))
		if got.Results != want.Results || got.StoppedAfter != want.StoppedAfter || got.Now != want.Now {
			t.Errorf("got %q with results in %q, want round %d in %q", got.Now, got.Results, want.StoppedAfter, want.Results)
		}
	})
}

func TestNoEndingLeavesSecrets(t *testing.T) {
	t.Parallel()

	for kind, text := range endingKinds {
		for way, end := range endings {
			t.Run(kind+"/"+way, func(t *testing.T) {
				if kind != "network" || way != "stopped" {
					long.SkipIfShort(t)
				}
				run := func(t *testing.T, f *federation) {
					e := newEnding(t, f, text)
					e.check(end(e), way != "aborted")
				}

				if kind == "program" {
					run(t, newRealFederation(t, 4))
				} else {
					synctest.Test(t, func(t *testing.T) { run(t, newFederation(t, 4)) })
				}
			})
		}
	}
}

// Notices and a record that are put back from an older copy say that the study still runs, but the log of its last round is gone.
func TestAnErasedStudyIsNotResumed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newEnding(t, newFederation(t, 4), small)
		e.interrupt()
		older := map[string]string{}
		for _, name := range []string{filepath.Base(noticelog.File(e.Homes[1], e.Roster)), record.File} {
			older[name] = readResult(t, e.Homes[1], name)
		}

		e.end(0)
		e.end(2)
		e.answer(1, endingName, false)
		e.awaitClean(1)
		e.end(1)

		for name, text := range older {
			require.NoError(t, os.WriteFile(filepath.Join(e.Homes[1], name), []byte(text), 0o600))
		}
		e.start(1)
		e.until(1, endingName, "is refused", func(l Listed) bool { return strings.Contains(l.Now, "cannot be resumed") })
	})
}

func TestAStudyInNoBookKeepsItsSecrets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		key := filepath.Join(node.StudyDir(f.Homes[0], protocol.Hash{1}), "round-000004.key")
		require.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(key), 0o700), os.WriteFile(key, nil, 0o600)))

		f.end(0)
		f.start(0)
		f.sameResults(f.approved("pilot", ""), 0)
		time.Sleep(idleInterval)
		if !exists(key) {
			t.Error("the key of a study that was run by hand is gone")
		}
	})
}

func TestAServiceSitsOutARoundWithADamagedLog(t *testing.T) {
	long.SkipIfShortUnlessRacing(t)

	synctest.Test(t, func(t *testing.T) {
		e := newEnding(t, newFederation(t, 4), strings.Replace(small, "3", "10000", 1))
		release := e.interrupt()
		require.NoError(t, os.Remove(filepath.Join(e.dir(3), "round-000002.log")))
		e.start(3)
		release()

		l := e.until(0, endingName, "goes on", func(l Listed) bool { return l.Round > 3 && len(l.Included) == 4 || l.Round > 200 })
		if len(l.Included) != 4 {
			t.Error(e.wait(3, endingName, proposal.Running).Now)
		}
	})
}

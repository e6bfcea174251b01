package service

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/privacy"
	"consilium/node/job"
	"consilium/node/nodetest"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// The parts that keep secrets have tests of their own. These check that a whole node calls them, and with the right arguments.

// Of six members one may be Byzantine and add no noise, and the colluders can subtract theirs. Questions sum over all six, and a training
// over at least four.
func TestANodeCountsOnlyOnTheNoiseOfHonestMembers(t *testing.T) {
	const (
		private  = "[privacy]\nepsilon = 1\n"
		asks     = "dictionary = 'd.toml'\n" + private + "[analysis]\n"
		task     = "task = 'synthetic'\nrounds = 2\n" + private
		question = asks + "Q = 'table1(age)'\n"
		network  = asks + "Q = 'nnet(sex ~ age, hidden = 2, rounds = 2)'\n"
	)

	synctest.Test(t, func(t *testing.T) {
		homes := nodetest.New(t, protocol.Thresholds{Parties: 6, Liars: 1})
		homes.Simulate()
		f := startFederation(t, homes)
		works := make(chan rounds.StudyWork, 6)
		for i := range 6 {
			f.addTable(i, 80)
			f.configure(i, func(_ context.Context, cfg *rounds.Config) {
				works <- cfg.StudyWork
				cfg.Hooks.BeforeRound = func(ctx context.Context, _ uint64) error { <-ctx.Done(); return ctx.Err() }
			})
		}

		for _, c := range []struct {
			name, text string
			want       int
		}{
			{"task", task, 2},
			{"question", "colluders = 2\n" + question, 3},
			{"network", "colluders = 2\n" + network, 1},
		} {
			files := map[string][]byte{proposal.StudyFile: []byte("name = '" + c.name + "'\n" + c.text)}
			if c.text != task {
				files["d.toml"] = []byte(askedDictionary)
			}
			_, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: files, Accept: exactly})
			require.NoError(t, err)
			f.answerAll(c.name, 1, 2, 3, 4, 5)

			for range 6 {
				if got := countNoises(t, <-works); got != c.want {
					t.Errorf("the %s counts on the noise of %d hospitals, want %d", c.name, got, c.want)
				}
			}
			f.answer(0, c.name, false)
		}
	})
}

// countNoises returns on how many hospitals' noise a work with ε = 1 among six relies, or 0 if it asks for no noise.
func countNoises(t *testing.T, work rounds.StudyWork) int {
	state, err := work.Start()
	require.NoError(t, err)
	if step, _, err := work.Next(state); err != nil || !step.Noisy {
		return 0
	}

	switch w := work.(type) {
	case rounds.Training:
		return w.Program.Plan().Private.Noises
	case rounds.NoisyQuestions:
		return w.Ask.Certain
	case rounds.PrivateNetwork: // the number shows only in the scale of its update
		update, err := w.Update(state, rounds.Draw{})
		require.NoError(t, err)
		for noises := 1; noises <= 6; noises++ {
			reference, err := w.Network.Questions().WithSampling(privacy.Settings{Epsilon: 1, Delta: study.DefaultDelta, Noises: noises}, 6)
			require.NoError(t, err)
			if slices.Equal(reference.Add(analysis.Known{}, w.Rows, [32]byte{}, 0), update) {
				return noises
			}
		}
	}
	t.Fatalf("the noise of a %T is unknown", work)
	return 0
}

// The fourth member runs the study's rounds by hand, beside three whole nodes.
func TestOnlyAnApproverGetsTheSumsOfANode(t *testing.T) {
	for name, answers := range map[string][]bool{"undecided": nil, "withdrawn": {true, false}, "approved": {true}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFederation(t, 4)
				f.slowDown(0, 2*time.Second)
				f.propose(0, "name = 'pilot'\nneeds = 3\nwait = '1s'\ntask = 'synthetic'\nrounds = 3\n")
				f.wait(3, "pilot", proposal.Asked)
				for _, approves := range answers {
					f.answer(3, "pilot", approves)
				}
				time.Sleep(time.Second)

				s := f.badMember(3).s
				spec := s.book.Studies()[0].Spec
				j, err := job.New(t.Context(), s.place(), spec, "")
				require.NoError(t, err)
				hasSum := false
				observe := func(p rounds.Progress) { hasSum = hasSum || p.Round > 0 || p.Finished != nil }
				n, err := rounds.New(s.hospital, rounds.Config{Study: spec, StudyWork: j.Work, Progress: observe})
				require.NoError(t, err)

				f.answerAll("pilot", 1, 2)
				ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
				defer cancel()
				_, _ = n.Run(ctx) // without the others it can only time out

				f.wait(0, "pilot", proposal.Finished)
				if want := name == "approved"; hasSum != want {
					t.Errorf("it has obtained a sum: %t, want %t", hasSum, want)
				}
			})
		})
	}
}

package service

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/model/privacy"
	"consilium/model/table"
	"consilium/node/budget"
	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/study/proposal"
	"consilium/node/tables"
	"consilium/protocol"
)

// newBudgetedFederation starts four hospitals whose budgets cover one training at ε = 3, and not two.
func newBudgetedFederation(t *testing.T) *federation {
	f := newFederation(t, 4)
	for i, home := range f.Homes {
		f.addTable(i, 200)
		require.NoError(t, os.WriteFile(filepath.Join(home, policy.File), []byte("budget.epsilon = 3.8\n"), 0o600))
	}
	return f
}

// trainPrivately has all hospitals approve a table's training at ε = 3.
func (f *federation) trainPrivately(name string) {
	f.t.Helper()
	f.agree(defaultTraining(name, "", 3))
}

// paidShare waits until a hospital has nothing reserved, and returns what it has spent, as a share of one training.
func (f *federation) paidShare(i int) float64 {
	f.t.Helper()
	await.Until(f.t, "nothing is reserved", func() bool {
		balance, err := budget.ReadBalance(f.Homes[i])
		return err == nil && balance.Holders == nil
	})
	spent, err := budget.Spent(f.Homes[i])
	require.NoError(f.t, err)
	return spent / privacy.Rho(3, budget.Delta)
}

func countCharges(home string) (charges int) {
	events, _ := record.Outline(home) // a damaged record has none
	for _, e := range events {
		if e.Rho > 0 {
			charges++
		}
	}
	return charges
}

func TestAStoppedTrainingPaysOnlyForItsSums(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	for name, stoppers := range map[string][]int{"the proposer stops it": {0}, "two members withdraw": {1, 2}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newBudgetedFederation(t)
				stalled := f.stall(3, 1)
				f.trainPrivately("first")
				stalled()
				if balance, err := budget.ReadBalance(f.Homes[0]); err != nil || balance.Trainings != 0 || len(balance.Holders) != 1 {
					t.Errorf("during the training the balance is %+v: %v", balance, err)
				}

				f.end(3) // it hears of the end after a crash
				for _, i := range stoppers {
					f.answer(i, "first", false)
				}
				f.wait(1, "first", proposal.Over)
				f.start(3)
				for i := range 4 {
					if share := f.paidShare(i); !(share > 0 && share < 0.3) {
						t.Errorf("hospital %d has paid %v of a training for two sums", i+1, share)
					}
				}

				f.trainPrivately("second")
				f.wait(0, "second", proposal.Finished)
			})
		})
	}
}

// paidAsOthers waits until the fourth hospital has spent what the first has, and up to so much of a training more.
func (f *federation) paidAsOthers(more float64) {
	f.t.Helper()
	want := f.paidShare(0)
	await.State(f.t, fmt.Sprintf("the restored home has paid %v of a training, and at most %v more", want, more), func() (float64, bool) {
		got := f.paidShare(3)
		return got, got >= want-1e-9 && got <= want+more+1e-9
	})
}

// declare imports 200 patients, from the one with a number on. Unless that is 0, they are a new cohort.
func (f *federation) declare(i, first int) {
	f.t.Helper()
	text := "patient_id,age,sex\n"
	for id := first; id < first+200; id++ {
		text += fmt.Sprintf("p%d,%d,f\n", id, 40+id*id%47)
	}
	source := tables.Import{File: filepath.Join(f.t.TempDir(), "table.csv")}
	require.NoError(f.t, os.WriteFile(source.File, []byte(text), 0o600))

	var cohort *budget.Declaration
	if first > 0 {
		source.Admit = func(m *table.Mapping) (err error) {
			cohort, err = budget.Admit(f.t.Context(), f.Homes[i], m)
			return err
		}
	}
	added, err := source.Add(f.t.Context(), f.Homes[i])
	require.NoError(f.t, err)
	if cohort != nil {
		require.NoError(f.t, cohort.Record(added.Table.Hash, "Ada"))
	}
}

// The fourth hospital declares two cohorts after its backup. The members keep the binding even after the study is over.
func TestARestoreNeitherChargesNorRefunds(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	for name, c := range map[string]struct {
		epsilon   float64
		isStopped bool
		more      float64 // of a training
	}{
		"it ends after its count": {0.05, false, 0},
		"it is stopped":           {3, true, 0.12},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newBudgetedFederation(t)
				f.declare(3, 0)
				restore := f.backUp(3)
				f.declare(3, 1000)
				f.declare(3, 2000)

				stalled := func() {}
				if c.isStopped {
					stalled = f.stall(1, 2)
				}
				f.agree(defaultTraining("net", "", c.epsilon))
				if stalled(); c.isStopped {
					f.answer(0, "net", false)
				}
				f.until(3, "net", "has ended", func(l Listed) bool { return l.State.Closed() })
				if share := f.paidShare(0) * privacy.Rho(3, budget.Delta) / privacy.Rho(c.epsilon, budget.Delta); !(share > 0 && share < 0.3) {
					t.Fatalf("the study has used %v of its budget", share)
				}

				for range 2 {
					restore()
					f.paidAsOthers(c.more)
					for _, first := range []int{1000, 2000, 3000} {
						f.declare(3, first)
						await.State(t, fmt.Sprint("the cohorts pay until the one that was in the study, at ", first), func() (budget.Balance, bool) {
							b, err := budget.ReadBalance(f.Homes[3])
							return b, err == nil && (b.Spent > 0) == (first <= 2000) && (b.Unmatched != nil) == (first == 1000)
						})
					}
				}
			})
		})
	}
}

// The second hospital checks its record before each deal, and crashes between paying and sending. The fourth leaves in mid-training.
func TestEachStepIsPaidOnceBeforeItLeaves(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	for name, c := range map[string]struct {
		leave       func(f *federation, restore func())
		least, most float64 // of the fourth hospital's share
	}{
		"it is away to the end": {func(f *federation, _ func()) {
			f.end(3)
			f.wait(0, "net", proposal.Finished)
			f.start(3)
		}, 0.1, 0.9},
		"it is restored": {func(f *federation, restore func()) {
			restore()
			f.wait(0, "net", proposal.Finished)
			f.paidAsOthers(0)
		}, 0.9, 1 + 1e-9},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newBudgetedFederation(t)
				hasCrashed := false
				f.hook = func(_ context.Context, round uint64, phase protocol.Phase) error {
					if phase != protocol.Deal || round > 1 { // later rounds may repeat a step
						return nil
					}
					if got := countCharges(f.Homes[1]); got != int(round)+1 {
						t.Errorf("before the deal of round %d the record has %d charges", round, got)
					}
					if round == 1 && !hasCrashed {
						hasCrashed = true
						return errors.New("a crash")
					}
					return nil
				}
				f.end(1)
				f.start(1)

				stalled := f.stall(3, 14)
				f.agree(defaultTraining("net", "deadlines = { commit = 3000, deal = 3000 }\n", 3)) // the sum outlasts the crash
				stalled()
				c.leave(f, f.backUp(3))

				f.wait(0, "net", proposal.Finished)
				all := f.paidShare(0)
				if share := f.paidShare(1); !(all > 0.9 && all <= 1+1e-9 && math.Abs(share-all) <= 1e-9) {
					t.Errorf("the first hospital has paid for %v trainings, and the second for %v", all, share)
				}
				if share := f.paidShare(3); !hasCrashed || !(share >= c.least && share <= c.most) {
					t.Errorf("the fourth has paid for %v trainings, want %v to %v; the second has crashed: %v", share, c.least, c.most, hasCrashed)
				}
			})
		})
	}
}

func TestReturningPatientsAreLeftOutOfPrivateStudies(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newBudgetedFederation(t)
		home := f.Homes[0]
		f.declare(0, 0)
		earlier := budget.Bill{Study: "earlier", Charge: privacy.Charge{Rho: privacy.Rho(3, budget.Delta)}}
		require.NoError(t, earlier.Pay(home, t.TempDir(), budget.Whole()))
		f.declare(0, 170)

		f.trainPrivately("net")
		f.wait(0, "net", proposal.Finished)
		shown, err := NewClient(home).Show(t.Context(), "net", "")
		require.NoError(t, err)
		if want := "170 of 200 patients. It leaves out 30"; !strings.Contains(shown.Text, want) {
			t.Errorf("%q is missing in:\n%s", want, shown.Text)
		}
		if balance, err := budget.ReadBalance(home); err != nil || !(balance.Spent > 2.5 && balance.Spent <= 3) {
			t.Errorf("the new patients have %+v: %v", balance, err)
		}
	})
}

func TestAStoppedTrainingStatesTheApprovedEpsilon(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newBudgetedFederation(t)
		stalled := f.stall(0, 14)
		f.trainPrivately("net")
		stalled()
		f.answer(0, "net", false)
		f.wait(1, "net", proposal.Over)

		await.Until(t, "the results state epsilon", func() bool {
			text, _ := os.ReadFile(filepath.Join(f.Homes[1], "results", "net", curve.PageFile)) // it is still to be written
			return strings.Contains(string(text), "Noise protects each patient (epsilon = 3, delta = 0.00001)")
		})
	})
}

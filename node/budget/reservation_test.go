package budget

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/store"
)

// whole is the ρ of a default training.
var whole = privacy.Rho(TrainingEpsilon, Delta)

// testHome is a home whose budget covers one default training, and not two.
type testHome struct {
	t   *testing.T
	dir string
}

func newHome(t *testing.T) testHome {
	h := testHome{t, t.TempDir()}
	h.allow(3.8)
	return h
}

func (h testHome) allow(epsilon float64) {
	require.NoError(h.t, os.WriteFile(filepath.Join(h.dir, policy.File), fmt.Appendf(nil, "budget.epsilon = %v\n", epsilon), 0o600))
}

func (h testHome) folder(name string) string {
	dir := filepath.Join(h.dir, "studies", name)
	require.NoError(h.t, os.MkdirAll(dir, 0o700))
	return dir
}

func stepwise(name string) Bill {
	return Bill{Study: name, Hash: name, Charge: privacy.Charge{Rho: whole}}
}

func (h testHome) reserve(name string) error {
	return stepwise(name).Pay(h.dir, h.folder(name), Reservation("ash"))
}

// step pays for one of a training's ten steps.
func (h testHome) step(name string, number int) error {
	return stepwise(name).Pay(h.dir, h.folder(name), Step(number, whole/10))
}

func (h testHome) note(e record.Event) { require.NoError(h.t, write(h.dir, e)) }

// expect fails unless so many default trainings have been spent, on all cohorts.
func (h testHome) expect(trainings float64) {
	h.t.Helper()
	if spent, err := Spent(h.dir); err != nil || !(math.Abs(spent/whole-trainings) <= 1e-9) {
		h.t.Fatalf("%v trainings are spent, want %v: %v", spent/whole, trainings, err)
	}
}

func isSpent(err error) bool { return errors.As(err, new(*SpentError)) }

func linesOfStudy(t *testing.T, home, hash string) []record.Event {
	l, err := readLedger(home)
	require.NoError(t, err)
	return l.linesOf(hash)
}

func TestAReservationLastsUntilTheHospitalsPartEnds(t *testing.T) {
	for name, c := range map[string]struct {
		event record.Event
		frees bool
	}{
		"the end":               {record.Event{Kind: record.Ended, Hash: "first"}, true},
		"its own withdrawal":    {record.Event{Kind: record.Answered, Hash: "first", Hospital: "ash", Answer: "no"}, true},
		"another's withdrawal":  {record.Event{Kind: record.Answered, Hash: "first", Hospital: "birch", Answer: "no"}, false},
		"its own approval":      {record.Event{Kind: record.Answered, Hash: "first", Hospital: "ash", Answer: "yes"}, false},
		"another study's end":   {record.Event{Kind: record.Ended, Hash: "other"}, false},
		"a restart of the node": {record.Event{Kind: record.Started}, false},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHome(t)
			require.NoError(t, errors.Join(h.reserve("first"), h.step("first", 1), h.step("first", 3)))
			h.note(c.event)

			h.expect(0.2)
			err := h.reserve("second")
			if c.frees && err != nil || !c.frees && !(isSpent(err) && strings.Contains(err.Error(), "until the end of first")) {
				t.Errorf("a second training gets %v; the rest should be free: %v", err, c.frees)
			}
		})
	}
}

func TestEachStepIsPaidOnceAcrossCrashes(t *testing.T) {
	h := newHome(t)
	for number := 1; number <= 10; number++ {
		require.NoError(t, errors.Join(h.reserve("first"), h.step("first", number)))
		require.NoError(t, os.Remove(filepath.Join(h.folder("first"), PaidFile))) // a crash right after the charge
		require.NoError(t, errors.Join(h.reserve("first"), h.step("first", number)))
		h.expect(float64(number) / 10)
	}
	if lines := linesOfStudy(t, h.dir, "first"); len(lines) != 11 {
		t.Errorf("the record has %d lines, want a reservation and ten steps", len(lines))
	}
}

func TestAStepThatCannotBeRecordedFails(t *testing.T) {
	h := newHome(t)
	require.NoError(t, h.reserve("first"))
	stop := durable.SimulateFull(h.dir, func(name string) bool { return filepath.Base(name) == record.File })
	err := h.step("first", 1)
	stop()
	if err == nil {
		t.Fatal("the step may leave without its charge")
	}

	require.NoError(t, h.step("first", 1))
	h.expect(0.1)
}

func TestAnotherRunOrTablePaysForItsStepsAgain(t *testing.T) {
	h := newHome(t)
	require.NoError(t, errors.Join(h.reserve("first"), h.step("first", 1)))

	other := stepwise("first")
	other.Table = "another"
	require.NoError(t, errors.Join(other.Pay(h.dir, h.folder("first"), Reservation("ash")), other.Pay(h.dir, h.folder("first"), Step(1, whole/10))))
	h.expect(0.2)

	require.NoError(t, os.RemoveAll(h.folder("first")))
	require.NoError(t, errors.Join(h.reserve("first"), h.step("first", 1)))
	h.expect(0.3)
}

func TestAStepAfterTheEndIsCheckedAgainstTheBudget(t *testing.T) {
	h := newHome(t)
	h.allow(TrainingEpsilon)
	require.NoError(t, h.reserve("first"))
	require.NoError(t, Abandon(h.dir, "first", "Ada"))
	require.NoError(t, h.reserve("second"))

	if !isSpent(h.step("first", 1)) || !isSpent(h.reserve("first")) {
		t.Error("a training that has ended spends what another has reserved")
	}
	h.allow(1) // a lower budget stops no training that has begun
	require.NoError(t, h.step("second", 1))
}

// The backup was taken after one step. The lost home may have sent all others.
func TestARestoreForfeitsAReservation(t *testing.T) {
	for _, hasStarted := range []bool{false, true} {
		h := newHome(t)
		require.NoError(t, errors.Join(h.reserve("first"), h.step("first", 1)))
		at := time.Now()
		require.NoError(t, store.MarkRestored(h.dir, at))
		if hasStarted {
			h.note(record.Event{Kind: record.Restored, Time: at})
			h.note(record.Event{Kind: record.Ended, Hash: "first"})
		}

		require.NoError(t, Abandon(h.dir, "first", "Ada"))
		h.expect(1)
		require.NoError(t, errors.Join(stepwise("first").Pay(h.dir, h.folder("first"), Rest()), h.step("first", 2)))
		h.expect(1)
	}
}

func TestATrainingAfterARestoreIsFreedAsUsual(t *testing.T) {
	h := newHome(t)
	at := time.Now()
	require.NoError(t, store.MarkRestored(h.dir, at))
	h.note(record.Event{Kind: record.Restored, Time: at})

	require.NoError(t, errors.Join(h.reserve("first"), h.step("first", 1), Abandon(h.dir, "first", "Ada")))
	h.expect(0.1)
}

func TestATrainingThatWasPaidInFullPaysForNoStep(t *testing.T) {
	h := newHome(t)
	require.NoError(t, errors.Join(stepwise("first").Pay(h.dir, h.folder("first"), Whole()), h.reserve("first"), h.step("first", 1)))
	h.expect(1)
}

func TestAStudyThatTakesExactlyTheBudgetIsAnswered(t *testing.T) {
	for sums := 9; sums <= 13; sums++ {
		home := t.TempDir()
		for i := range sums {
			require.NoError(t, study(0).Pay(home, t.TempDir(), Sum(fmt.Sprint(i), privacy.Rho(Epsilon, Delta)/float64(sums))))
		}
		if err := study(0).Pay(home, t.TempDir(), Sum("more", 1e-7)); !isSpent(err) {
			t.Errorf("a sum beyond the budget: %v", err)
		}
	}
}

func TestTheBalanceCountsDefaultTrainings(t *testing.T) {
	h := testHome{t, t.TempDir()}
	check := func(trainings int, text string) {
		t.Helper()
		b, err := ReadBalance(h.dir)
		if err != nil || b.Trainings != trainings || b.String() != text || !slices.Equal(b.Cohorts, []int{1}) {
			t.Errorf("the balance is %#v, %q, want %q: %v", b, b, text, err)
		}
	}
	check(5, "Studies have spent epsilon = 0.00 of 8.00. 5 trainings at epsilon = 3 remain.")

	require.NoError(t, h.reserve("first"))
	check(4, "Studies have spent epsilon = 0.00 of 8.00. With what is reserved for first, it is 3.00. 4 trainings at epsilon = 3 remain.")

	for number := range 10 {
		require.NoError(t, h.step("first", 1+number))
	}
	h.allow(TrainingEpsilon)
	check(0, "Studies have spent epsilon = 3.00 of 3.00. 0 trainings at epsilon = 3 remain.")
}

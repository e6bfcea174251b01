package budget

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/record"
	"consilium/node/store"
)

func TestRecallChargesUpToTheFullCostOnce(t *testing.T) {
	home := t.TempDir()
	c := study(1)
	require.NoError(t, c.Pay(home, t.TempDir(), Sum("first", c.Charge.Rho/10)))
	require.NoError(t, study(2).Pay(home, t.TempDir(), Whole()))

	for range 2 {
		require.NoError(t, c.Recall(home, t.TempDir()))
		require.NoError(t, study(2).Recall(home, t.TempDir()))
		require.NoError(t, study(3).Recall(home, t.TempDir()))
	}
	require.NoError(t, c.Pay(home, t.TempDir(), Sum("second", c.Charge.Rho/2))) // the study continues
	require.NoError(t, study(3).Pay(home, t.TempDir(), Whole()))

	if spent, err := Spent(home); err != nil || !(math.Abs(spent-3*c.Charge.Rho) <= 1e-12) {
		t.Errorf("three studies of %v cost %v: %v", c.Charge.Rho, spent, err)
	}
}

// history is what an owner does: "+" declares the table with a letter, "=" imports it plainly, and "?" without identifiers. "!" trains on
// the current one, and "-" removes it. After a restore, "r" recalls that training, and "m" brings its mark back.
type history string

// The second table has some patients of the first, and the third some of the second's extension.
var exports = map[byte][]string{
	'a': firstYear,
	'A': slices.Concat(firstYear, numbers("%d", 1500, 1520)),
	'b': slices.Concat(secondYear, firstYear[:5], numbers("%d", 1500, 1505)),
	'B': slices.Concat(secondYear, numbers("%d", 2500, 2600)),
	'c': slices.Concat(thirdYear, numbers("%d", 2500, 2505)),
	'd': numbers("%d", 4000, 4040),
	'w': slices.Concat(secondYear[:5], numbers("%d", 5000, 5040)), // a window that has moved on
}

// play plays a history, and returns the mark of its training.
func (h testHome) play(steps history, mark Mark) Mark {
	h.t.Helper()
	for step := range strings.FieldsSeq(string(steps)) {
		var err error
		switch step[0] {
		case '+':
			err = h.declare(exports[step[1]])
		case '=':
			h.add(exports[step[1]])
		case '?':
			_, err = h.load("weight", exports[step[1]], false)
		case '-':
			t := h.current()
			err = errors.Join(RememberPatients(h.dir, t.Hash), t.Remove(h.dir, "Ada"))
		case '!':
			b, _ := h.bill("lost", h.current())
			mark, err = b.Patients.Mark(h.dir, b.Hash)
			err = errors.Join(err, h.train("lost"))
		case 'r':
			err = stepwise("lost").Recall(h.dir, h.folder("lost"))
		case 'm':
			err = Trace(h.dir, "lost", "lost", mark)
		}
		if err != nil {
			h.t.Fatalf("%s of %q: %v", step, steps, err)
		}
	}
	return mark
}

// restoredHome returns a home that has played one history, and has then been restored to a backup from before it. The backup has the first
// year's patients, who have been in a study that cost next to nothing.
func restoredHome(t *testing.T, lost history) (testHome, Mark) {
	h := newHome(t)
	h.add(firstYear)
	b, _ := h.bill("early", h.current())
	require.NoError(t, b.Pay(h.dir, h.folder("early"), Sum("noise", 1e-12)))

	restored := testHome{t, t.TempDir()}
	require.NoError(t, os.CopyFS(restored.dir, os.DirFS(h.dir)))
	require.NoError(t, store.MarkRestored(restored.dir, time.Now()))
	return restored, h.play(lost, Mark{})
}

func (h testHome) hasPaid() bool {
	h.t.Helper()
	b, _ := h.bill("next", h.current())
	balance, err := ReadBalance(h.dir)
	require.NoError(h.t, err)
	if isSpent(b.Afford(h.dir)) != (balance.Trainings == 0) {
		h.t.Errorf("a training gets %v, but the balance is %v", b.Afford(h.dir), balance)
	}
	return balance.Trainings == 0
}

func TestARecalledStudyIsChargedToItsPatientsInAnyOrder(t *testing.T) {
	isShort := long.Short(t)
	for i, c := range []struct {
		lost, repeated history
		pays           bool // the table at the end
	}{
		{"!", "", true},
		{"!", "+b", false},
		{"=A ! +b", "=A +b", false},
		{"=A ! +b", "+b =A =b", false},
		{"=A ! +b", "+b +d", true}, // its table never comes back
		{"+b +c !", "+b +c", true},
		{"+b +c !", "+c", true},
		{"+b +c !", "+b", true},
		{"+b +c !", "+b +c +d", false},
		{"+b +c !", "+c +d", false},
		{"+b +c !", "=c +c", true},
		{"+b +c !", "=c +d", false},
		{"+b =B ! +c", "+b =B +c", false},
		{"+b =B !", "+B", true},
		{"+b =B !", "+B +c", false},
		{"+b =w !", "+b =w", true},
		{"+b =w !", "+b =w +d", false},
		{"=A ! - +d", "=A - +d", false},
	} {
		if isShort && i%5 != 1 {
			continue
		}
		steps := strings.Fields(string(c.repeated))
		for at := range len(steps) + 1 {
			order := history(strings.Join(slices.Insert(slices.Clone(steps), at, "r m"), " "))
			t.Run(fmt.Sprint(c.lost, " then ", order), func(t *testing.T) {
				h, mark := restoredHome(t, c.lost)
				h.play(order, mark)
				if h.expect(1); h.hasPaid() != c.pays {
					t.Errorf("the current patients have paid: %v, want %v", !c.pays, c.pays)
				}
			})
		}
	}
}

func TestAllCohortsPayUntilASnapshotMatches(t *testing.T) {
	h, mark := restoredHome(t, "=A !")
	for _, steps := range []history{"r +b", "+c", "m +d"} {
		if h.play(steps, mark); !h.hasPaid() {
			t.Errorf("after %q the patients have a whole budget", steps)
		}
	}
	if b, _ := ReadBalance(h.dir); !strings.Contains(b.String(), "all cohorts pay for lost") {
		t.Errorf("the owner reads: %v", b)
	}

	// The match outlasts the snapshot.
	h.play("=A", mark)
	matched := h.current()
	require.NoError(t, errors.Join(RememberPatients(h.dir), matched.Remove(h.dir, "Ada")))
	if h.play("=d", mark); h.hasPaid() {
		t.Error("the charge has come back")
	}
}

func TestThePatientsOfARecalledStudyAreNotNew(t *testing.T) {
	h, mark := restoredHome(t, "=B !")
	h.play("r m =B =a", mark)
	if err := h.declare(exports['B']); err == nil {
		t.Error("they get a second budget")
	}
}

func TestPatientsWithoutIdentifiersGetNoSecondBudget(t *testing.T) {
	// Five patients of the lost training return in table w.
	for _, order := range []history{"r m ?B =B +w", "?B =B +w r m"} {
		h, mark := restoredHome(t, "?B !")
		h.play(order, mark)
		if _, rows := h.bill("next", h.current()); rows != 40 || h.hasPaid() {
			t.Errorf("after %q a study uses %d patients, who have paid: %v; want the 40 new ones", order, rows, h.hasPaid())
		}
	}

	h, mark := restoredHome(t, "?B !")
	if h.play("?B +w r m", mark); !h.hasPaid() {
		t.Error("nobody knows who has returned, and yet the cohort has a whole budget")
	}
}

func TestAResumedStudyNamesItsPatientsItself(t *testing.T) {
	h, mark := restoredHome(t, "+b !")
	h.play("r +b", mark)
	b, _ := h.bill("lost", h.current())
	for _, c := range []Charge{Rest(), Rest(), Step(1, whole/10)} {
		require.NoError(t, b.Pay(h.dir, h.folder("lost"), c))
	}

	h.expect(1)
	if doubts, err := Doubts(h.dir); err != nil || doubts["lost"] != (Doubt{Cost: true}) || !h.hasPaid() {
		t.Errorf("the doubts are %v: %v", doubts, err)
	}
	if h.play("+d", mark); h.hasPaid() {
		t.Error("later patients pay")
	}
}

func TestAnEndedStudyCostsItsSums(t *testing.T) {
	for sums, want := range map[float64]float64{0.1: 0.2, 0.5: 0.5, 1: 1} {
		h := newHome(t)
		require.NoError(t, errors.Join(h.reserve("first"), h.step("first", 1), h.step("first", 2)))
		h.note(record.Event{Kind: record.Restored})
		for range 2 {
			require.NoError(t, errors.Join(stepwise("first").Recall(h.dir, h.folder("first")), Settle(h.dir, "first", sums*whole)))
			h.expect(want)
		}
	}
}

func TestTheRestOfOneRunCoversNoOther(t *testing.T) {
	h := newHome(t)
	h.allow(8)
	for range 2 {
		dir := t.TempDir()
		require.NoError(t, errors.Join(stepwise("first").Pay(h.dir, dir, Rest()), stepwise("first").Pay(h.dir, dir, Step(1, whole/10))))
	}
	h.expect(2)
}

func TestChargesWithoutAKindKeepTheirMeaning(t *testing.T) {
	h := newHome(t)
	h.add(firstYear)
	require.NoError(t, stepwise("open").inRun(h.folder("open"), func(run string) error {
		return write(h.dir, record.Event{Kind: record.Cost, Hash: "open", Rho: whole / 10, Sums: []string{run + "/1"}})
	}))
	require.NoError(t, errors.Join(h.step("open", 1), h.step("open", 2)))
	h.expect(0.2)

	h.note(record.Event{Kind: record.Cost, Hash: "lost", Rho: whole, Reason: "charged in full after a restore"})
	require.NoError(t, errors.Join(stepwise("lost").Recall(h.dir, h.folder("lost")), h.step("lost", 1), Settle(h.dir, "lost", 0)))
	h.expect(1.2)
	if h.play("+b", Mark{}); !h.hasPaid() {
		t.Error("the next cohort does not pay")
	}
	if h.play("+d", Mark{}); h.hasPaid() {
		t.Error("the one after it pays")
	}
}

package service

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

const (
	crude    = "lm(days ~ age)"
	adjusted = "lm(days ~ age + bmi)"
)

// addStays gives a hospital 40 patients, of whom the first has the given BMI.
func (f *federation) addStays(i int, bmi string) {
	rows := fmt.Sprintf("id,age,days,bmi,crp\nP%d,57,27,%s,3\n", i, bmi)
	for p := 1; p < 40; p++ {
		rows += fmt.Sprintf("P%d-%d,%d,%d,%d,%d\n", i, p, 30+(7*p+i)%53, 1+(5*p+i)%23, 19+(3*p+i)%17, p%13)
	}

	file := filepath.Join(f.Homes[i], "table.csv")
	require.NoError(f.t, os.WriteFile(file, []byte(rows), 0o600))
	require.NoError(f.t, os.WriteFile(filepath.Join(f.Homes[i], "table.toml"), []byte("patient = 'id'\n"), 0o600))
	_, err := tables.Add(f.t.Context(), f.Homes[i], file)
	require.NoError(f.t, err)
}

// withOneGap returns three hospitals, of which the second has a patient without a BMI.
func withOneGap(t *testing.T) *federation {
	f := newFederation(t, 3)
	for i, bmi := range []string{"25", "", "25"} {
		f.addStays(i, bmi)
	}
	return f
}

func (f *federation) askOfStays(i int, name, question string, accept ...string) error {
	_, err := NewClient(f.Homes[i]).Propose(f.t.Context(), Wanted{Accept: accept, Files: map[string][]byte{
		proposal.StudyFile: fmt.Appendf(nil, "name = %q\ndictionary = 'd.toml'\nanalysis.Q = %q\n", name, question),
		"d.toml": []byte("[variable]\nage = {range = [18, 110], step = 1}\ndays = {range = [0, 99], step = 1}\n" +
			"bmi = {range = [10, 60], step = 1}\ncrp = {range = [0, 99], step = 1}\n"),
	}})
	return err
}

func (f *federation) approveWith(i int, name string, accept ...string) error {
	f.until(i, name, "is known", func(Listed) bool { return true })
	client := NewClient(f.Homes[i])
	shown, err := client.Show(f.t.Context(), name, "")
	require.NoError(f.t, err)
	_, err = client.Answer(f.t.Context(), name, Reply{Approve: true, Hash: shown.Hash, Accept: accept})
	return err
}

// finishStays has the other two hospitals approve a study of the first without any consent, and waits for its end.
func (f *federation) finishStays(name string) {
	for i := 1; i < 3; i++ {
		require.NoError(f.t, f.approveWith(i, name))
	}
	for i := range 3 {
		f.wait(i, name, proposal.Finished)
	}
}

func expectFlag(t *testing.T, err error, flag string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(err), flag) {
		t.Fatalf("got %v, want a refusal with %s", err, flag)
	}
}

func TestAStudyThatDiffersByOnePatientNeedsAConsentThatNamesTheEarlierOne(t *testing.T) {
	long.SkipIfShortUnlessRacing(t)

	synctest.Test(t, func(t *testing.T) {
		f := withOneGap(t)
		require.NoError(t, f.askOfStays(0, "crude", crude))
		f.finishStays("crude")

		// The same patients are left out here, but there is nothing to subtract.
		require.NoError(t, f.askOfStays(0, "apart", "lm(crp ~ bmi)"))
		f.finishStays("apart")

		expectFlag(t, f.askOfStays(1, "own", adjusted), "repeat the command with --differs-from crude")
		if all, _ := f.services[1].List(t.Context()); len(all) != 2 {
			t.Errorf("the refused study was proposed: %+v", all)
		}

		require.NoError(t, f.askOfStays(0, "adjusted", adjusted))
		require.NoError(t, f.approveWith(2, "adjusted"))
		for _, accept := range [][]string{nil, {DiffersFrom("apart")}} {
			err := f.approveWith(1, "adjusted", accept...)
			expectFlag(t, err, "study approve adjusted --differs-from crude`")
			if !errors.As(err, new(*ConsentError)) {
				t.Errorf("got a %T", err)
			}
		}

		rules := filepath.Join(f.Homes[1], policy.File)
		require.NoError(t, os.WriteFile(rules, []byte("refuse.few = true\n"), 0o600))
		expectFlag(t, f.approveWith(1, "adjusted", DiffersFrom("crude")), "refuse.few = true")
		require.NoError(t, os.Remove(rules))

		require.NoError(t, f.askOfStays(1, "own", adjusted, DiffersFrom("crude")))
		f.answer(1, "own", false)
		require.NoError(t, f.askOfStays(0, "again", "lm(days ~ bmi)"))
		require.NoError(t, f.approveWith(2, "again"))
		require.NoError(t, f.approveWith(1, "again", DiffersFrom("crude")))
		f.wait(1, "again", proposal.Finished)
		if n := f.lines(1, record.Lifted, ""); n != 2 {
			t.Errorf("the record has %d consents, want 2", n)
		}
	})
}

func TestAStudyWaitsForAConsentThatItNeedsOnlyAfterItsApproval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withOneGap(t)
		require.NoError(t, f.askOfStays(0, "crude", crude))
		require.NoError(t, f.askOfStays(0, "adjusted", adjusted))
		require.NoError(t, f.approveWith(1, "adjusted"))
		f.finishStays("crude")
		require.NoError(t, f.approveWith(2, "adjusted"))

		f.until(1, "adjusted", "asks for the consent", func(l Listed) bool { return strings.Contains(l.Now, "--differs-from crude") })
		require.NoError(t, f.approveWith(1, "adjusted"))
		synctest.Wait()
		if l := f.until(0, "adjusted", "is known", func(Listed) bool { return true }); l.State.Closed() {
			t.Fatalf("it has ended without the consent: %+v", l)
		}

		require.NoError(t, f.approveWith(1, "adjusted", DiffersFrom("crude")))
		f.wait(0, "adjusted", proposal.Finished)
	})
}

func TestACorrectedValueNeedsThatConsentToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withOneGap(t)
		require.NoError(t, f.askOfStays(0, "first", adjusted))
		f.finishStays("first")

		f.addStays(0, "31")
		err := f.askOfStays(0, "second", "lm(bmi ~ age)")
		expectFlag(t, err, "a table in which 1 of your patients are new, changed or gone")
		expectFlag(t, err, "--differs-from first")
	})
}

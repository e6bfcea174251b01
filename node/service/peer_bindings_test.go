package service

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"filippo.io/age"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/backup"
	"consilium/node/study/proposal"
	"consilium/node/tables"
	"consilium/node/tables/binding"
)

// addTable gives a hospital a new snapshot with so many patients.
func (f *federation) addTable(i, patients int) {
	f.t.Helper()
	file := filepath.Join(f.t.TempDir(), "table.csv")
	exportOf(f.t, file, patients)
	_, err := tables.Add(f.t.Context(), f.Homes[i], file)
	require.NoError(f.t, err)
}

// backUp returns a function that ends a hospital, and starts it again with its home as it is now.
func (f *federation) backUp(i int) (restore func()) {
	f.t.Helper()
	key, err := age.GenerateHybridIdentity()
	require.NoError(f.t, err)
	var saved bytes.Buffer
	_, err = backup.Write(&saved, f.Homes[i], backup.About{}, key.Recipient())
	require.NoError(f.t, err)

	return func() {
		f.end(i)
		require.NoError(f.t, os.RemoveAll(f.Homes[i]))
		_, _, err := backup.Restore(bytes.NewReader(saved.Bytes()), f.Homes[i], key)
		require.NoError(f.t, err)
		f.start(i)
	}
}

func TestRestoredHospitalGoesOnOnlyWithTheSameTable(t *testing.T) {
	long.SkipIfShortUnlessRacing(t)

	const question = "[analysis]\nAge = \"glm(sex ~ age, binomial)\"\n"
	const network = "[analysis]\nAge = \"nnet(sex ~ age, hidden = 1, rounds = 3)\"\n"

	for _, c := range []struct {
		name, analysis string
		afterApproval  bool // the backup has the hospital's approval, so it is ready to begin before it hears of its own start
		newPatients    int
		forge          bool // the others return bindings of their own making
		want           proposal.State
	}{
		{name: "same table", analysis: question, want: proposal.Finished},
		{name: "same test patients", analysis: network, afterApproval: true, want: proposal.Finished},
		{name: "forged bindings", analysis: question, forge: true, want: proposal.Finished},
		{name: "another table", analysis: question, newPatients: 40, want: proposal.Over},
		{name: "one more patient", analysis: network, afterApproval: true, newPatients: 1, want: proposal.Over},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				f := newFederation(t, 3)
				for i := range 3 {
					f.addTable(i, 90)
				}
				stalled := f.stall(2, 2)
				restore := f.backUp(2)

				_, _, err := f.ask([]byte(askedDictionary), "ages", "tick = \"20ms\"\n"+c.analysis)
				require.NoError(t, err)
				f.answerAll("ages", 2)
				if c.afterApproval {
					restore = f.backUp(2)
				}
				f.addTable(2, 90+c.newPatients)
				f.answerAll("ages", 1)
				stalled()

				kept, err := filepath.Glob(filepath.Join(f.Homes[0], "studies", "*", "binding-3"))
				if err != nil || len(kept) != 1 {
					t.Fatalf("the first hospital keeps %v: %v", kept, err)
				}
				if c.forge {
					require.NoError(t, os.WriteFile(kept[0], bytes.Repeat([]byte{1}, len(binding.Binding{})), 0o600))
				}

				restore()
				for i := range 3 {
					listed := f.wait(i, "ages", c.want)
					if c.want == proposal.Over && !strings.Contains(listed.Now, "another table") {
						t.Errorf("hospital %d gives no reason: %s", i+1, listed.Now)
					}
				}
			})
		})
	}
}

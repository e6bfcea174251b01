package service

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// The rows that a study leaves out lack what it asks about, and nothing else that its dictionary describes.
func TestOnlyWhatIsAskedIsMissing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		file := filepath.Join(t.TempDir(), "table.csv")
		rows := "age,sex,height\n" + strings.Repeat("50,f,170\n61,m,\n,f,180\n", 20)
		require.NoError(t, os.WriteFile(file, []byte(rows), 0o600))
		_, err := tables.Add(t.Context(), f.Homes[0], file)
		require.NoError(t, err)
		files := map[string][]byte{proposal.StudyFile: []byte(askedStudy),
			"d.toml": []byte(askedDictionary + "height = { range = [20, 250], step = 1 }\n")}
		shown, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: files})
		require.NoError(t, err)
		if !strings.Contains(shown.Text, "age is missing for 20") || strings.Contains(shown.Text, "height is missing") {
			t.Error(shown.Text)
		}
	})
}

// A study that a hospital's table does not fit is approved when it does: everybody would wait for it, and so would the
// studies behind it.
func TestATableThatDoesNotFit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		for i, header := range []string{"age,sex", "age,gender"} {
			file := filepath.Join(t.TempDir(), "table.csv")
			require.NoError(t, os.WriteFile(file, []byte(header+"\n"+strings.Repeat("50,f\n61,m\n", 30)), 0o600))
			_, err := tables.Add(t.Context(), f.Homes[i], file)
			require.NoError(t, err)
		}
		files := map[string][]byte{proposal.StudyFile: []byte(askedStudy), "d.toml": []byte(askedDictionary)}
		const why = "cannot take part in ages yet: "
		if _, err := NewClient(f.Homes[1]).Propose(t.Context(), Wanted{Files: files}); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("proposed: %v", err)
		}
		_, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: files})
		require.NoError(t, err)
		f.wait(1, "ages", proposal.Asked)
		client := NewClient(f.Homes[1])
		shown, err := client.Show(t.Context(), "ages", "")
		require.NoError(t, err)
		if _, err := client.Answer(t.Context(), "ages", Reply{
			Approve: true,
			Hash:    shown.Hash,
		}); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("approved: %v", err)
		}
		if all, err := client.List(t.Context()); err != nil || len(all) != 1 || all[0].Mine != "" {
			t.Errorf("%+v, %v", all, err)
		}
	})
}

// TestWhatWasReadIsReadAgain where its file was cut off.
func TestWhatWasReadIsReadAgain(t *testing.T) {
	home := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(home, shownFile), []byte(`{"`), 0o600))
	all, err := readShown(home)
	require.NoError(t, err)
	if all == nil {
		t.Error("nothing can be noted there")
	}
}

func TestACodeInTheProposersTableStopsTheProposal(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		file := filepath.Join(t.TempDir(), "table.csv")
		rows := "number,age,sex\n"
		for i := range 40 {
			rows += fmt.Sprintf("%d,%d,f\n", i, i%2*(50+i))
		}
		require.NoError(t, os.WriteFile(file, []byte(rows), 0o600))
		_, err := tables.Add(t.Context(), f.Homes[0], file)
		require.NoError(t, err)

		files := map[string][]byte{proposal.StudyFile: []byte(askedStudy), "d.toml": []byte(askedDictionary)}
		_, err = NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: files})
		if want := "confirm.age = [0]"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a refusal with %s", err, want)
		}
	})
}

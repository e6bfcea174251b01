package service

import (
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/xuri/excelize/v2"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/roster"
	"consilium/node/study"
	"consilium/node/study/catalogue"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// stored finds a study in a hospital's home, with the roster under which it was proposed.
func (f *federation) stored(i int, name string) (*study.Study, *roster.Roster) {
	f.t.Helper()
	c, err := catalogue.Read(f.Homes[i])
	require.NoError(f.t, err)
	e, err := c.Find(name, catalogue.Current)
	require.NoError(f.t, err)
	return e.Study.Spec, e.Roster
}

func (f *federation) heldOutText(i int, name string) ([]byte, error) {
	f.t.Helper()
	encoded, err := f.Hospital(i).Roster.Encode()
	require.NoError(f.t, err)
	require.NoError(f.t, os.WriteFile(filepath.Join(f.Homes[i], node.RosterFile), encoded, 0o600))

	spec, members := f.stored(i, name)
	place, err := job.PlaceOf(f.Homes[i], members)
	require.NoError(f.t, err)
	text, _, err := place.HeldOut(f.t.Context(), spec)
	return text, err
}

// heldOut counts the rows of a hospital's snapshot by their column held_out.
func (f *federation) heldOut(i int, name string) (map[string]int, error) {
	f.t.Helper()
	text, err := f.heldOutText(i, name)
	if err != nil {
		return nil, err
	}

	records, err := csv.NewReader(strings.NewReader(string(text))).ReadAll()
	require.NoError(f.t, err)
	counts := map[string]int{}
	for _, record := range records[1:] {
		counts[record[len(record)-1]]++
	}
	return counts, nil
}

func TestHeldOutPatientsAreThoseThatANetworkTested(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		for i := range 3 {
			f.addTable(i, 150)
		}

		dictionary := []byte(askedDictionary + "[population]\nolder = \"age > 42\"\n")
		run := func(name, options string) (tested int) {
			question := "[analysis]\nSex = \"nnet(sex ~ age, hidden = 1, rounds = 2" + options + ")\"\n"
			_, spec, err := f.ask(dictionary, name, "population = \"older\"\ntick = \"20ms\"\n"+question)
			require.NoError(t, err)
			f.answerAll(name, 1, 2)
			for i := range 3 {
				f.wait(i, name, proposal.Finished)
			}
			return int(f.answersOf(0, spec)[0].Glance["nobs.test"])
		}

		tested := run("tested", "")
		marked := 0
		for i := range 3 {
			f.addTable(i, 200) // the study's own snapshot counts
			counts, err := f.heldOut(i, "tested")
			if err != nil || counts[""] == 0 || counts[""]+counts["no"]+counts["yes"] != 150 {
				t.Errorf("hospital %d: %v, %v", i+1, counts, err)
			}
			marked += counts["yes"]
		}
		if marked != tested || tested == 0 {
			t.Errorf("%d patients are marked, and %d were tested", marked, tested)
		}

		run("untested", ", test = 0")
		if counts, err := f.heldOut(0, "untested"); err == nil {
			t.Errorf("a network has learned from all patients, and they are marked %v", counts)
		}
	})
}

func TestTheTextOfAWorkbookStaysTextAmongHeldOutPatients(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	book := excelize.NewFile()
	require.NoError(t, book.SetSheetRow("Sheet1", "A1", &[]any{"number", "age", "sex", "remark"}))
	for i := range 150 {
		require.NoError(t, book.SetSheetRow("Sheet1", fmt.Sprint("A", i+2), &[]any{i, 40 + i*i%47, []string{"f", "m"}[i%2], "=1+1"}))
	}
	file := filepath.Join(t.TempDir(), "table.xlsx")
	require.NoError(t, book.SaveAs(file))

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		for _, home := range f.Homes {
			_, err := tables.Add(t.Context(), home, file)
			require.NoError(t, err)
		}
		_, _, err := f.ask([]byte(askedDictionary), "tested", "tick = '20ms'\nanalysis.Sex = 'nnet(sex ~ age, hidden = 1, rounds = 1)'\n")
		require.NoError(t, err)
		f.answerAll("tested", 1, 2)
		f.wait(0, "tested", proposal.Finished)

		text, err := f.heldOutText(0, "tested")
		if got := strings.Count(string(text), ",'=1+1,"); got != 150 {
			t.Errorf("%d remarks are guarded, want 150: %v", got, err)
		}
	})
}

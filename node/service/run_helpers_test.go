package service

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/record"
	"consilium/node/study/proposal"
	"consilium/node/tables"
	"consilium/protocol"
)

// rareProgram asks consilium.pooled for a level that one patient has. The first sum aborts its study, so it is never launched.
const rareProgram = `pooled = ["sex"]
untrained = "df3f619804a92fdb4057192dc43dd748ea778adc52bc498ce80524c014b81119"
values = "AAAAAA=="
[[tensor]]
name = "w"
dtype = "F32"
shape = [1]
`

// hospitalsAndARelay starts five members with a majority of three, of which h5 has no table and runs no programs.
func hospitalsAndARelay(t *testing.T) *federation {
	f := federationOfFive(t, 2)
	for i, home := range f.Homes[:4] {
		rows := "age,sex\n" + strings.Repeat(fmt.Sprintf("%d,f\n", 40+i), 40)
		if i == 0 {
			rows += "71,m\n"
		}

		file := filepath.Join(t.TempDir(), "table.csv")
		require.NoError(t, os.WriteFile(file, []byte(rows), 0o600))
		_, err := tables.Add(t.Context(), home, file)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(home, "config.toml"), []byte("name = \"x\"\nprogram = \"none\"\n"), 0o600))
	}
	return f
}

func (f *federation) proposeRare(keys string) *Shown {
	f.t.Helper()
	text := "name = \"rare\"\ndictionary = \"d.toml\"\ntick = \"20ms\"\ntest_fraction = 0\n" + keys + "[program]\nfile = \"p.toml\"\n"
	files := map[string][]byte{proposal.StudyFile: []byte(text), "d.toml": []byte(askedDictionary), "p.toml": []byte(rareProgram)}
	shown, err := NewClient(f.Homes[0]).Propose(f.t.Context(), Wanted{Files: files, Accept: exactly})
	require.NoError(f.t, err)
	return shown
}

func (f *federation) receipt(i int, name string) string {
	f.t.Helper()
	receipt, err := record.Export(f.Homes[i], fmt.Sprint("h", i+1), name, io.Discard)
	require.NoError(f.t, err)
	return receipt
}

func TestAProgramsSumNeedsThreeHospitalsBesideAHelper(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := hospitalsAndARelay(t)
		f.proposeRare("helpers = [\"h5\"]\nneeds = 3\n")
		f.wait(2, "rare", proposal.Asked)
		f.end(3)

		// H3 begins the study, and is lost before it deals. The other three are a quorum, but have only two tables.
		stalled := f.stall(2, 0)
		f.answerAll("rare", 1, 2, 4)
		stalled()
		f.end(2)
		time.Sleep(20 * time.Second) // several times the deadline for a missing hospital
		if l := f.wait(0, "rare", proposal.Running); l.Paused == nil || l.Paused.Needed != 4 {
			t.Fatalf("two hospitals and a helper do not wait for a third: %s", l.Now)
		}

		f.start(2)
		f.wait(0, "rare", proposal.Over)
		receipt := f.receipt(0, "rare")
		for _, want := range []string{"with H2, H3 and H5", "protected numbers in 1 step", "only totals over 3 hospitals"} {
			if !strings.Contains(receipt, want) {
				t.Errorf("the receipt of the aborted study lacks %q:\n%s", want, receipt)
			}
		}
	})
}

func TestAProgramIsToldOfAMemberWithoutATable(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := hospitalsAndARelay(t)
		await.Until(t, "only h5 lacks a table", func() bool { return !f.services[0].Hospital(4).NoTable && f.services[0].Hospital(5).NoTable })
		text := strings.Join(strings.Fields(f.proposeRare("needs = 4\n").Text), " ")
		if !strings.Contains(text, "So fewer hospitals may drop out") || !strings.Contains(text, `"h5"]`) {
			t.Errorf("the proposer is not warned:\n%s", text)
		}
	})
}

func TestARoundThatIsLeftAfterItsDealIsRecorded(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		dealt := make(chan struct{})
		f.hook = func(ctx context.Context, _ uint64, phase protocol.Phase) error {
			if phase >= protocol.Open {
				close(dealt)
				<-ctx.Done()
			}
			return ctx.Err()
		}
		f.end(2)
		f.start(2)
		f.hook = nil

		name := f.approved("pilot", "")
		<-dealt
		f.end(2)
		events, err := record.Read(f.Homes[2])
		require.NoError(t, err)
		if !slices.ContainsFunc(events, func(e record.Event) bool { return e.Kind == record.Round && e.Values > 0 }) {
			t.Errorf("the record lacks the deal:\n%s", f.receipt(2, name))
		}

		// The round is resumed, and counts once.
		f.start(2)
		f.wait(2, name, proposal.Finished)
		if receipt := f.receipt(2, name); strings.Contains(receipt, "names no total") {
			t.Errorf("a resumed round counts twice:\n%s", receipt)
		}
	})
}

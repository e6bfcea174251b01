package service

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/study/proposal"
)

func TestAnOlderMemberCostsAProposalNoDefault(t *testing.T) {
	t.Parallel()

	const want = "carry = true\nstopping = \"all\"\nselection = \"fullest\"\nname"
	for _, version := range []string{node.Version, "0.7.0"} {
		synctest.Test(t, func(t *testing.T) {
			f := newFederation(t, 3)
			f.addTable(0, 150)
			time.Sleep(time.Second)
			f.end(2)
			f.announce(0, 2, version)

			_, written, err := f.ask([]byte(askedDictionary), "net", selectingNetwork)
			require.NoError(t, err)
			client := NewClient(f.Homes[0])
			files, err := client.Files(t.Context(), "net")
			require.NoError(t, err)
			if got := string(files[proposal.StudyFile]); !strings.Contains(got, want) {
				t.Errorf("with a member of %s the proposal is %q, want it to have %q", version, got, want)
			}

			again, err := client.Propose(t.Context(), Wanted{Files: map[string][]byte{proposal.StudyFile: written.Text()}, Ask: true, Accept: exactly})
			if err != nil || !again.Known {
				t.Errorf("asking again does not find the proposal: %v", err)
			}
		})
	}
}

func TestNoHospitalKeepsCarriedGradients(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		stalled := f.stall(3, 8)
		for i := range 4 {
			f.addTable(i, 150)
		}
		isCarried := func(i int) bool {
			files, _ := filepath.Glob(filepath.Join(f.Homes[i], "*", "*", "*"))
			for _, file := range files {
				if content, _ := os.ReadFile(file); bytes.Contains(content, []byte("/carried ")) {
					return true
				}
			}
			return false
		}

		_, _, err := f.ask([]byte(askedDictionary), "net", selectingNetwork)
		require.NoError(t, err)
		f.answerAll("net", 1, 2, 3)
		stalled()
		f.end(3)
		if !isCarried(3) {
			t.Fatal("nothing is carried while the training runs")
		}

		// The last hospital misses the end, and is left with the state of a round in the middle, as it is when a study is stopped.
		for i := range 3 {
			f.wait(i, "net", proposal.Finished)
		}
		f.realResults = true
		f.start(3)
		for i := range 4 {
			await.Until(t, "the carried gradients are gone", func() bool { return !isCarried(i) })
		}
	})
}

func TestAProposalWithColludersGetsAllItsDefaults(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := federationOfFive(t, 2)
		f.addTable(0, 150)
		time.Sleep(time.Second)

		_, _, err := f.ask([]byte(askedDictionary), "net", "colluders = 2\n"+selectingNetwork)
		require.NoError(t, err)
		files, err := NewClient(f.Homes[0]).Files(t.Context(), "net")
		require.NoError(t, err)

		text := string(files[proposal.StudyFile])
		for _, key := range []string{`quorum = "strict"`, `selection = "fullest"`, `stopping = "all"`} {
			if n := strings.Count(text, key); n != 1 {
				t.Errorf("the proposal has %s %d times, want once:\n%s", key, n, text)
			}
		}
	})
}

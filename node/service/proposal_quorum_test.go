package service

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/nodetest"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// federationOfFive starts five services whose roster tolerates that many dropouts. It must be called in virtual time.
func federationOfFive(t *testing.T, dropouts int) *federation {
	homes := nodetest.New(t, protocol.Thresholds{Parties: 5, Dropouts: dropouts})
	homes.Simulate()
	return startFederation(t, homes)
}

// The roster would go on without two hospitals, so the pause is the work of the study's quorum.
func TestFiveWithTheSafeQuorumGoOnWithoutOneAndPauseWithoutTwo(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := federationOfFive(t, 2)
		name := f.propose(0, "quorum = \"safe\"\n"+endless)
		f.answerAll(name, 1, 2, 3, 4)
		f.until(0, name, "trains", func(l Listed) bool { return l.Round > 1 })

		f.end(4)
		lost := f.wait(0, name, proposal.Running).Round
		f.until(0, name, "goes on without one", func(l Listed) bool { return l.Round > lost+2 && l.Paused == nil })

		f.end(3)
		paused := f.until(0, name, "is paused", func(l Listed) bool { return l.Paused != nil })
		time.Sleep(20 * time.Second) // several times the deadline for a missing hospital
		l := f.wait(0, name, proposal.Running)
		if l.Round != paused.Round || !strings.HasPrefix(l.Now, "Paused: 3 of 5 hospitals are online, and 4 are needed.") {
			t.Errorf("it was paused in round %d, and now: %s", paused.Round, l.Now)
		}

		f.start(3) // the other one would not do if this one has left just before its opening
		f.until(0, name, "resumes", func(l Listed) bool { return l.Round > paused.Round+1 && l.Paused == nil })
	})
}

// The roster and the safe quorum would both go on without two of six.
func TestSixWithTwoColludersGoOnWithoutOneAndPauseWithoutTwo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		homes := nodetest.New(t, protocol.Thresholds{Parties: 6, Dropouts: 2})
		homes.Simulate()
		f := startFederation(t, homes)
		f.slowDown(0, time.Second)
		name := f.propose(0, "colluders = 2\n"+endless)
		f.answerAll(name, 1, 2, 3, 4, 5)
		f.until(0, name, "trains", func(l Listed) bool { return l.Round > 0 })

		f.end(5)
		lost := f.wait(0, name, proposal.Running).Round
		f.until(0, name, "goes on without one", func(l Listed) bool { return l.Round > lost+1 && len(l.Included) == 5 })

		f.end(4)
		last := f.wait(0, name, proposal.Running).Round + 1
		time.Sleep(20 * time.Second) // several times the deadline for a missing hospital
		l := f.wait(0, name, proposal.Running)
		if l.Round > last || !strings.HasPrefix(l.Now, "Paused: 4 of 6 hospitals are online, and 5 are needed.") {
			t.Errorf("it is in round %d, want a pause by round %d: %s", l.Round, last, l.Now)
		}
	})
}

func TestAProposalGetsTheSafeQuorumEvenBesideAnOlderMember(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := federationOfFive(t, 1)
		propose := func(text string) (*Shown, error) {
			return NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: map[string][]byte{proposal.StudyFile: []byte(text + small)}, Accept: exactly})
		}

		first, err := propose("name = \"new\"\n")
		require.NoError(t, err)
		again, err := propose("name = \"new\"\n")
		require.NoError(t, err)
		if !strings.Contains(first.Text, "Four of the five members") || again.Hash != first.Hash {
			t.Errorf("the same file makes the studies %s and %s:\n%s", first.Hash, again.Hash, first.Text)
		}
		f.answerAll("new", 1, 2, 3, 4)
		for i := range 5 {
			f.wait(i, "new", proposal.Finished)
		}
		f.sameResults("new", 0, 1, 2, 3, 4)

		f.end(4)
		f.announce(0, 4, "0.5.0")

		mixed, err := propose("name = \"mixed\"\n")
		require.NoError(t, err)
		if !strings.Contains(mixed.Text, "Four of the five members") || !strings.Contains(mixed.Now, "H5 runs version 0.5.0") {
			t.Errorf("want the safe quorum, and H5 named:\n%s", mixed.Text)
		}
	})
}

func TestColludersGetTheStrictQuorumEvenBesideAnOlderMember(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := federationOfFive(t, 2)
		expect := func(keys, want string) {
			files := map[string][]byte{proposal.StudyFile: []byte(keys + "\ncolluders = 2\n" + small)}
			shown, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: files, Accept: exactly})
			got := fmt.Sprint(err)
			if err == nil {
				got = strings.Join(strings.Fields(shown.Text), " ")
			}
			if !strings.Contains(got, want) {
				t.Errorf("%s: %q is missing in %s", keys, want, got)
			}
		}

		expect("name = 'new'", "holds against two members, and goes on without one instead of two")
		f.answerAll("new", 1, 2, 3, 4)
		f.wait(0, "new", proposal.Finished)

		f.end(4)
		f.announce(0, 4, "0.7.0")
		expect("name = 'mixed'", "holds against two members, and goes on without one instead of two")
	})
}

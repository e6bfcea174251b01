package daemon

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/base/durable"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/roster"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

func TestTheNextRosterWaitsForAnUnfinishedStudy(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		remaining := f.members[:3]
		f.agree(f.members, "pilot", endless)
		f.each(f.members, (*member).computes, "pilot")
		f.members[3].stop()

		// The study fails everywhere, so it claims no hospital, and only the notices show that it is unfinished.
		for _, m := range remaining {
			defer durable.SimulateFull(m.folder("pilot"), func(string) bool { return true })()
		}
		code, err := remaining[0].remove(f.members[3])
		require.NoError(t, err)
		f.each(remaining, (*member).confirm, code)
		time.Sleep(40 * time.Second)
		for _, m := range remaining {
			if signed, err := roster.Consented(m.dir, f.network.Roster); signed != "" || err != nil {
				t.Errorf("%s has signed the next roster: %v", m.name, err)
			}
		}

		require.NoError(t, remaining[0].reject("pilot"))
		f.each(remaining, (*member).hasRoster, code)
	})
}

// Under another roster the others no longer exchange notices with this hospital, so it cannot learn that the study has ended.
func TestAHospitalThatMissedTheEndFollowsToTheNextRoster(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 5, func(t *testing.T, f *federation) {
		f.agree(f.members, "pilot", endless)
		f.each(f.members, (*member).computes, "pilot")
		late := f.members[3]
		late.stop()
		require.NoError(t, f.members[0].reject("pilot"))

		code, err := f.members[0].remove(f.members[4])
		require.NoError(t, err)
		f.each(f.members[:3], (*member).confirm, code)
		f.each(f.members[:3], (*member).hasRoster, code)
		f.members[4].stop()

		late.start()
		f.until(func() error { return late.confirm(code) })
		f.until(func() error { return late.hasRoster(code) })
	})
}

// The study needs a hospital that has signed the next roster, and the others wait with their signatures until the study has ended.
func TestAStudyThatBeginsDuringAChangeOfMembersDoesNotBlockIt(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		code, err := f.members[0].remove(f.members[3])
		require.NoError(t, err)
		require.NoError(t, f.members[0].confirm(code))

		f.agree(f.members, "pilot", question)
		f.until(func() error {
			return f.members[1].lists("pilot", func(l *service.Listed) bool { return l.State == proposal.Running })
		})
		f.each(f.members[1:3], (*member).confirm, code)
		f.each(f.members[:3], (*member).hasRoster, code)
	})
}

func TestLostNamesakesOfTwoRostersGetTheirFoldersBack(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		remaining := f.members[:3]
		f.run(f.members, "pilot", training)
		code, err := remaining[0].remove(f.members[3])
		require.NoError(t, err)
		f.each(remaining, (*member).confirm, code)
		f.each(remaining, (*member).hasRoster, code)
		f.members[3].stop()
		f.run(remaining, "pilot", training)

		m := remaining[1]
		before, err := m.client.List(t.Context())
		require.NoError(t, err)
		m.stop()
		for _, folder := range []string{"results", "studies"} {
			require.NoError(t, os.RemoveAll(filepath.Join(m.dir, folder)))
		}

		m.start()
		for _, want := range before {
			f.until(func() error {
				return m.lists(want.Hash, func(l *service.Listed) bool { return l.Results == want.Results })
			})
			if !strings.Contains(want.Summary, "patients, test ") {
				t.Errorf("the task is listed as %q, want its patients and a test figure", want.Summary)
			}
		}
	})
}

// reads returns an error unless what `status` says about a change of members begins with want, or is empty as want is.
func (m *member) reads(want string) error {
	if got := m.standing(); !strings.HasPrefix(got, want) || want == "" && got != "" {
		return fmt.Errorf("its status is %q", got)
	}
	return nil
}

func TestARemovalCanBeTakenBackUntilSomebodyConfirmsIt(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		proposer, absent, leaver := f.members[0], f.members[2], f.members[3]

		_, err := proposer.remove(leaver)
		require.NoError(t, err)
		f.each(f.members[1:], (*member).reads, "h1 proposes")
		state, err := home.Membership(proposer.dir)
		require.NoError(t, err)
		withdrawn, err := state.Own()
		require.NoError(t, err)

		absent.stop()
		require.NoError(t, home.CancelRemoval(proposer.dir, leaver.name))
		absent.start()
		f.each(f.members, (*member).reads, "")
		if _, err := home.Confirm(t.Context(), absent.dir, withdrawn); err == nil {
			t.Error("an operator who was slow to answer has confirmed the withdrawn removal")
		}
		f.run(f.members, "pilot", training)

		code, err := proposer.remove(leaver)
		require.NoError(t, err)
		f.each(f.members[1:2], (*member).confirm, code)
		f.each(f.members[:1], (*member).reads, "h2 has confirmed")
		if err := home.CancelRemoval(proposer.dir, leaver.name); err == nil {
			t.Error("a removal was taken back after h2 had confirmed it")
		}
		f.each(f.members[:3], (*member).confirm, code)
		f.each(f.members[:3], (*member).hasRoster, code)
	})
}

func TestARemovalThatIsTakenBackTooLateIsProposedAgain(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		proposer, early, leaver := f.members[0], f.members[1], f.members[3]
		code, err := proposer.remove(leaver)
		require.NoError(t, err)
		f.each(f.members[1:], (*member).reads, "h1 proposes")

		early.stop()
		require.NoError(t, early.confirm(code))
		require.NoError(t, home.CancelRemoval(proposer.dir, leaver.name))
		f.each(f.members[2:], (*member).reads, "")

		early.start()
		f.each(f.members[:1], (*member).reads, "h2 has confirmed")
		f.each(f.members[:3], (*member).confirm, code)
		f.each(f.members[:3], (*member).hasRoster, code)
	})
}

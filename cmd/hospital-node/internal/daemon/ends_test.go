package daemon

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/invitation"
	"consilium/node/record"
	"consilium/node/service"
)

// recordsEnd returns a step that succeeds if the record has exactly one end of a study, whose sentence contains a text.
func recordsEnd(text string) func(*member, string) error {
	return func(m *member, name string) error {
		events, err := record.Read(m.dir)
		var ends []string
		for _, e := range events {
			if e.Kind == record.Ended && e.Study == name {
				ends = append(ends, e.Sentence())
			}
		}
		if err == nil && (len(ends) != 1 || !strings.Contains(ends[0], text)) {
			return fmt.Errorf("the record has the ends %q, want one with %q", ends, text)
		}
		return err
	}
}

func TestEveryStudyHasOneEndInTheRecord(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		remaining := f.members[:3]
		f.run(f.members, "finished", training)

		f.until(func() error { return f.members[0].propose("rejected", question) })
		f.each(f.members[1:2], (*member).reject, "rejected")

		f.agree(f.members, "stopped", endless)
		f.each(f.members, (*member).computes, "stopped")
		require.NoError(t, f.members[0].reject("stopped"))
		f.each(f.members, recordsEnd("stopped by h1"), "stopped")

		f.until(func() error { return f.members[0].propose("interrupted", question) })
		f.each(remaining, (*member).knows, "interrupted")
		code, err := f.members[0].remove(f.members[3])
		require.NoError(t, err)
		f.each(remaining, (*member).confirm, code)
		f.each(remaining, (*member).hasRoster, code)

		f.each(remaining, recordsEnd("the members or their key changed"), "interrupted")
		f.each(remaining, recordsEnd("rejected by h2"), "rejected")
		f.each(remaining, recordsEnd("finished."), "finished")
		f.each(remaining, recordsEnd("stopped by h1"), "stopped")
	})
}

func TestAnAbsenteeRecordsTheEndOfAReplacedProposal(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		proposer, absent := f.members[0], f.members[2]
		require.NoError(t, proposer.propose("mistaken", training))
		f.each(f.members, (*member).knows, "mistaken")

		absent.stop()
		require.NoError(t, proposer.reject("mistaken"))
		f.each(f.members[:2], recordsEnd("stopped by h1"), "mistaken")
		require.NoError(t, proposer.propose("corrected", training))
		f.each(f.members[:2], (*member).knows, "corrected")

		absent.start()
		f.each(f.members[2:], recordsEnd("a later proposal replaced it"), "mistaken")
		f.each(f.members[:2], recordsEnd("stopped by h1"), "mistaken")
	})
}

func TestAProposalEndsOnceItsLastCopyIsKnownToBeLost(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		m, witness, other := f.members[0], f.members[1], f.members[2]
		other.stop()
		require.NoError(t, m.propose("copied", training))
		f.until(func() error { return witness.knows("copied") })
		witness.stop()
		require.NoError(t, m.propose("lost", question))
		m.stop()
		for range 2 {
			m.tear(`"proposal"`, 10)
		}

		m.start()
		other.start()
		time.Sleep(15 * time.Second)
		if m.recorded(record.Ended, "lost") > 0 {
			t.Error("the proposal was given up before h2 had sent its copies")
		}

		witness.start()
		f.each(f.members[:1], recordsEnd("its proposal is lost"), "lost")
		require.NoError(t, m.knows("copied"))
		if m.recorded(record.Ended, "copied") > 0 {
			t.Error("the proposal that h2 has sent back was given up")
		}
	})
}

// The search for a key of this size takes real time, in which virtual time stands still. So the test writes the ceremony's report itself.
func TestAKeyCeremonySaysThatItEndsOpenStudies(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		m := f.members[0]
		says := func(text string) func() error {
			return func() error {
				return m.lists("early", func(l *service.Listed) bool { return strings.Contains(l.Now, text) })
			}
		}
		f.until(func() error { return m.propose("early", question) })

		_, _, err := home.RequestKey(f.members[1].dir, f.network.Roster, invitation.Terms{Bits: 512, Insecure: true})
		require.NoError(t, err)
		f.until(says("If that begins before this study starts, the study ends."))

		progress, err := invitation.ReadKeyProgress(m.dir, f.network.Roster.Hash().String())
		require.NoError(t, err)
		progress.Running = true
		require.NoError(t, progress.Write(m.dir))
		f.until(says("making an encryption key, which ends this study"))
		if err := m.propose("late", training); err == nil || !strings.Contains(err.Error(), "the new key would end this study") {
			t.Errorf("a proposal during the ceremony: %v", err)
		}
	})
}

func TestAFormerMemberMayBeRevealedAndOnlyASummedOneNeedsIt(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		remaining := f.members[:3]
		code, err := remaining[0].remove(f.members[3])
		require.NoError(t, err)
		f.each(remaining, (*member).confirm, code)
		f.each(remaining, (*member).hasRoster, code)

		f.until(func() error { return remaining[0].propose("revealing", "reveals = ['h4']\n"+question) })
		f.run(remaining, "later", question)
		for members, want := range map[string]string{"h1 h2 h3": "", "h1 h3": "h2", "h1 h3 h5": "h2 h5"} {
			if got, err := home.Revealed(remaining[0].dir, strings.Fields(members)); strings.Join(got, " ") != want || err != nil {
				t.Errorf("a study of %s reveals %v, %v; want %q", members, got, err, want)
			}
		}
	})
}

func TestTheLastConfirmationIsComplete(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		code, err := f.members[0].remove(f.members[3])
		require.NoError(t, err)

		for i, m := range f.members[:3] {
			var c home.Confirmation
			f.until(func() error {
				state, err := home.Membership(m.dir)
				require.NoError(t, err)
				next, _, err := state.Find(code)
				if next == nil {
					return fmt.Errorf("the roster has not reached %s: %v", m.name, err)
				}
				c, err = home.Confirm(t.Context(), m.dir, next)
				return err
			})
			if c.IsComplete != (i == 2) {
				t.Errorf("confirmation %d of 3: %+v", i+1, c)
			}
		}
	})
}

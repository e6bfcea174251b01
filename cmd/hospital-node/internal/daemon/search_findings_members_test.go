package daemon

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/invitation"
)

// In these schedules an operator repeats no command after the restore, unless the test does.

// confirmAll has some hospitals type the latest code, and waits until they have its roster.
func (s *schedule) confirmAll(hospitals []*hospital) {
	s.t.Helper()
	code := s.codes[len(s.codes)-1]
	s.each(membersOf(hospitals), (*member).confirm, code)
	s.each(membersOf(hospitals), (*member).hasRoster, code)
}

// awaitOffer returns when the change has a code, and its roster has reached all members.
func (s *schedule) awaitOffer() {
	s.t.Helper()
	s.until(func() error {
		if err := s.offerRoster(s.change); err != nil || s.change.isOffered {
			return err
		}
		return errors.New("there is no offer yet")
	})
	s.each(membersOf(slices.DeleteFunc(s.present(), func(h *hospital) bool { return h == s.change.by })), (*member).reads, s.change.by.name)
}

func TestAnOfferThatAnotherMemberHasSignedReturnsAfterARestore(t *testing.T) {
	long.SkipIfShort(t)

	for _, c := range []struct {
		name              string
		admits, knowsWish bool
	}{
		{"a removal in the backup", false, true},
		{"a removal after the backup", false, false},
		{"an invitation in the backup", true, true},
		{"an invitation after the backup", true, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			newDesk(t).play(t, four, 1, func(s *schedule) {
				proposer, signer := s.remaining[0], s.remaining[1]
				s.backUp(proposer)
				if c.admits {
					s.beginInvitation(proposer)
				} else {
					s.beginRemoval(proposer, s.remaining[3])
				}
				s.awaitOffer()
				if c.knowsWish {
					s.backUp(proposer)
				}

				// The others drop the offer before the signer is back.
				signer.stop()
				require.NoError(s.t, signer.confirm(s.codes[0]))
				s.restore(proposer)
				s.each(s.members[2:4], (*member).reads, "")
				signer.start()

				s.confirmAll(s.present())
				s.settle()
			})
		})
	}
}

func TestASignedRemovalEndsWithACopiedRoster(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		proposer := s.remaining[0]
		s.beginRemoval(proposer, s.remaining[3])
		require.NoError(s.t, s.advanceChange([]*hospital{proposer}))
		s.backUp(proposer)
		s.settle()
		s.readmitMember(s.remaining[1])
		s.settle()

		s.switchOff(proposer)
		s.restore(proposer)
		if report, err := invitation.ReadWishesReport(proposer.dir); !slices.Equal(report.Signed.Removals, []string{"h4"}) {
			s.t.Errorf("the restore reports %+v (%v), want the signed removal of h4", report, err)
		}
		text, err := os.ReadFile(filepath.Join(s.remaining[1].dir, node.RosterFile))
		require.NoError(s.t, err)
		require.NoError(s.t, os.WriteFile(filepath.Join(proposer.dir, node.RosterFile), text, 0o600))
		s.settle()
	})
}

func TestASignerFollowsTheChangeThatHasReplacedItsOwn(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		proposer, signer, mistaken := s.remaining[0], s.remaining[1], s.remaining[2]
		code, err := proposer.remove(mistaken.member)
		require.NoError(s.t, err)
		s.each(s.members[1:], (*member).reads, "h1 proposes")
		signer.stop()
		require.NoError(s.t, signer.confirm(code))
		require.NoError(s.t, home.CancelRemoval(proposer.dir, mistaken.name))

		s.beginInvitation(proposer)
		s.until(func() error {
			if err := s.advanceChange(slices.Delete(slices.Clone(s.remaining), 1, 2)); err != nil || s.hasLatestRoster(proposer) {
				return err
			}
			return errors.New("the change is not complete")
		})
		signer.start()
		s.each(s.members[1:2], (*member).reads, "h")
		signer.restart()
		s.settle()
	})
}

package joining

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/core/books"
	"consilium/internal/test/await"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/invitation"
	"consilium/node/proposal"
	"consilium/node/roster"
)

// storeStudy makes a member's notices say that it has reached a stage in a study. The study does not claim the hospital, as is the case
// while a node reads its table.
func storeStudy(t *testing.T, m *Members, stage proposal.Stage) {
	h := m.hospital
	book, err := books.Read(h.Home, h.Roster)
	require.NoError(t, err)

	files := map[string][]byte{proposal.StudyFile: []byte("name = \"pilot\"\ntask = \"synthetic\"\n")}
	p := &proposal.Proposal{Place: 1, Number: 1, Time: time.Unix(1e9, 0).UTC(), Files: files}
	proposed := book.Sign(proposal.Notice{By: h.Self, Proposal: p}, h.Sign)
	_, errs := book.Add(proposed)
	require.NoError(t, errors.Join(errs...))

	said := book.Sign(proposal.Notice{By: h.Self, Statement: &proposal.Statement{Study: book.Proposed(proposed).ID, Stage: stage}}, h.Sign)
	require.NoError(t, durable.WriteFile(books.File(h.Home, h.Roster), fmt.Appendf(nil, "%s\n%s\n", proposed.Encode(), said.Encode()), 0o600))
}

// confirmRemoval lets all members confirm a roster without the last of them.
func confirmRemoval(t *testing.T, all []*Members) {
	last := all[len(all)-1].hospital
	require.NoError(t, all[0].update(func(s *invitation.State) error { _, err := s.Remove(last.Name(last.Self)); return err }))
	time.Sleep(2 * idleInterval)

	for _, m := range all[:len(all)-1] {
		require.NoError(t, m.update(func(s *invitation.State) error {
			r, err := roster.Parse([]byte(s.Offers[last.Name(1)]))
			require.NoError(t, err)
			return s.Confirm(r)
		}))
	}
	time.Sleep(2*idleInterval + 2*finishGrace)
}

func hasNextRoster(t *testing.T, m *Members) bool {
	r, err := roster.Read(filepath.Join(m.home, node.RosterFile))
	require.NoError(t, err)
	return r.Epoch > m.hospital.Roster.Epoch
}

func TestTheNextRosterWaitsForAnUnfinishedStudy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := runIdleMembers(t, 4)
		storeStudy(t, all[1], proposal.Began)
		confirmRemoval(t, all)
		require.NoError(t, all[1].hospital.MayStudy())
		if all[1].keys.isFree() {
			t.Error("a key ceremony may claim the hospital")
		}

		storeStudy(t, all[1], proposal.No)
		await.Until(t, "the roster changes after the study", func() bool { return hasNextRoster(t, all[1]) })
	})
}

// Under another roster the others no longer exchange notices with this hospital, so it cannot learn that the study has ended.
func TestAHospitalThatMissedTheEndFollowsToTheNextRoster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := runIdleMembers(t, 5)
		storeStudy(t, all[1], proposal.Began)
		require.NoError(t, all[1].hospital.Study(func(*node.Status) {}))

		confirmRemoval(t, all)
		await.Until(t, "it follows the others", func() bool { return hasNextRoster(t, all[1]) })
	})
}

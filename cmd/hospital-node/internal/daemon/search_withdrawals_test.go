package daemon

import (
	"fmt"
	"slices"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/test/require"
	"consilium/node/study/catalogue"
	"consilium/node/study/noticelog"
)

// repeatUnheardRefusals lets the operators of restored hospitals repeat the withdrawals of which no home knows any more. Half of them
// overlook a study that the restore has listed, and only that excuses a hospital which then takes part.
func (s *schedule) repeatUnheardRefusals() {
	var accounts map[string]*account
	for by, isForgotten := range s.witness.refusers() {
		if !isForgotten {
			continue
		}
		if accounts == nil {
			accounts = readAccounts(s.present())
		}
		if a := accounts[by.study]; a != nil && a.hasRefused(by.hospital) {
			continue
		}

		h, f := s.named(by.hospital), s.ledger.find(by.study)
		isOverlooked := slices.Contains(h.listed, f.id) && (len(h.gaps)+hostOf(h.name))%2 == 0
		hasNoApproval := f.parts[h.name].yes.typed == 0 // so the node asks again
		if hasNoApproval || !slices.Contains(s.present(), h) || s.excuses.grant(unheardRefusal, isOverlooked) {
			s.witness.pardon(by)
			continue
		}

		wasRunning := h.cancel != nil
		h.stop()
		s.withdrawOffline(h, f)
		if wasRunning {
			h.start()
		}
	}
}

// withdrawOffline is `study stop` in a restored home whose node is off.
func (s *schedule) withdrawOffline(h *hospital, f *facts) {
	s.relieve(h, fullDisk)
	_, err := catalogue.Withdraw(h.dir, f.id[:12], "", "")
	s.log(h, fmt.Sprint("repeats its withdrawal from ", f), err)
	s.ledger.update(func() { f.parts[h.name].no.typed++ })
	s.witness.noteRefusal(h.name, f.id)
}

// readApprovals returns the studies that `restore` lists, and fails the test unless these are the open ones that the home has approved.
func (s *schedule) readApprovals(h *hospital) (listed []string) {
	entries, err := catalogue.OpenApprovals(h.dir)
	require.NoError(s.t, err)
	for _, e := range entries {
		listed = append(listed, e.Hash)
	}

	r, err := home.Roster(h.dir)
	require.NoError(s.t, err)
	book, err := noticelog.Read(h.dir, r)
	require.NoError(s.t, err)
	for _, study := range book.Studies() {
		resumes := !study.State().Closed() && slices.Contains(r.Names(study.Approved().Parties()), h.name)
		if slices.Contains(listed, study.ID.String()) != resumes {
			s.t.Errorf("the restore of %s lists %.8s, want %.8s among them: %t", h.name, listed, study.ID, resumes)
		}
	}
	return listed
}

package daemon

import (
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/test/require"
	"consilium/node/roster"
	"consilium/node/rounds"
	"consilium/node/service"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// ledger keeps what has really happened in each study: what the operators typed, and what the witness saw of the rounds. No fault
// erases it. search_audit_test.go compares the homes' statements with it.
type ledger struct {
	mu      sync.Mutex // also guards the facts
	studies []*facts
}

// facts is the truth about one study.
type facts struct {
	*proposal.Study        // as it was proposed; its statements are not kept up to date
	id              string // in hexadecimal, as commands take it; names can recur
	roster          *roster.Roster
	proposer        string
	text            string // of its file, as the operator wrote it

	parts      map[string]*part      // by member
	sets       map[uint64][][]string // by round, the hospitals with patients of each set that was certified
	revealed   map[uint64][]string   // by round, those of the set whose sum some hospital has obtained
	isComplete bool                  // at some hospital

	mayLackUpdates bool // a test lets its programs fail for good
}

// part is the truth about one hospital in a study.
type part struct {
	yes, no command
	read    string               // the texts that its operator was shown before an approval
	dealt   map[uint64]time.Time // by round, when its update first left

	snapshot string    // with which it began, if known; see notePayments
	payments []float64 // for its sums or steps, in their order
}

// command is an operator's answer. One that has failed, as on a full disk, may still have taken effect.
type command struct {
	typed     int       // how often
	succeeded time.Time // or zero
}

func (f *facts) String() string { return fmt.Sprintf("%s (%.8s)", f.Name, f.id) }

// update runs a change of some facts under the lock.
func (l *ledger) update(change func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
}

// find returns the study with an ID, or with that hash of its files, or nil.
func (l *ledger) find(hash string) *facts {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, f := range slices.Backward(l.studies) {
		if f.id == hash || f.Hash.String() == hash {
			return f
		}
	}
	return nil
}

// submit proposes a study, and enters it into the federation's ledger, if there is one.
func (m *member) submit(w service.Wanted) (*service.Shown, error) {
	w.Accept = append(w.Accept, service.Exact)
	shown, refusal := m.client.Propose(m.t.Context(), w)
	if codes := askedConsents(refusal); codes != nil {
		w.Accept = append(w.Accept, codes...)
		shown, refusal = m.client.Propose(m.t.Context(), w)
	}
	if m.ledger == nil {
		return shown, refusal
	}

	// A full disk may have refused only the approval, so the notices decide whether there is a study.
	r, err := home.Roster(m.dir)
	require.NoError(m.t, err)
	book, err := noticelog.Read(m.dir, r)
	require.NoError(m.t, err)
	for _, study := range book.Studies() {
		if m.ledger.find(study.ID.String()) == nil {
			m.ledger.noteProposal(m.name, study, r, string(w.Files[proposal.StudyFile]))
		}
	}
	return shown, refusal
}

// askedConsents returns the consents to earlier studies whose flags a refusal prints.
func askedConsents(refusal any) (codes []string) {
	for _, match := range regexp.MustCompile(`--differs-from ([\w-]+)`).FindAllStringSubmatch(fmt.Sprint(refusal), -1) {
		codes = append(codes, service.DiffersFrom(match[1]))
	}
	return codes
}

func (l *ledger) noteProposal(by string, study *proposal.Study, r *roster.Roster, text string) {
	f := &facts{
		Study:    study,
		id:       study.ID.String(),
		roster:   r,
		proposer: by,
		text:     text,
		parts:    map[string]*part{},
		sets:     map[uint64][][]string{},
		revealed: map[uint64][]string{},
	}
	for _, m := range r.Members {
		f.parts[m.Name] = &part{dealt: map[uint64]time.Time{}}
	}
	f.parts[by].yes.typed++
	l.update(func() { l.studies = append(l.studies, f) })
}

func (l *ledger) noteAnswer(by, id string, approves bool, err error) {
	p := l.find(id).parts[by]
	c := &p.no
	if approves {
		c = &p.yes
	}

	c.typed++
	if err == nil && c.succeeded.IsZero() {
		c.succeeded = time.Now()
	}
}

// withPatients returns the names of some members, without the study's helpers.
func (f *facts) withPatients(parties []protocol.Party) []string {
	return slices.DeleteFunc(f.roster.Names(parties), f.Spec.Helps)
}

// noteProgress enters what a hospital's driver reports.
func (f *facts) noteProgress(hospital string, p rounds.Progress) {
	if dealt := f.parts[hospital].dealt; p.Dealt > 0 && dealt[p.Round].IsZero() {
		dealt[p.Round] = time.Now()
	}

	f.noteSet(p.Round, f.withPatients(p.Certified.Parties()))
	if done := p.Finished; done != nil && done.Unopened == "" {
		f.revealed[done.Round] = f.withPatients(done.Included)
		f.noteSet(done.Round, f.revealed[done.Round])
	}
	f.isComplete = f.isComplete || p.Complete
}

func (f *facts) noteSet(round uint64, set []string) {
	if len(set) > 0 && !f.wasCertified(round, set) {
		f.sets[round] = append(f.sets[round], set)
	}
}

func (f *facts) wasCertified(round uint64, set []string) bool {
	return slices.ContainsFunc(f.sets[round], func(certified []string) bool { return slices.Equal(certified, set) })
}

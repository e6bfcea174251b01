package catalogue

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"consilium/internal/base/durable"
	"consilium/node/store"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
)

// This file lets the operator of a restored home leave studies before its node starts. A backup revives every approval that was
// withdrawn later, unless some member has heard of the withdrawal.
//
// Nothing is signed here, because a no says whether the hospital had begun the study, and only the other members still know that. The node
// copies each withdrawal to the audit record, and signs it once they have answered.

// withdrawalsFile, in a home, lists the withdrawals that were typed while its node was off.
const withdrawalsFile = "withdrawals.json"

// Withdrawal is a person's no to a study.
type Withdrawal struct {
	Hash   string `json:"hash"` // of the study's proposal, or the beginning of it
	Person string `json:"person"`
	Reason string `json:"reason"`
}

// Concerns reports whether the withdrawal is from that study.
func (w Withdrawal) Concerns(study *proposal.Study) bool {
	return strings.HasPrefix(study.ID.String(), w.Hash)
}

var hashPrefix = regexp.MustCompile(`^[0-9a-f]{12,64}$`)

func (w Withdrawal) check() error {
	if !hashPrefix.MatchString(w.Hash) {
		return fmt.Errorf("%q is not the hash of a study", w.Hash)
	}
	return (&proposal.Statement{Stage: proposal.No, Person: w.Person, Reason: w.Reason}).Check()
}

// ReadWithdrawals returns the withdrawals of a home. A damaged file is an error, since a node that disregarded it could compute against a no.
func ReadWithdrawals(home string) (all []Withdrawal, err error) {
	file := filepath.Join(home, withdrawalsFile)
	text, err := durable.ReadFile(file)
	if text == nil {
		return nil, err
	}

	err = json.Unmarshal(text, &all)
	for _, w := range all {
		err = errors.Join(err, w.check())
	}
	if err != nil {
		return nil, fmt.Errorf("%s is damaged (%w): remove it, and repeat each `hospital-node study stop` since the restore", file, err)
	}
	return all, nil
}

// OpenApprovals returns the open studies that a home has approved, which its node would start or resume.
func OpenApprovals(home string) ([]*Entry, error) {
	studies, err := Read(home)
	if errors.Is(err, fs.ErrNotExist) { // the backup is older than the first roster
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	return slices.DeleteFunc(studies.Entries, func(e *Entry) bool {
		return e.Earlier || !e.Study.Approved().Has(e.Self) || noticelog.IsOver(e.Study, e.Self)
	}), nil
}

// Withdraw stores a withdrawal from the study that a word means, and returns that study. One that is newer than the backup must be named by its
// hash, so that a mistyped name cannot pass for a withdrawal, and its entry has nothing else. Add fails while the node runs.
func Withdraw(home, word, person, reason string) (_ *Entry, err error) {
	lock, err := store.LockHome(home)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, lock.Unlock()) }()

	study, err := findOpen(home, word)
	if err != nil {
		return nil, err
	}

	w := Withdrawal{Hash: study.Hash, Person: person, Reason: reason}
	all, err := ReadWithdrawals(home)
	if err := errors.Join(err, w.check()); err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(earlier Withdrawal) bool { return earlier.Hash == w.Hash })
	return study, durable.WriteJSON(filepath.Join(home, withdrawalsFile), append(all, w))
}

func findOpen(home, word string) (*Entry, error) {
	studies, err := Read(home)
	if err != nil {
		return nil, err
	}

	const newer = "Name a study that is newer than the backup by its hash, which `hospital-node study list --json` prints at any member"
	m, err := studies.Find(word, Current)
	switch {
	case err != nil && hashPrefix.MatchString(word):
		return &Entry{Hash: word}, nil
	case err != nil:
		return nil, fmt.Errorf("%w. %s", err, newer)
	case m.State.Closed():
		return nil, fmt.Errorf("%s is %s. %s", m.Entry, m.State, newer)
	}
	return m.Entry, nil
}

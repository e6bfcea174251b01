package budget

import (
	"cmp"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/disclosure"
	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/tables"
)

// Before a study begins, its hospital leaves a mark with the other members, inside its binding. A restored home gets the mark back, and
// compares it with its snapshots whenever it reads the ledger. So it makes no difference whether the imports are repeated before or after.

// Mark has a keyed hash of a study's snapshot, and one of the table with which the latest cohort was declared at the time. Both depend on
// the study, so other hospitals cannot compare two marks.
type Mark [2 * halfMark]byte

const halfMark = 8

func markHalf(key disclosure.Secrets, role, study, snapshot string) []byte {
	digest := key.Draw("mark of the "+role+" of "+study+" "+snapshot, 0)
	return digest[:halfMark]
}

// Mark returns the mark of these patients in the study with a hash.
func (p Patients) Mark(home, study string) (Mark, error) {
	key, err := policy.Secrets(home)
	return Mark(slices.Concat(markHalf(key, "snapshot", study, p.Snapshot), markHalf(key, "cohort", study, p.declared))), err
}

// Trace records the mark that the members have kept of a recalled study.
func Trace(home, study, hash string, m Mark) error {
	return write(home, record.Event{Kind: record.Cost, Charge: record.Traced, Study: study, Hash: hash, Mark: hex.EncodeToString(m[:])})
}

// origin is what a mark shows about a recalled study.
type origin struct {
	study, hash string
	snapshot    string // "" if the home has none that matches
	cohort      int    // the latest when it began; 0 if that declaration has not been repeated
}

// origins matches the marks of those recalled studies whose own lines name no table.
func (l *ledger) origins() (all []origin, err error) {
	for _, e := range l.lines {
		mark, _ := hex.DecodeString(e.Mark)
		if len(mark) != len(Mark{}) || l.cohortsOfTable(e.Hash) != nil {
			continue
		}
		key, errKey := policy.Secrets(l.home)
		snapshots, errSnapshots := knownSnapshots(l.home)
		if err := errors.Join(errKey, errSnapshots); err != nil {
			return nil, err
		}
		find := func(among []string, role string, half []byte) int {
			return slices.IndexFunc(among, func(snapshot string) bool { return slices.Equal(half, markHalf(key, role, e.Hash, snapshot)) })
		}

		o := origin{study: e.Study, hash: e.Hash, cohort: 1 + find(l.declared, "cohort", mark[halfMark:])}
		if at := find(snapshots, "snapshot", mark[:halfMark]); at >= 0 {
			o.snapshot = snapshots[at]
		}
		all = append(all, o)
	}
	return all, nil
}

// knownSnapshots returns the hashes of the snapshots that a home has, or whose patients it remembers.
func knownSnapshots(home string) (hashes []string, err error) {
	stored, _, err := tables.Snapshots(home)
	for _, t := range stored {
		if t.File != "" {
			hashes = append(hashes, t.Hash)
		}
	}

	files, errFiles := os.ReadDir(filepath.Join(home, membersFolder))
	for _, f := range files {
		if !strings.Contains(f.Name(), ".") {
			hashes = append(hashes, f.Name())
		}
	}
	if errors.Is(errFiles, fs.ErrNotExist) {
		return hashes, err
	}
	return hashes, cmp.Or(err, errFiles)
}

// guessCohort returns the cohort of a recalled study whose declaration has not been repeated with the same table: the last one that was
// declared with largely its patients, or else the first. next has those of a declaration that is about to be made, if any. The guess is
// safe, since the study is charged to the cohorts of all its patients. It is 0 if they have no identifiers.
func (l *ledger) guessCohort(snapshot string, next members) (cohort int, err error) {
	own, _, err := identifierList.read(l.home, snapshot)
	if err != nil || len(own.hashes) == 0 {
		return 0, err
	}
	if own.largelyShares(next) {
		return l.cohorts + 1, nil
	}

	for cohort = l.cohorts; cohort > 1; cohort-- {
		if declared, _, err := identifierList.read(l.home, l.declared[cohort-1]); err != nil || own.largelyShares(declared) {
			return cohort, err
		}
	}
	return 1, nil
}

// largelyShares reports whether most patients of the smaller of two tables are in the other.
func (m members) largelyShares(other members) bool {
	shared := 0
	for _, hash := range m.hashes {
		if _, found := slices.BinarySearch(other.hashes, hash); found {
			shared++
		}
	}
	return 2*shared > min(len(m.hashes), len(other.hashes))
}

// Unmatched has the names of the recalled studies whose marks match no snapshot.
type Unmatched []string

func (l *ledger) unmatched() (studies Unmatched, err error) {
	origins, err := l.origins()
	for _, o := range origins {
		if o.snapshot == "" {
			studies = append(studies, o.study)
		}
	}
	return studies, err
}

// String returns a sentence after a space, or "" if there are none.
func (u Unmatched) String() string {
	if len(u) == 0 {
		return ""
	}
	return " Since the restore, all cohorts pay for " + words.And(u) + ". That ends when the same " +
		words.Plural(len(u), "table is", "tables are") + " imported again."
}

package budget

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"consilium/internal/base/durable"
	"consilium/node/record"
)

// A restored home has forgotten what it has paid since its backup. It recalls each such study at once, in full and for every cohort,
// present or future. Two facts can later narrow that, in either order: which patients were in the study (recall_mark.go), and how many
// sums it has had.

// recalling keeps a study from being recalled twice, by the notices and by its own run.
var recalling sync.Mutex

// Recall charges a restored home for the part of a study's full cost that its record lacks, even beyond the budget. Sampled steps are
// paid in one line with their study's ρ, so the record has both or neither. If the study continues, it pays nothing more.
func (b Bill) Recall(home, dir string) error {
	recalling.Lock()
	defer recalling.Unlock()

	l, err := readLedger(home)
	if err != nil {
		return err
	}
	own := l.linesOf(b.Hash)
	if rest := b.Charge.Rho - sumRho(own, everyLine); rest > b.Charge.Rho*rounding && !slices.ContainsFunc(own, isRecall) {
		if err := b.append(l, record.Event{Charge: record.RecalledCharge, Rho: rest, Sampled: b.sampled()}); err != nil {
			return err
		}
	}

	file := filepath.Join(dir, PaidFile)
	if _, err := os.Stat(file); err == nil {
		return nil
	}
	return cmp.Or(os.MkdirAll(dir, 0o700), durable.WriteFile(file, []byte(b.Hash), 0o600))
}

func isRecall(e record.Event) bool {
	return e.Charge == record.RecalledCharge || e.Charge == recalledForGood
}
func isRefund(e record.Event) bool { return e.Charge == record.Refund }

// isPaidAhead reports whether the lines of a study have recalled all that a run of it can cost.
func isPaidAhead(lines []record.Event, run string) bool {
	covers := func(e record.Event) bool { return isRecall(e) && (e.Run == "" || e.Run == run) }
	return slices.ContainsFunc(lines, covers) && !slices.ContainsFunc(lines, isRefund)
}

// Doubt says what a home could still find out about a study that it has recalled.
type Doubt struct {
	Patients bool // see [Trace]
	Cost     bool // see [Settle]
}

// Doubts returns those of a home, by the hash of the study.
func Doubts(home string) (map[string]Doubt, error) {
	l, err := readLedger(home)
	if err != nil {
		return nil, err
	}

	doubts := map[string]Doubt{}
	for _, e := range l.lines {
		if e.Charge == record.RecalledCharge && e.Rho > 0 {
			own := l.linesOf(e.Hash)
			doubts[e.Hash] = Doubt{
				Patients: !slices.ContainsFunc(own, func(e record.Event) bool { return e.Table != "" || e.Mark != "" }),
				Cost:     e.Sampled == nil && !slices.ContainsFunc(own, isRefund),
			}
		}
	}
	return doubts, nil
}

// Settle refunds what was recalled for a study that has ended, beyond the ρ of its sums. What the study has paid itself stays.
func Settle(home, hash string, rho float64) error {
	l, err := readLedger(home)
	if err != nil {
		return err
	}

	own := l.linesOf(hash)
	recalled := sumRho(own, func(e record.Event) bool { return e.Charge == record.RecalledCharge })
	refund := min(recalled, sumRho(own, everyLine)-rho)
	if !(refund > rounding) || slices.ContainsFunc(own, isRefund) {
		return nil
	}
	return Bill{Study: own[0].Study, Hash: hash}.append(l, record.Event{Charge: record.Refund, Rho: -refund})
}

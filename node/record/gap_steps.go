package record

import (
	"fmt"
	"maps"
	"slices"

	"consilium/internal/base/words"
)

// Steps holds how many protected numbers left a hospital in each recorded round. A round that was resumed after a restart has several
// lines, of which the last counts.
type Steps map[uint64]int

func (s Steps) add(e Event) {
	if e.Round != nil {
		s[*e.Round] = e.Values
	}
}

// Values returns how many protected numbers left in all steps.
func (s Steps) Values() (total int) {
	for _, values := range s {
		total += values
	}
	return total
}

// maxGapsListed limits the runs of steps that one sentence lists.
const maxGapsListed = 4

// Skipped names the steps before the last recorded one that the record lacks, as in "steps 3 to 9 and 12". It returns "" if there are
// none. The record does not show whether the others went on after its last step.
func (s Steps) Skipped() string {
	var runs []string
	var due, skipped uint64
	for _, round := range slices.Sorted(maps.Keys(s)) {
		switch {
		case round == due+1:
			runs = append(runs, fmt.Sprint(round))
		case round > due:
			runs = append(runs, fmt.Sprintf("%d to %d", due+1, round))
		}
		skipped += round - due
		due = round + 1
	}

	switch {
	case runs == nil:
		return ""
	case len(runs) > maxGapsListed:
		return fmt.Sprintf("%d of the first %d steps", skipped, due)
	}
	return words.Plural(int(skipped), "step") + " " + words.And(runs)
}

package rounds

import (
	"slices"
	"strings"

	"consilium/node/store"
)

// sumIndex holds earlier sums, and finds those at a model without looking at the others. A sum's At names its models, separated by
// spaces. The zero value is empty.
type sumIndex struct {
	sums    []*store.Sum
	byModel map[string][]int // positions in sums
}

func (x *sumIndex) add(sum store.Sum) {
	// The sums of a long training nearly all have one set, and share one copy of it.
	if n := len(x.sums); n > 0 && sameSet(x.sums[n-1], &sum) {
		sum.Members = x.sums[n-1].Members
		sum.Missing = x.sums[n-1].Missing
	}

	if x.byModel == nil {
		x.byModel = map[string][]int{}
	}
	for model := range strings.FieldsSeq(sum.At) {
		x.byModel[model] = append(x.byModel[model], len(x.sums))
	}
	x.sums = append(x.sums, &sum)
}

// at returns the sums at any of the models, the earliest first.
func (x *sumIndex) at(models string) []*store.Sum {
	var positions []int
	for model := range strings.FieldsSeq(models) {
		positions = append(positions, x.byModel[model]...)
	}
	slices.Sort(positions)

	var found []*store.Sum
	for _, i := range slices.Compact(positions) {
		found = append(found, x.sums[i])
	}
	return found
}

func sameSet(a, b *store.Sum) bool {
	return slices.Equal(a.Members, b.Members) && slices.Equal(a.Missing, b.Missing)
}

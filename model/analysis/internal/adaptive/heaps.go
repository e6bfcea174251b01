package adaptive

import (
	"math"
	"slices"

	"consilium/model/table"
)

// Many patients may share a number that exports use for "not measured", such as 0 or 999. Whether it is real or a code, an indicator for
// that heap fits, beside a slope for the other values. So nobody needs to be asked.

const (
	// A positive heap within ordinarySpreads of the centre, with less than ordinaryShare of the patients, is a value like any other.
	ordinarySpreads = 2
	ordinaryShare   = 0.1
	// usualSpreads is how far a number's usual values lie from its centre. A code far beyond them that is no heap counts as a gap.
	usualSpreads = 3
)

// usualCodeIndex is the inverse of [table.UsualCodes].
var usualCodeIndex = func() map[float64]int {
	indices := map[float64]int{}
	for i, code := range table.UsualCodes {
		indices[code] = i
	}
	return indices
}()

// heapOf returns the number that a level indicates, and reports whether it is a heap.
func (f Fit) heapOf(l level) (float64, bool) {
	if f.levelsOf(l.column) > 0 || l.code == 0 {
		return 0, false
	}
	return table.UsualCodes[l.code-1], true
}

// findSpecialValues derives each number's heaps from the levels, and its codes from its final scale. It also notes in each level what every
// row would otherwise derive again.
func (f *Fit) findSpecialValues() {
	f.levels = slices.Clone(f.levels)
	for i := range f.levels {
		l := &f.levels[i]
		l.isGap, l.value, l.unit = l.code == f.levelsOf(l.column), float64(l.code), 1
		if heap, isHeap := f.heapOf(*l); isHeap {
			l.value = heap
		}
		if !f.IsPlain() {
			l.unit = min(maxUnit, 1/math.Sqrt(l.variance()))
		}
	}

	f.numbers = slices.Clone(f.numbers)
	for i := range f.inputNumbers() {
		n := &f.numbers[i]
		n.heaps, n.codes = nil, nil
		for _, l := range f.levels {
			if heap, isHeap := f.heapOf(l); isHeap && l.column == n.column {
				n.heaps = append(n.heaps, heap)
			}
		}

		if reach := float64(usualSpreads * n.spread); f.hasOpenLevels() && f.IsScaled() && !f.Inputs[n.column].Date {
			far := table.UsualCodesBeyond(n.centre-reach, n.centre+reach)
			n.codes = slices.DeleteFunc(far, func(code float64) bool { return slices.Contains(n.heaps, code) })
		}
	}
}

// dropOrdinaryHeaps removes the indicators of heaps such as an age of 77, once the scales are known.
func (f *Fit) dropOrdinaryHeaps() {
	f.levels = slices.DeleteFunc(slices.Clone(f.levels), func(l level) bool {
		heap, isHeap := f.heapOf(l)
		return isHeap && heap > 0 && l.share < ordinaryShare && slices.ContainsFunc(f.numbers, func(n number) bool {
			return n.column == l.column && math.Abs(heap-n.centre) < ordinarySpreads*n.spread
		})
	})
}

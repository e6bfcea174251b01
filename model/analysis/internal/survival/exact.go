package survival

import (
	"math/bits"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/table"
)

// An exact life table has a row for every time that the variable can have. Where these are too many, the times that occur are found
// first, as in a radix search: each round divides the blocks of the grid that have patients, until a block is a single time.

const minSubBlock = 16 // parts into which a round divides a block

// isSparse reports whether an exact table would be too large with a row for every time, so that it needs this search.
func (l LifeTable) isSparse() bool {
	return l.Exact && l.Exit.Range[1]/l.step()*float64(l.Groups()) >= maxCells
}

// blockStep divides the blocks that have patients. It is the zero Step once they are single times.
func (l LifeTable) blockStep(state engine.State) engine.Step {
	blocks := state[keyBlocks]
	size := int(state.Scalar(keyBlockSize))
	if size == 0 {
		// The search begins with one block, of a power of two, that covers the whole grid.
		blocks = []float64{0}
		size = 1 << bits.Len(uint(l.cells()))
	}
	if size == 1 || len(blocks) == 0 {
		return engine.Step{}
	}

	// A power of two, so that it divides size, and as large as keeps the sum within maxCells.
	parts := min(size, max(minSubBlock, 1<<bits.Len(uint(maxCells/len(blocks)))/2))
	return engine.Step{
		Len: parts * len(blocks),
		Local: func(rows *table.Table) []float64 {
			counts := make([]float64, parts*len(blocks))
			count := func(cell int) {
				at, _ := slices.BinarySearch(blocks, float64(cell/size))
				counts[at*parts+cell%size/(size/parts)]++
			}

			for i, cell := range l.exitCells(rows) {
				count(cell)
				if from := l.begins(rows, i); from > 0 {
					count(l.entryCell(from))
				}
			}
			return counts
		},
		Apply: func(state engine.State, sum []float64) (engine.State, error) {
			var occupied []float64
			for i, n := range sum {
				if n > 0 {
					occupied = append(occupied, float64(int(blocks[i/parts])*parts+i%parts))
				}
			}
			return state.With(keyBlocks, occupied...).With(keyBlockSize, float64(size/parts)), engine.CheckCounts(sum)
		},
	}
}

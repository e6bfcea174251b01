package adaptive

import (
	"encoding/binary"
	"math"
	"reflect"
	"sync"
	"sync/atomic"

	"consilium/model/cholesky"
)

// maxCachedBytes bounds a cache. It holds about 70,000 rows of 200 features, and further rows are whitened anew in each sum.
const maxCachedBytes = 128 << 20

// RowCache keeps whitened rows, which are the same in all gradients and in the check, and cost more than the rest of those sums. It
// stores each under all that it depends on, so neither another table nor a state that a peer has edited gets a stale one. The zero value is
// empty, and safe for concurrent use.
type RowCache struct{ latest atomic.Pointer[whitenedRows] }

type whitenedRows struct {
	basis []any // the parts of a fit on which a whitened row depends

	mu    sync.Mutex
	rows  map[string][]float64 // by the bits of the row's values
	bytes int
}

// whitener returns a function that whitens the design of a row, given [Fit.whitening]. Its results must not be modified.
func (f Fit) whitener(whitening func() *cholesky.Factors) func(row []float64) []float64 {
	whiten := func(row []float64) []float64 { return whitening().Forward(f.design(row)) }
	if f.Cache == nil {
		return whiten
	}

	cached := sync.OnceValue(func() *whitenedRows {
		basis := []any{f.numbers, f.cutoff, f.levels, f.widths, f.shapes, f.moments, f.ridge}
		w := f.Cache.latest.Load()
		if w == nil || !reflect.DeepEqual(w.basis, basis) {
			w = &whitenedRows{basis: basis, rows: map[string][]float64{}}
			f.Cache.latest.Store(w)
		}
		return w
	})
	return func(row []float64) []float64 { return cached().get(row, whiten) }
}

func (w *whitenedRows) get(row []float64, whiten func(row []float64) []float64) []float64 {
	key := make([]byte, 0, 512)
	for _, x := range row {
		key = binary.LittleEndian.AppendUint64(key, math.Float64bits(x))
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	white, isKnown := w.rows[string(key)]
	if !isKnown {
		if white = whiten(row); w.bytes < maxCachedBytes {
			const entryBytes = 64 // of the map itself
			w.rows[string(key)] = white
			w.bytes += entryBytes + len(key) + 8*len(white)
		}
	}
	return white
}

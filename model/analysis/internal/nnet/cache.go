package nnet

import (
	"encoding/binary"
	"math"

	"consilium/internal/base/memo"
	"consilium/model"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/table"
)

// cache holds what a network would otherwise compute from the same rows in every round. Each result is stored under all that it depends
// on, so a restart, which loses the cache, changes none. The maps themselves never change, and the zero value caches nothing.
type cache struct {
	splits      map[*table.Table]split // by the usable rows
	designs     latest[model.Design]
	gradients   latest[[]float64]
	evaluations latest[scored]
}

// split is the result of [Network.Split].
type split struct{ train, test *table.Table }

// Cached returns the network with a new cache for these tables of usable rows, which must not change afterwards.
func (n Network) Cached(usable ...*table.Table) Network {
	splits := map[*table.Table]split{}
	var sets []*table.Table
	for _, rows := range usable {
		train, test := n.Split(rows)
		splits[rows] = split{train, test}
		sets = append(sets, train, test)
	}

	n.cache = cache{
		splits:      splits,
		designs:     newLatest[model.Design](sets),
		gradients:   newLatest[[]float64](sets),
		evaluations: newLatest[scored](sets),
	}
	return n
}

// latest holds the last two results of one computation for each training or test set.
type latest[V any] map[*table.Table]*memo.Table[string, V]

func newLatest[V any](sets []*table.Table) latest[V] {
	l := latest[V]{}
	for _, rows := range sets {
		l[rows] = &memo.Table[string, V]{Size: 1}
	}
	return l
}

// get returns the result of compute, which may depend only on the rows, on how the state scales them, and on the weights. The caller
// must not modify the result.
func (l latest[V]) get(rows *table.Table, state engine.State, weights []float64, compute func() V) V {
	results := l[rows]
	if results == nil {
		return compute()
	}

	key := cacheKey(state[fit.KeyMoments], state[keyObserved], state[keyTypical], state[keyMean], state[keySD], weights)
	result, _ := results.Get(key, func() (V, error) { return compute(), nil })
	return result
}

// cacheKey encodes a list of vectors injectively.
func cacheKey(vectors ...[]float64) string {
	key := make([]byte, 0, 1024)
	for _, v := range vectors {
		key = binary.AppendUvarint(key, uint64(len(v)))
		for _, x := range v {
			key = binary.LittleEndian.AppendUint64(key, math.Float64bits(x))
		}
	}
	return string(key)
}

package analysis

import (
	"slices"

	"consilium/model/table"
)

// maxCachedValues is the number of values after which no further network gets a cache, since a cache holds up to three copies of the
// values that its network reads. The first network always gets one.
const maxCachedValues = 1 << 24

// Cached returns the same questions for a training on these tables, which must not change afterwards. Their networks select, split and
// standardise the rows once instead of in every round, and remember their latest gradients and evaluations. Results are the same to the
// last bit, also for other tables. Only the returned questions refer to the cache, and they are safe for concurrent use.
func (t Together) Cached(tables ...*table.Table) Together {
	all := slices.Clone(t)
	values := 0
	for i, q := range t {
		if q.network() == nil || values > maxCachedValues {
			continue
		}

		all[i] = q.cached(tables)
		for _, rows := range tables {
			values += rows.Rows * len(q.network().Names())
		}
	}
	return all
}

// cached is [Together.Cached] for one network.
func (q *Question) cached(tables []*table.Table) *Question {
	own := *q
	own.usableRows = map[*table.Table]*table.Table{}

	usable := make([]*table.Table, len(tables))
	for i, rows := range tables {
		usable[i] = q.usable(rows)
		own.usableRows[rows] = usable[i]
	}

	spec := *q.spec
	spec.Method = new(q.network().Cached(usable...))
	own.spec = &spec
	return &own
}

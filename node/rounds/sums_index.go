package rounds

import (
	"crypto/sha256"
	"slices"
	"strings"
	"time"

	"consilium/node/record"
	"consilium/node/store"
)

// sumIndex holds earlier sums, and finds those at a model without looking at the others. A sum's At names its models, separated by
// spaces. The zero value is empty.
//
// A home may have half a million sums. So the index keeps hashes in place of the models' names, and one copy of all that consecutive
// sums have in common. That takes under 100 bytes for a sum, none of which the garbage collector has to scan.
type sumIndex struct {
	series []store.Sum // the first of each run of sums that repeat each other
	sums   []indexedSum
	links  []modelLink
	latest map[nameHash]int32 // for each model, the number of its last link, from 1
}

// indexedSum has what distinguishes a sum within its series.
type indexedSum struct {
	at      shortHash // of all its models
	time    int64     // Unix seconds
	round   uint64
	series  int32
	isFirst bool
}

// modelLink is an element in the list of the sums at one model.
type modelLink struct {
	sum      int32 // position in sums
	previous int32 // number of a link; 0 ends the list
}

type (
	nameHash  [16]byte // distinguishes all models of a home
	shortHash [8]byte  // distinguishes the few sums that share a model
)

func (h nameHash) short() shortHash { return shortHash(h[:]) }

func hashName(name string) nameHash {
	hash := sha256.Sum256([]byte(name))
	return nameHash(hash[:])
}

func (x *sumIndex) add(sum store.Sum) {
	if n := len(x.series); n == 0 || !record.SumRepeats(&sum, &x.series[n-1]) {
		x.series = append(x.series, sum)
	}

	if x.latest == nil {
		x.latest = map[nameHash]int32{}
	}
	for model := range strings.FieldsSeq(sum.At) {
		hash := hashName(model)
		x.links = append(x.links, modelLink{sum: int32(len(x.sums)), previous: x.latest[hash]})
		x.latest[hash] = int32(len(x.links))
	}

	x.sums = append(x.sums, indexedSum{
		at:      hashName(sum.At).short(),
		time:    sum.Time.Unix(),
		round:   sum.Round,
		series:  int32(len(x.series) - 1),
		isFirst: isFirst(sum.At),
	})
}

// at returns the sums at any of the models, the earliest first. Their At is atFirst for a first sum, and otherwise empty.
func (x *sumIndex) at(models string) (found []*store.Sum) {
	for _, i := range x.positions(models) {
		indexed := x.sums[i]
		sum := x.series[indexed.series]
		sum.Time = time.Unix(indexed.time, 0).UTC()
		sum.Round = indexed.round
		sum.At = ""
		if indexed.isFirst {
			sum.At = atFirst
		}
		found = append(found, &sum)
	}
	return found
}

// has reports whether any study has had a sum at exactly the same models, over the same table and set.
func (x *sumIndex) has(sum store.Sum) bool {
	at := hashName(sum.At).short()
	return slices.ContainsFunc(x.positions(sum.At), func(i int32) bool {
		earlier := x.series[x.sums[i].series]
		earlier.Study = sum.Study
		return x.sums[i].at == at && record.SumRepeats(&sum, &earlier)
	})
}

// positions returns where the sums at any of the models are, in ascending order.
func (x *sumIndex) positions(models string) (positions []int32) {
	for model := range strings.FieldsSeq(models) {
		for link := x.latest[hashName(model)]; link != 0; link = x.links[link-1].previous {
			positions = append(positions, x.links[link-1].sum)
		}
	}
	slices.Sort(positions)
	return slices.Compact(positions)
}

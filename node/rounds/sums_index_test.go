package rounds

import (
	"slices"
	"testing"

	"consilium/node/store"
)

func TestIndexFindsEachSumOnceAndInOrder(t *testing.T) {
	var index sumIndex
	for round, models := range []string{"a", "b a", "c", "ab", "b"} {
		index.add(store.Sum{Round: uint64(round), At: models})
	}

	for models, want := range map[string][]uint64{"a": {0, 1}, "b a": {0, 1, 4}, "c ab": {2, 3}, "d": nil, "": nil} {
		var got []uint64
		for _, sum := range index.at(models) {
			got = append(got, sum.Round)
		}
		if !slices.Equal(got, want) {
			t.Errorf("at %q it finds the rounds %v, want %v", models, got, want)
		}
	}
}

func TestIndexSharesOnlyEqualSets(t *testing.T) {
	north := store.Member{Key: "1", Name: "north"}
	south := store.Member{Key: "2", Name: "south"}
	var index sumIndex
	index.add(store.Sum{At: "a", Members: []store.Member{north, south}})
	index.add(store.Sum{At: "a", Members: []store.Member{north, south}})
	index.add(store.Sum{At: "a", Members: []store.Member{north}, Missing: []store.Member{south}})

	sums := index.at("a")
	if &sums[0].Members[0] != &sums[1].Members[0] {
		t.Error("equal sets are kept twice, want once")
	}
	if last := sums[2]; len(last.Members) != 1 || len(last.Missing) != 1 {
		t.Errorf("the last sum has %v and lacks %v, want north and south", last.Members, last.Missing)
	}
}

// A sum that the index claims to have is not recorded again.
func TestIndexHasOnlyEqualSums(t *testing.T) {
	var index sumIndex
	index.add(store.Sum{Study: "one", At: "a b"})

	if !index.has(store.Sum{Study: "two", Round: 9, At: "a b"}) {
		t.Error("it lacks the same sum of another study")
	}
	north := []store.Member{{Key: "1", Name: "north"}}
	for _, other := range []store.Sum{{At: "a c"}, {At: "a b", Table: "t"}, {At: "a b", Content: "c"}, {At: "a b", Members: north}} {
		if index.has(other) {
			t.Errorf("it claims to have %+v", other)
		}
	}
}

package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"consilium/node/secagg"
)

// series is a series of package secagg that a release has stored in the homes of its members.
type series struct {
	name    string
	config  secagg.Config
	members []string
	summed  int  // the last round with a sum
	isBound bool // the homes refuse its name with another Config
	vector  func(member, round int) []int64
}

var four = []string{"aachen", "bern", "chur", "dresden"}

// stored lists the series in the folder peers of each release. Those of 0.6.0 stand in the middle of a round.
var stored = map[string][]series{
	"0.6.0": {
		{"defaults", secagg.Config{Length: 3, Limit: 1 << 20}, four, 2, false, distinct},
		{"masked", secagg.Config{Scheme: "masked", Length: 3, Limit: 1 << 20, Timeout: 5 * time.Second}, four, 2, false, distinct},
		{"paillier", secagg.Config{Scheme: "paillier", Length: 3, Limit: 1 << 20, Timeout: 5 * time.Second}, four, 2, false, distinct},
	},
	"0.7.0": {
		{"pilot", secagg.Config{Scheme: "shamir", Length: 2, Limit: 100, Timeout: 30 * time.Second}, four[:3], 2, true, alike(1)},
	},
	"0.8.0": {
		{"pilot", secagg.Config{Scheme: "shamir", Length: 2, Limit: 100, Timeout: time.Second, Colluders: 2},
			[]string{"a", "b", "c", "d", "e"}, 1, true, alike(1)},
	},
	"0.9.0": {
		{"pilot", secagg.Config{Scheme: "paillier", Length: 8192, Limit: 100, Hybrid: true}, []string{"a", "b", "c"}, 1, true, alike(4096)},
	},
}

func distinct(member, round int) []int64 {
	n := int64(1) << (4 * member)
	return []int64{n * int64(round), -n, 1 << 20}
}

func alike(pairs int) func(_, round int) []int64 {
	return func(_, round int) []int64 { return slices.Repeat([]int64{int64(round), -1}, pairs) }
}

// resume checks that a series has its last sum and its Config, and takes all members two rounds further.
func (s series) resume(folder string) {
	join := func(member int, config secagg.Config) (*secagg.Peer, error) {
		return secagg.Join(filepath.Join(folder, s.members[member]), s.name, config)
	}

	// This comes first, since resuming a series binds its name anew.
	if other := s.config; s.isBound {
		other.Limit++
		if _, err := join(0, other); !errors.Is(err, secagg.ErrConfigMismatch) {
			panic(fmt.Sprintf("%s is no longer bound to its Config: %v", s.name, err))
		}
	}

	// A member that is alone would wait for ever if the series had begun anew.
	peers := map[int]*secagg.Peer{0: must(join(0, s.config))}
	s.sumUntil(s.summed, 0, peers[0])

	for member := 1; member < len(s.members); member++ {
		peers[member] = must(join(member, s.config))
	}
	var group sync.WaitGroup
	for member, peer := range peers {
		group.Go(func() { s.sumUntil(s.summed+2, member, peer) })
	}
	group.Wait()

	for _, peer := range peers {
		check(peer.Close())
	}
}

// sumUntil takes a member from the first round to the last, and checks that each sum is that of its set.
func (s series) sumUntil(last, member int, peer *secagg.Peer) {
	for result := (secagg.Result{}); result.Round < last; {
		result = must(peer.Sum(context.Background(), result.Round+1, s.vector(member, result.Round+1)))

		want := make([]int64, s.config.Length)
		for _, name := range result.Included {
			for i, x := range s.vector(slices.Index(s.members, name), result.Round) {
				want[i] += x
			}
		}
		if len(result.Included) < 3 || !slices.Equal(result.Sum, want) {
			panic(fmt.Sprintf("%s has a wrong sum of %v in round %d of %s", s.members[member], result.Included, result.Round, s.name))
		}
	}
}

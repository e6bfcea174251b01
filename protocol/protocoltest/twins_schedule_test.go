package protocoltest

import (
	"fmt"
	"testing"

	"consilium/protocol"
	"consilium/protocol/scheme"
)

// twinSchemes are the variants that a search goes through.
var twinSchemes = []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier, slicedMasked}

const slicedMasked = "masked, sliced"

// twinSetting is what all runs of a search share.
type twinSetting struct {
	thresholds protocol.Thresholds
	scheme     string
	packing    uint32
	dishonest  int
}

func (s twinSetting) String() string {
	return fmt.Sprintf("%s, n = %d, q = %d, %d dishonest", s.scheme, s.thresholds.Parties, s.thresholds.Quorum(), s.dishonest)
}

func majorityOf(n int) protocol.Thresholds {
	return protocol.Thresholds{Parties: n, Dropouts: protocol.MostDropouts(n, 0)}
}

// describe returns a round with short deadlines. Its number chooses the first leader.
func (s twinSetting) describe(round uint64) protocol.Description {
	d := protocol.Description{
		Federation: "twins",
		Epoch:      1,
		Round:      round,
		Step:       "sum",
		Scheme:     s.scheme,
		Thresholds: s.thresholds,
		Packing:    s.packing,
		Length:     2,
		Limit:      1 << 20,
		Deadlines:  protocol.Deadlines{Commit: 3, Training: 3, Deal: 4, Attest: 3, View: 2, Stall: 12, Patient: s.thresholds.Liars == 0},
	}
	if s.scheme == slicedMasked {
		d.Scheme = protocol.SchemeMasked
		d.Sliced = true
		d.Length = 40
	}
	d.Modulus = scheme.Modulus(d.Scheme, d.Thresholds, d.Limit)
	return d
}

// play runs the schedule that a seed draws. Up to three partitions follow each other, with restarts in between, and then the honest
// hospitals meet again.
func (s twinSetting) play(t testing.TB, seed uint64) *twinNetwork {
	random := newRandom(seed, 0)
	d := s.describe(seed)
	if random.chance(0.5) { // a private training raises the minimum of a first attempt
		spare := d.Thresholds.Parties - d.SmallestSet()
		d.Smallest = uint32(d.Thresholds.Parties - random.IntN(max(spare, 1)))
		d.Deadlines.Patient = false
	}
	w := newTwinNetwork(t, d, s.dishonest, seed)

	sides := w.drawSides(random)
	for range 1 + random.IntN(3) {
		links := w.drawLinks(random, sides)
		w.run(1+random.IntN(60), func(from, to int) cut { return links[from][to] })

		if r := w.replicas[random.IntN(len(w.replicas))]; random.chance(0.5) && r.round.Outcome() == nil {
			w.restart(r)
		}
		if random.chance(0.3) {
			sides = w.drawSides(random)
		}
	}

	// The twins stay on their sides, or let everybody see that they have equivocated. Nothing is owed to a round with twins, so only
	// an honest one gets the time to end in any case.
	apart := random.chance(0.7)
	ticks := 40
	if s.dishonest == 0 {
		ticks = 1000
	}
	w.run(ticks, func(from, to int) cut {
		if apart && w.replicas[from].dishonest && sides[from] != sides[to] {
			return severed
		}
		return intact
	})
	return w
}

// drawSides splits the replicas in two, with one twin of each pair on either side. The honest hospitals are often split evenly, since
// only that leaves each side a chance of a majority.
func (w *twinNetwork) drawSides(random *random) []int {
	sides := make([]int, len(w.replicas))
	even := random.chance(0.5)
	for place, i := range random.Perm(len(w.honest())) {
		sides[i] = place % 2
		if !even {
			sides[i] = random.IntN(2)
		}
	}
	for i := w.d.Thresholds.Parties; i < len(sides); i++ {
		sides[i] = 1
	}
	return sides
}

// drawLinks returns links that are intact within a side. The honest hospitals of each side are heard across up to a random cut, and one
// of them may be cut off from the start. Twins are seldom heard across. Half of the draws then cut some further links at random.
func (w *twinNetwork) drawLinks(random *random, sides []int) [][]cut {
	cuts := []cut{severed, {phase: protocol.Commit}, {phase: protocol.Deal}, {phase: protocol.Attest}, {phase: protocol.Attest},
		{phase: protocol.Mask}, afterJoining, {phase: protocol.Agree}, {phase: protocol.Open}, intact}
	draw := func() cut { return cuts[random.IntN(len(cuts))] }

	across := [2]cut{draw(), draw()}
	if random.chance(0.5) {
		across[1] = across[0]
	}
	victim := random.IntN(2 * len(w.honest()))
	twinsAcross := severed
	if random.chance(0.2) {
		twinsAcross = draw()
	}
	noise := float64(random.IntN(2)) / 12

	links := make([][]cut, len(w.replicas))
	for i, from := range w.replicas {
		for j := range w.replicas {
			link := across[sides[i]]
			switch {
			case random.chance(noise):
				link = draw()
			case sides[i] == sides[j]:
				link = intact
			case from.dishonest:
				link = twinsAcross
			case i == victim:
				link = cut{phase: protocol.Commit}
			}
			links[i] = append(links[i], link)
		}
	}
	return links
}

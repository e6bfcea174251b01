// Package churn draws the schedules on which the simulator and real nodes are searched for stalls. Hospitals leave and return so that
// barely enough are online. In the end just enough stay, and the rest are dead.
package churn

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"consilium/protocol"
)

// Kind is what happens to a hospital.
type Kind string

const (
	Disconnect Kind = "is cut off"   // it keeps running
	Kill       Kind = "is killed"    // unless it is dead already
	Return     Kind = "returns"      // from either, unless it is online already
	BackUp     Kind = "is backed up" // whether it runs or not
	Restore    Kind = "is restored"  // from that backup, while it is dead
)

// Event is one change, at a time since the start of the study.
type Event struct {
	At       time.Duration
	Hospital protocol.Party
	Kind     Kind
}

// Schedule is a federation and its faults.
type Schedule struct {
	Thresholds protocol.Thresholds
	Steps      []time.Duration // how long a training step takes, by party
	Events     []Event         // in their order
	Staying    protocol.Set    // online after the last event
	Restored   protocol.Party  // 0 if no log is lost
	NeedsAll   bool            // every sum must cover all hospitals
}

// Draw returns the schedule of a seed. Sixteen consecutive seeds cover four to seven hospitals, steps of up to half a second and of up to
// slowStep, and runs with and without a lost log. In every third such block, five and seven hospitals have the strict quorum, and six
// give way to eight that have it.
func Draw(seed uint64, slowStep time.Duration) Schedule {
	n := 4 + int(seed%4)
	longest := []time.Duration{500 * time.Millisecond, slowStep}[seed/4%2]
	s := Schedule{Thresholds: protocol.Thresholds{Parties: n, Dropouts: protocol.MostDropouts(n, 0)}.WithSafeQuorum()}
	if seed/16%3 == 2 && n > 4 {
		if n == 6 {
			n = 8
		}
		s.Thresholds = protocol.Thresholds{Parties: n, Dropouts: protocol.MostDropouts(n, 0)}.WithStrictQuorum(2)
	}

	s.drawEvents(rand.New(rand.NewPCG(seed, 0)), longest, 0, seed/8%2 == 1)
	return s
}

// DrawThree returns a schedule of three hospitals, of which one loses its log. Every sum needs all three, but two are a quorum. Two may be
// away at once, so that one can leave with a deal that only the third holds.
func DrawThree(seed uint64, slowStep time.Duration) Schedule {
	longest := []time.Duration{500 * time.Millisecond, slowStep}[seed%2]
	s := Schedule{Thresholds: protocol.Thresholds{Parties: 3}}
	s.drawEvents(rand.New(rand.NewPCG(seed, 2)), longest, 0, true)
	return s
}

// DrawWithWaits returns a schedule of four to ten hospitals that tolerate any number of dropouts. In every other one the sums need all
// hospitals. While too few are online, the next event may be weeks away, so only a simulator that skips idle time can run it.
func DrawWithWaits(seed uint64, slowStep time.Duration) Schedule {
	random := rand.New(rand.NewPCG(seed, 1))
	n := 4 + random.IntN(7)
	longest := []time.Duration{500 * time.Millisecond, slowStep}[random.IntN(2)]
	s := Schedule{
		Thresholds: protocol.Thresholds{Parties: n, Dropouts: random.IntN(1 + protocol.MostDropouts(n, 0))}.WithSafeQuorum(),
		NeedsAll:   seed%2 == 1,
	}

	s.drawEvents(random, longest, 35*24*time.Hour, seed/2%2 == 1)
	return s
}

// needed returns how many hospitals must be online for the study to advance.
func (s Schedule) needed() int {
	if s.NeedsAll {
		return s.Thresholds.Parties
	}
	return s.Thresholds.Parties - s.Thresholds.Dropouts
}

// drawEvents completes a schedule that has its thresholds.
func (s *Schedule) drawEvents(random *rand.Rand, maxStep, maxWait time.Duration, losesLog bool) {
	upTo := func(d time.Duration) time.Duration {
		return time.Duration(1+random.Int64N(d.Milliseconds())) * time.Millisecond
	}
	pick := func(from protocol.Set) protocol.Party { return from.Parties()[random.IntN(from.Len())] }

	n := s.Thresholds.Parties
	for range n + 1 {
		s.Steps = append(s.Steps, maxStep/4+upTo(3*maxStep/4))
	}

	// Something changes every round or two, and between n−c−1 and n−c+1 hospitals are online once the spare ones have left.
	all := protocol.AllOf(n)
	bare := n - s.Thresholds.Dropouts
	if n == 3 { // see DrawThree
		bare = s.Thresholds.Quorum()
	}
	threeRounds := 3 * (maxStep + 300*time.Millisecond)
	online := all
	now := upTo(threeRounds)
	var departures []Event
	for range n - bare + 3 + random.IntN(5) {
		e := Event{At: now, Kind: Return}
		if online == all || online.Len() > bare || online.Len() == bare && random.IntN(5) < 3 {
			e.Hospital = pick(online)
			e.Kind = []Kind{Disconnect, Kill}[random.IntN(2)]
			online = online.Minus(protocol.NewSet(e.Hospital))
			departures = append(departures, e)
		} else {
			e.Hospital = pick(all.Minus(online))
			online.Add(e.Hospital)
		}
		s.Events = append(s.Events, e)
		now += upTo(threeRounds)
		if maxWait > 0 && online.Len() < s.needed() && random.IntN(2) == 0 {
			now += upTo(maxWait)
		}
	}

	if losesLog {
		loss := departures[random.IntN(len(departures))]
		s.Restored = loss.Hospital
		s.Events = append(s.Events,
			Event{max(0, loss.At-upTo(threeRounds)), s.Restored, BackUp},
			Event{loss.At, s.Restored, Kill},
			Event{loss.At, s.Restored, Restore})
	}

	for s.Staying.Len() < s.needed() {
		s.Staying.Add(pick(all.Minus(s.Staying)))
	}
	for _, p := range all.Minus(s.Staying).Parties() {
		s.Events = append(s.Events, Event{now, p, Kill})
	}
	for _, p := range s.Staying.Parties() {
		s.Events = append(s.Events, Event{now, p, Return})
	}

	slices.SortStableFunc(s.Events, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
}

// Federation names the schedule's size and quorum, by which the searches count their stalls.
func (s Schedule) Federation() string {
	if s.Thresholds.StrictQuorum {
		return fmt.Sprint(s.Thresholds.Parties, ", strict")
	}
	return fmt.Sprint(s.Thresholds.Parties)
}

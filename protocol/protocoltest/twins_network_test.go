package protocoltest

import (
	"errors"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

// This file runs one round in which each dishonest member is a pair of twins: two unchanged copies of protocol.Round with one key
// (Bano et al., "Twins: BFT systems made robust", arXiv 2004.10617). Nothing is forged. The twins equivocate only because they hear
// different things, so an attack is a schedule of who hears whom.

// A cut is the first phase and step that a link does not deliver.
type cut struct {
	phase protocol.Phase
	step  uint8
}

var (
	severed = cut{phase: protocol.Describe}
	intact  = cut{phase: protocol.Done}
	// afterJoining lets the hospitals of scheme masked agree on who masks, and withholds the masked updates.
	afterJoining = cut{phase: protocol.Mask, step: 3}
)

func (c cut) passes(s protocol.Slot) bool {
	return s.Phase < c.phase || s.Phase == c.phase && s.Step < c.step
}

// replica is one running copy of a member's round.
type replica struct {
	cfg       protocol.Config
	dishonest bool
	round     *protocol.Round
	log       []protocol.Record
	sent      []protocol.Message
	heard     [][]bool // by sending replica and index in its sent
	wants     []protocol.Want
	revealed  revealed

	sitsOut bool // says that it has lost its log
}

// twinNetwork holds the replicas of all members in the order of the roster, followed by the second twins. The dishonest members are
// the last of the roster.
type twinNetwork struct {
	t         testing.TB
	d         protocol.Description
	dishonest int
	replicas  []*replica
	served    map[protocol.Hash]protocol.Source
}

func newTwinNetwork(t testing.TB, d protocol.Description, dishonest int, seed uint64) *twinNetwork {
	w := &twinNetwork{t: t, d: d, dishonest: dishonest, served: map[protocol.Hash]protocol.Source{}}
	n := d.Thresholds.Parties
	for i := range n + dishonest {
		party := protocol.Party(i + 1)
		if i >= n {
			party -= protocol.Party(dishonest)
		}

		// Twins share the key of their boxes, and mostly their deal too: an adversary would not discard what it can read.
		sealer := standInSealer{newRandom(seed, 1000+uint64(party))}
		random := newRandom(seed, uint64(party))
		if i >= n && seed%5 == 0 {
			random = newRandom(seed, uint64(1+i))
		}
		w.replicas = append(w.replicas, &replica{
			dishonest: int(party) > n-dishonest,
			cfg: protocol.Config{
				Self:        party,
				Description: d,
				Signer:      standInSigner{party},
				Sealer:      sealer,
				Random:      random,
				AddFirst:    d.Sliced,
				Impatient:   d.Smallest > 0,
			},
		})
	}

	for _, r := range w.replicas {
		w.restart(r)
	}
	return w
}

// twinUpdate returns the value that fills a member's update. Every set of members has another sum.
func twinUpdate(p protocol.Party) int64 { return 1 << p }

// restart restores a replica from its log. The network will deliver all messages to it again.
func (w *twinNetwork) restart(r *replica) {
	honest, err := honestScheme(r.cfg.Self, w.d, nil)
	require.NoError(w.t, err)
	r.round, err = protocol.Restore(r.cfg, r.revealed.watch(honest), r.log)
	require.NoError(w.t, err)

	r.heard = make([][]bool, len(w.replicas))
	r.wants = nil
	if !r.round.Answered() {
		w.step(r, protocol.Trained{Update: slices.Repeat(protocol.Vector{twinUpdate(r.cfg.Self)}, int(w.d.Length))})
	}
}

func (w *twinNetwork) step(r *replica, e protocol.Event) {
	effects, err := r.round.Step(e)
	// A node stops at any other error than a refusal, such as a second certificate. Here it plays on, which can only reveal more.
	if w.dishonest == 0 && !errors.As(err, new(*protocol.Refusal)) {
		require.NoError(w.t, err)
	}

	r.log = append(r.log, effects.Save...)
	r.sent = append(r.sent, effects.Send...)
	r.wants = append(r.wants, effects.Want...)
	for _, part := range effects.Serve {
		w.served[part.Ref.Root] = part.Source
	}
}

// run plays up to that many ticks with fixed links, which are indexed by sending and receiving replica. Between two ticks it delivers
// all that the links pass.
func (w *twinNetwork) run(ticks int, link func(from, to int) cut) {
	next := make([][]int, len(w.replicas)) // by recipient and sender: the first message that this call has not looked at
	absent := make([]protocol.Set, len(w.replicas))
	for j, to := range w.replicas {
		next[j] = make([]int, len(w.replicas))
		absent[j] = protocol.AllOf(w.d.Thresholds.Parties).Minus(protocol.NewSet(to.cfg.Self))
		for i, from := range w.replicas {
			if link(i, j) == intact {
				absent[j] = absent[j].Minus(protocol.NewSet(from.cfg.Self))
			}
		}
	}

	for range ticks {
		for busy := true; busy; {
			busy = false
			for j := range w.replicas {
				delivered := w.deliver(j, next[j], link)
				busy = w.fetch(j, link) || delivered || busy
			}
		}
		if !slices.ContainsFunc(w.replicas, func(r *replica) bool { return r.round.Outcome() == nil }) {
			return
		}

		for j, to := range w.replicas {
			tick := protocol.Ticked{Absent: absent[j]}
			for i, from := range w.replicas {
				if link(i, j) != intact || from.cfg.Self == to.cfg.Self {
					continue
				}
				if from.sitsOut {
					tick.SittingOut.Add(from.cfg.Self)
				}
				if to.round.SitsOut() {
					w.recall(to, from)
				}
			}
			w.step(to, tick)
		}
	}
}

// deliver hands replica j the new messages that its links pass, and reports whether there were any.
func (w *twinNetwork) deliver(j int, next []int, link func(from, to int) cut) (delivered bool) {
	to := w.replicas[j]
	for i, from := range w.replicas {
		if from.cfg.Self == to.cfg.Self {
			continue
		}

		to.heard[i] = append(to.heard[i], make([]bool, len(from.sent)-len(to.heard[i]))...)
		for ; next[i] < len(from.sent); next[i]++ {
			m := from.sent[next[i]]
			if to.heard[i][next[i]] || !link(i, j).passes(m.Slot) || m.For() != 0 && m.For() != to.cfg.Self {
				continue
			}
			to.heard[i][next[i]] = true
			delivered = true
			w.step(to, protocol.Received{Message: m})
		}
	}
	return delivered
}

// fetch hands replica j the parts that it wants and can reach, and reports whether there were any.
func (w *twinNetwork) fetch(j int, link func(from, to int) cut) (fetched bool) {
	to := w.replicas[j]
	wants := to.wants
	to.wants = nil
	for _, want := range wants {
		reachable := want.From == 0
		for i, from := range w.replicas {
			reachable = reachable || from.cfg.Self == want.From && link(i, j).phase > protocol.Deal
		}

		source := w.served[want.Ref.Root]
		if source == nil || !reachable {
			to.wants = append(to.wants, want)
			continue
		}
		fetched = true
		w.step(to, protocol.Fetched{Ref: want.Ref, First: want.First, Count: want.Count, Source: source})
	}
	return fetched
}

// honest returns the replicas of the honest hospitals.
func (w *twinNetwork) honest() []*replica { return w.replicas[:w.d.Thresholds.Parties-w.dishonest] }

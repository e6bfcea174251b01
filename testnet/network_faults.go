package testnet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"consilium/internal/base/clock"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/rig"
)

const gossipFlush = 100 * time.Millisecond // gossip writes in the background, and does not report when it is done

// beforeRound is the gate of a round: a barrier at which each hospital waits until all that should be present have arrived. Hospitals
// that are due to return by then do so first. So a fault that ends after N rounds is over for the whole next round, on fast and slow
// machines.
func (h *hospital) beforeRound(ctx context.Context, round uint64) error {
	n := h.network
	n.mu.Lock()
	h.round = round
	n.latestRound = max(n.latestRound, round)
	n.round(round)
	n.endExpiredFaults(round)
	n.signal()
	n.mu.Unlock()

	err := n.wait(ctx, returnWait*loadFactor(len(n.scenario.hospitals)), func() bool { return n.allAtGate(round) })
	if ctx.Err() != nil {
		return ctx.Err()
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	if errors.Is(err, ErrTimeout) {
		n.logger.Warn("continuing without a hospital that was due back", "round", round)
	}
	r := n.round(round)
	if !r.opened {
		n.openGate(round, r)
	}
	if r.ended.IsZero() { // otherwise it has yet to fetch this round's result
		h.recordRecovery(round)
	}
	return nil
}

// openGate marks the beginning of a round, when the first hospital passes its barrier. All hospitals that have returned have now caught up
// with the others.
func (n *network) openGate(round uint64, r *roundRecord) {
	for _, h := range n.hospitals[1:] {
		if !h.isAbsent() && h.round == round {
			h.recordRecovery(round)
		}
	}
	r.opened = true
	r.begun = n.now()
	n.emit(Event{Round: round, What: Begin})
	n.mergeDueFaults(round)
}

// allAtGate reports whether all hospitals that are needed are at the gate of a round, or further, and reach each other. Those that
// are away are not needed. Nor are those that have lied, which may end up anywhere.
func (n *network) allAtGate(round uint64) bool {
	var present protocol.Set
	for _, h := range n.hospitals[1:] {
		if !h.isAbsent() && !h.finished && !h.hasMisbehaved(round) {
			present.Add(h.party)
		}
	}
	return !slices.ContainsFunc(present.Parties(), func(p protocol.Party) bool {
		h := n.hospitals[p]
		// h.reaches lists the others, so a fully connected hospital leaves only itself of the present ones.
		return h.node == nil || h.round < round || present.Minus(h.reaches) != protocol.NewSet(p)
	})
}

// beforePhase begins the faults that are due in this round and phase, up to the first that takes the hospital away.
func (h *hospital) beforePhase(ctx context.Context, round uint64, phase protocol.Phase) error {
	for {
		f := h.injectDueFault(round, phase)
		if f == nil {
			return nil
		}
		if isAbsence(f) {
			return h.executeFault(ctx, f)
		}
	}
}

// injectDueFault begins one fault that is due, and returns it. It returns nil if there is none.
func (h *hospital) injectDueFault(round uint64, phase protocol.Phase) *protocoltest.Fault {
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	i := slices.IndexFunc(h.faults, func(f *protocoltest.Fault) bool {
		first := n.seenFrom(round, f).Round
		return round > first || round == first && phase >= f.Phase
	})
	if i < 0 {
		return nil
	}
	f := h.faults[i]

	h.faults = slices.Delete(h.faults, i, i+1)
	h.injectFault(f, round)
	n.endExpiredFaults(n.latestRound) // the others may wait at the gate of the round in which this hospital is due back
	n.signal()
	return f
}

// injectFault notes that a fault begins. The caller holds the network's lock.
func (h *hospital) injectFault(f *protocoltest.Fault, round uint64) {
	prolongs := h.isAbsent() && isAbsence(f)
	var warning string
	if h.network.scenario.workload.traits().trainsBySums {
		warning = h.network.trainingAt(round).WarnOfStart(*f)
	}

	for _, p := range f.Parties() {
		h.network.emit(Event{
			Hospital: h.network.hospitals[p].name,
			Round:    round,
			Phase:    f.Phase,
			What:     Strike,
			Detail:   f.Kind,
			For:      f.For,
			Seconds:  float64(f.Lasts) / 1000,
			prolongs: prolongs && p == h.party,

			trainingRound: h.network.trainingRoundOf(f, round),
			warning:       warning,
		})
		warning = "" // once for all sides of a partition
	}
	h.network.track(f, round)
	h.network.limitWait()

	// Book the time that it has spent in its phase, while it still counts as present.
	h.enterPhase(h.phase)
	switch f.Kind {
	case protocoltest.Kill, protocoltest.DiskFull:
		h.phase = protocol.Done
		h.killed = true
	case protocoltest.Pause:
		h.paused = true
	case protocoltest.Disconnect:
		h.disconnected = true
	case protocoltest.Partition:
		h.network.beginPartition(f, round)
		return
	default:
		if h.node != nil {
			h.node.SetMessageFaults(h.messageFaults())
		}
		return
	}
	if !prolongs {
		h.absence = f
		h.network.round(round).dropped[h.party] = f.Phase
	}
}

// executeFault takes the hospital away. Messages that it sent before this phase leave the machine first.
func (h *hospital) executeFault(ctx context.Context, f *protocoltest.Fault) error {
	if !clock.Sleep(ctx, gossipFlush) {
		return ctx.Err()
	}
	switch f.Kind {
	case protocoltest.Kill:
		return rig.ErrCrash
	case protocoltest.DiskFull:
		return fmt.Errorf("append to the log: no space left on device: %w", rig.ErrCrash)
	case protocoltest.Pause:
		return h.pause(ctx)
	}
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	h.network.applyPartitions()
	return nil
}

// beginPartition notes that a partition begins, for all on its side.
func (n *network) beginPartition(f *protocoltest.Fault, round uint64) {
	for _, p := range f.Parties() {
		other := n.hospitals[p]
		other.disconnected = true
		other.absence = f
		n.round(round).dropped[p] = f.Phase
	}
}

// applyPartitions cuts each hospital off from those that it may not reach now. It uses the numbers of the hospital's roster. A hospital
// that continues a study on shares has a new number.
func (n *network) applyPartitions() {
	members := n.committee.members
	for _, h := range members[1:] {
		if h.node == nil {
			continue
		}
		var off protocol.Set
		for i, other := range members[1:] {
			if other != h && (h.disconnected || other.disconnected) && !h.sameSide(other) {
				off.Add(protocol.Party(i + 1))
			}
		}
		if off != h.unreachable {
			h.unreachable = off
			h.node.CutOff(off)
		}
	}
}

// sameSide reports whether two hospitals that are cut off are on the same side of a partition.
func (h *hospital) sameSide(other *hospital) bool {
	return h.disconnected && other.disconnected && h.absence == other.absence && h.absence != nil && h.absence.Apart.Has(other.party)
}

// pause holds the hospital until its fault is over.
func (h *hospital) pause(ctx context.Context) error {
	h.network.mu.Lock()
	running := h.node
	h.network.mu.Unlock()
	running.Freeze(true)
	defer running.Freeze(false)
	return h.network.wait(ctx, forever, func() bool { return !h.paused })
}

// outgoing applies a hospital's message faults and Byzantine faults to what it publishes. Hospitals recover lost or damaged messages
// when they compare which messages they hold.
func (h *hospital) outgoing(data []byte) [][]byte {
	n := h.network
	n.mu.Lock()
	m := h.messageFaults()
	n.mu.Unlock()
	var all [][]byte
	for _, one := range m.Apply(data) {
		all = append(all, h.applyByzantineFaults(one)...)
	}
	return all
}

// messageFaults returns the active faults that delay, lose, corrupt or repeat the hospital's messages. The caller holds the network's
// lock.
func (h *hospital) messageFaults() rig.MessageFaults {
	m := rig.MessageFaults{}
	for _, kind := range protocoltest.Kinds() {
		if rig.IsMessageFault(kind) && h.suffers(kind) {
			m = append(m, kind)
		}
	}
	return m
}

package node

import (
	"context"
	"encoding/binary"
	"io"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/node/streams"
	"consilium/protocol"
)

// clockProtocol serves this node's time as 8 bytes of Unix milliseconds. No study depends on clocks; the offsets only help
// operators to compare two hospitals' logs.
const clockProtocol = libp2p.ID("/consilium/clock/1")

const (
	clockTimeout = 5 * time.Second
	minClockJump = 5 * time.Second
)

// peerClock is the latest comparison with another hospital's clock.
type peerClock struct {
	theirs, ours time.Time // the two wall clocks at one moment
	measured     time.Time // that moment, with its monotonic reading; zero before the first comparison
	asked        time.Time // when the latest attempt began
	current      bool      // there has been no new connection since
}

// aheadOf advances a wall clock's reading at the comparison by the monotonic time since, and returns how far that is ahead of now.
func (c peerClock) aheadOf(now, reading time.Time) time.Duration {
	return reading.Round(0).Add(time.Since(c.measured)).Sub(now)
}

// serveClock handles a stream of clockProtocol. A hospital asks out of turn when its clock has jumped, so this one asks back. That
// spreads a jump within seconds, without polling.
func (p *peerManager) serveClock(s network.Stream, from streams.Caller) {
	p.mu.Lock()
	now := p.wallClock()
	c := p.clocks[from.Party]
	p.mu.Unlock()

	_ = s.SetDeadline(time.Now().Add(clockTimeout))
	if _, err := s.Write(binary.BigEndian.AppendUint64(nil, uint64(now.UnixMilli()))); err != nil {
		_ = s.Reset()
		return
	}
	_ = s.Close()

	if c.current && time.Since(c.asked) > clockTimeout { // otherwise the other hospital is the one that asks back
		p.compareClocks(from.Party)
	}
}

// refreshClock compares clocks with a hospital after a new connection, after a jump of this machine's clock, and every clockInterval.
func (p *peerManager) refreshClock(party protocol.Party) {
	p.mu.Lock()
	c := p.clocks[party]
	hasJumped := c.aheadOf(p.wallClock(), c.ours).Abs() >= minClockJump
	p.mu.Unlock()

	// The other hospital does not ask back within clockTimeout of its own question, which may have come a dial later than this one's.
	wouldAskBack := time.Since(c.asked) >= maxBackoff+2*clockTimeout
	if !c.current || time.Since(c.measured) >= clockInterval || hasJumped && wouldAskBack {
		p.compareClocks(party)
	}
}

// compareClocks keeps the earlier comparison if the hospital does not answer.
func (p *peerManager) compareClocks(party protocol.Party) {
	p.mu.Lock()
	p.clocks[party].asked = time.Now()
	p.mu.Unlock()

	theirs, err := p.hospital.readClock(party)
	if err != nil {
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.clocks[party] = peerClock{theirs: theirs, ours: p.wallClock(), measured: time.Now(), asked: p.clocks[party].asked, current: true}
}

// readClock estimates what a connected hospital's clock shows now, assuming a symmetric delay.
func (h *Hospital) readClock(p protocol.Party) (time.Time, error) {
	ctx, cancel := context.WithTimeout(h.ctx, clockTimeout)
	defer cancel()
	s, err := h.NewStream(ctx, p, clockProtocol)
	if err != nil {
		return time.Time{}, err
	}
	defer s.Reset()
	_ = s.SetDeadline(time.Now().Add(clockTimeout))

	asked := time.Now()
	var answer [8]byte
	if _, err := io.ReadFull(s, answer[:]); err != nil {
		return time.Time{}, err
	}

	// Cristian's algorithm: the peer is taken to have read its clock halfway through the round trip.
	oneWay := time.Since(asked) / 2
	return time.UnixMilli(int64(binary.BigEndian.Uint64(answer[:]))).Add(oneWay), nil
}

// clockOffsets returns, by name, how many seconds the clocks of connected hospitals are ahead of this one. A jump of this machine's
// clock shows at once.
func (h *Hospital) clockOffsets() map[string]float64 {
	all := map[string]float64{}
	connected := h.Connected()
	h.peers.mu.Lock()
	defer h.peers.mu.Unlock()
	for _, party := range connected {
		if c := h.peers.clocks[party]; !c.measured.IsZero() {
			all[h.Name(party)] = c.aheadOf(h.peers.wallClock(), c.theirs).Round(time.Millisecond).Seconds()
		}
	}
	return all
}

// ClockAhead estimates from Status.Clocks by how many seconds this hospital's clock is ahead of the others'. It takes the median,
// which one wrong clock cannot move far.
func ClockAhead(clocks map[string]float64) float64 {
	var ahead []float64
	for _, seconds := range clocks {
		// Status.Clocks has how far the other clock is ahead, so this one is ahead by the opposite.
		ahead = append(ahead, -seconds)
	}
	if len(ahead) == 0 {
		return 0
	}

	slices.Sort(ahead)
	low, high := ahead[(len(ahead)-1)/2], ahead[len(ahead)/2]
	return max(low, 0) + min(high, 0) // of the middle two the one nearer to 0, or 0 if their signs differ
}

package node

import (
	"context"
	"encoding/binary"
	"io"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/node/internal/streams"
	"consilium/protocol"
)

// clockProtocol serves this node's time as 8 bytes of Unix milliseconds. No study depends on clocks; the offsets only help
// operators to compare two hospitals' logs.
const clockProtocol = libp2p.ID("/consilium/clock/1")

const clockTimeout = 5 * time.Second

// serveClock handles a stream of clockProtocol.
func serveClock(s network.Stream, _ streams.Caller) {
	_ = s.SetDeadline(time.Now().Add(clockTimeout))
	if _, err := s.Write(binary.BigEndian.AppendUint64(nil, uint64(time.Now().UnixMilli()))); err != nil {
		_ = s.Reset()
		return
	}
	_ = s.Close()
}

// measureClockOffset estimates how far a connected hospital's clock is ahead of this one, assuming a symmetric delay.
func (h *Hospital) measureClockOffset(p protocol.Party) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(h.ctx, clockTimeout)
	defer cancel()
	s, err := h.NewStream(ctx, p, clockProtocol)
	if err != nil {
		return 0, err
	}
	defer s.Reset()
	_ = s.SetDeadline(time.Now().Add(clockTimeout))

	asked := time.Now()
	var answer [8]byte
	if _, err := io.ReadFull(s, answer[:]); err != nil {
		return 0, err
	}

	// Cristian's algorithm: the peer is taken to have read its clock halfway through the round trip.
	oneWay := time.Since(asked) / 2
	return time.UnixMilli(int64(binary.BigEndian.Uint64(answer[:]))).Sub(asked.Add(oneWay)), nil
}

// clockOffsets returns, by name, how many seconds the clocks of connected hospitals are ahead of this one.
func (h *Hospital) clockOffsets() map[string]float64 {
	all := map[string]float64{}
	connected := h.Connected()
	h.peers.mu.Lock()
	defer h.peers.mu.Unlock()
	for _, party := range connected {
		if ahead := h.peers.clockOffset[party]; ahead != nil {
			all[h.Name(party)] = ahead.Seconds()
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

// Package linecheck judges a connection by what it carries. One that answers pings may still be useless: a firewall throttles its
// transport, or the path's MTU has fallen below the size of its packets.
//
// A slow or busy line is slow for every transport. So a connection is found at fault only by comparison with another to the same peer.
package linecheck

import (
	"context"
	"io"
	"time"
)

const (
	probeSize = 64 << 10 // bytes in each direction: more than the burst that a policer lets through

	// A probe crawls if it takes longer than baseLimit and limitRTTs round trips, of which slow start needs about half.
	baseLimit = 2 * time.Second
	limitRTTs = 12
	maxLimit  = 20 * time.Second

	comparisons = 2    // in a row, so that a passing stall decides nothing
	advantage   = 4    // how many times as fast the alternative has to be
	minRate     = 1000 // bytes a second, below which a connection carries only pings and acknowledgements
)

// Stream is a stream whose other end calls [Echo].
type Stream interface {
	io.ReadWriter
	Reset() error
}

// Line is a connection to the peer.
type Line struct {
	Open func(context.Context) (Stream, error)
	RTT  time.Duration // 0: unknown
}

// Suspect is the connection that is judged.
type Suspect struct {
	Line
	// Carried counts the bytes of all its streams, in both directions. A probe may crawl only because it queues behind them.
	Carried func() int64
	// Packets counts the packets that it has received, including acknowledgements. It is nil if the transport hides them.
	Packets func() uint64
}

// Verdict is the result of [Judge].
type Verdict int

const (
	Healthy    Verdict = iota // or it cannot be probed: it has closed, or the peer refuses probes
	Slow                      // no alternative is much faster
	Stalled                   // it carries next to nothing, and no alternative works
	Impaired                  // the alternative is much faster
	Overloaded                // this process was too busy to measure it
)

// Judge probes a connection, and compares it with an alternative if the probe crawls. It calls connect at most once, which returns
// false if there is no alternative. rate is what a connection that is not healthy has carried, in bytes a second.
func Judge(ctx context.Context, suspect Suspect, connect func() (Line, bool)) (v Verdict, rate float64) {
	var alternative Line
	for i := range comparisons {
		before := suspect.Carried()
		began := time.Now()
		var crawled bool
		seen := observe(suspect.Packets, func() { _, crawled = probe(ctx, suspect.Line) })
		switch {
		case !crawled:
			return Healthy, 0
		case seen.starved:
			return Overloaded, 0
		}
		rate = float64(max(0, suspect.Carried()-before)) / time.Since(began).Seconds()

		found := true
		if i == 0 {
			alternative, found = connect()
		}
		if !found || !outruns(ctx, alternative, rate) {
			if rate < minRate || seen.silent {
				return Stalled, rate
			}
			return Slow, rate
		}
	}
	return Impaired, rate
}

// outruns reports whether a probe shows a line to be much faster than a rate.
func outruns(ctx context.Context, line Line, rate float64) bool {
	took, _ := probe(ctx, line)
	return took >= 0 && 2*probeSize >= advantage*rate*took.Seconds()
}

// probe sends probeSize bytes and reads them back. took is negative if that has failed, and crawled says that it ran out of time.
func probe(ctx context.Context, line Line) (took time.Duration, crawled bool) {
	limited, cancel := context.WithTimeout(ctx, min(baseLimit+limitRTTs*line.RTT, maxLimit))
	defer cancel()

	took, err := roundTrip(limited, line)
	if err != nil {
		return -1, limited.Err() != nil && ctx.Err() == nil
	}
	return took, false
}

func roundTrip(ctx context.Context, line Line) (time.Duration, error) {
	s, err := line.Open(ctx)
	if err != nil {
		return 0, err
	}
	defer s.Reset()
	defer context.AfterFunc(ctx, func() { _ = s.Reset() })()

	began := time.Now()
	payload := make([]byte, probeSize)
	if _, err := s.Write(payload); err != nil {
		return 0, err
	}
	_, err = io.ReadFull(s, payload)
	return time.Since(began), err
}

// EchoTimeout is the time after which no prober waits for [Echo] any more.
const EchoTimeout = maxLimit

// Echo answers one probe. It sends no more than it has received.
func Echo(s io.ReadWriter) error {
	payload := make([]byte, probeSize)
	if _, err := io.ReadFull(s, payload); err != nil {
		return err
	}
	_, err := s.Write(payload)
	return err
}

package node

import (
	"context"
	"io"
	"time"
)

// This file judges a connection by what it carries. One that answers pings may still be useless: a firewall throttles its
// transport, or the path's MTU has fallen below the size of its packets.
//
// A slow or busy line is slow for every transport. So a connection is found at fault only by comparison with another to the same peer.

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

// probeStream is a stream whose other end calls [echoProbe].
type probeStream interface {
	io.ReadWriter
	Reset() error
}

// probedLine is a connection to the peer.
type probedLine struct {
	Open func(context.Context) (probeStream, error)
	RTT  time.Duration // 0: unknown
}

// suspectLine is the connection that is judged.
type suspectLine struct {
	probedLine
	// Carried counts the bytes of all its streams, in both directions. A probe may crawl only because it queues behind them.
	Carried func() int64
	// Packets counts the packets that it has received, including acknowledgements. It is nil if the transport hides them.
	Packets func() uint64
}

// lineVerdict is the result of [judgeLine].
type lineVerdict int

const (
	lineHealthy    lineVerdict = iota // or it cannot be probed: it has closed, or the peer refuses probes
	lineSlow                          // no alternative is much faster
	lineStalled                       // it carries next to nothing, and no alternative works
	lineImpaired                      // the alternative is much faster
	lineOverloaded                    // this process was too busy to measure it
)

// judgeLine probes a connection, and compares it with an alternative if the probe crawls. It calls connect at most once, which returns
// false if there is no alternative. rate is what a connection that is not healthy has carried, in bytes a second.
func judgeLine(ctx context.Context, suspect suspectLine, connect func() (probedLine, bool)) (v lineVerdict, rate float64) {
	var alternative probedLine
	for i := range comparisons {
		before := suspect.Carried()
		began := time.Now()
		var crawled bool
		seen := observe(suspect.Packets, func() { _, crawled = probe(ctx, suspect.probedLine) })
		switch {
		case !crawled:
			return lineHealthy, 0
		case seen.starved:
			return lineOverloaded, 0
		}
		rate = float64(max(0, suspect.Carried()-before)) / time.Since(began).Seconds()

		found := true
		if i == 0 {
			alternative, found = connect()
		}
		if !found || !outruns(ctx, alternative, rate) {
			if rate < minRate || seen.silent {
				return lineStalled, rate
			}
			return lineSlow, rate
		}
	}
	return lineImpaired, rate
}

// outruns reports whether a probe shows a line to be much faster than a rate.
func outruns(ctx context.Context, line probedLine, rate float64) bool {
	took, _ := probe(ctx, line)
	return took >= 0 && 2*probeSize >= advantage*rate*took.Seconds()
}

// probe sends probeSize bytes and reads them back. took is negative if that has failed, and crawled says that it ran out of time.
func probe(ctx context.Context, line probedLine) (took time.Duration, crawled bool) {
	limited, cancel := context.WithTimeout(ctx, min(baseLimit+limitRTTs*line.RTT, maxLimit))
	defer cancel()

	took, err := roundTrip(limited, line)
	if err != nil {
		return -1, limited.Err() != nil && ctx.Err() == nil
	}
	return took, false
}

func roundTrip(ctx context.Context, line probedLine) (time.Duration, error) {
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

// echoTimeout is the time after which no prober waits for [echoProbe] any more.
const echoTimeout = maxLimit

// echoProbe answers one probe. It sends no more than it has received.
func echoProbe(s io.ReadWriter) error {
	payload := make([]byte, probeSize)
	if _, err := io.ReadFull(s, payload); err != nil {
		return err
	}
	_, err := s.Write(payload)
	return err
}

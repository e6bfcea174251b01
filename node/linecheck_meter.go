package node

import (
	"math"
	"runtime"
	"slices"
	"time"
)

// lineCounters are the statistics of a QUIC connection.
type lineCounters struct {
	BytesReceived   int64
	PacketsReceived int64
	BytesSent       int64 // without those that were declared lost
}

const (
	idlePackets     = 1       // a second, which pings and their acknowledgements explain
	maxAcknowledged = 8 << 10 // bytes that one packet is taken to acknowledge; QUIC usually acknowledges every second packet
)

// deliveredBytes returns a Suspect.Carried that counts the bytes which have arrived at either end of a QUIC connection.
//
// The bytes sent prove nothing alone: on a dead path no acknowledgement returns, and so no packet is declared lost. Nor can they be
// left out, or a busy upload would look like a stall. They count only as far as packets have come back that could acknowledge them.
func deliveredBytes(read func() lineCounters) func() int64 {
	var total int64
	last, lastTime := read(), time.Now()

	return func() int64 {
		now := read()
		idle := int64(math.Ceil(idlePackets * time.Since(lastTime).Seconds()))
		acknowledgements := now.PacketsReceived - last.PacketsReceived - idle

		total += now.BytesReceived - last.BytesReceived
		total += max(0, min(now.BytesSent-last.BytesSent, acknowledgements*maxAcknowledged))
		last, lastTime = now, time.Now()
		return total
	}
}

const (
	loadTick       = 25 * time.Millisecond // the period at which a process that is not overloaded can run a goroutine
	ticksPerSample = 16                    // even a line of 4 kB/s delivers a packet in that time
)

// observation is what has happened beside a probe.
type observation struct {
	// starved: this process has missed more than half the ticks of a timer. Its packets then wait for the processor, and the probe says
	// nothing about the line.
	starved bool
	// silent: for most of the time, no packet has arrived. A path that drops large packets can still show a rate, since a small one that
	// gets through sets off a short burst of retransmissions and acknowledgements.
	silent bool
}

// observe runs f, and meanwhile watches this process and the packets that a connection receives. packets may be nil.
func observe(packets func() uint64, f func()) observation {
	began := time.Now()
	ticker := time.NewTicker(loadTick)
	defer ticker.Stop()

	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()

	var samples []uint64
	for ticks := 0; ; ticks++ {
		if packets != nil && ticks%ticksPerSample == 0 {
			samples = append(samples, packets())
		}

		select {
		case <-ticker.C:
			runtime.Gosched() // a timer's goroutine skips the queue in which those of the network wait
		case <-done:
			intervals := len(samples) - 1
			active := len(slices.Compact(samples)) - 1
			return observation{
				starved: time.Since(began) > 2*time.Duration(ticks)*loadTick,
				silent:  intervals > 0 && 2*active <= intervals,
			}
		}
	}
}

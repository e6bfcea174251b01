package node

import (
	"io"
	"sync/atomic"

	"consilium/node/frame"
)

// Counters counts a node's traffic, and the messages that pubsub has silently lost.
type Counters struct {
	GossipOut  atomic.Int64 // bytes sent by pubsub
	StreamOut  atomic.Int64 // bytes sent on streams
	PartsOut   atomic.Int64 // the share of StreamOut that is bulk transfer
	Dropped    atomic.Int64 // pubsub messages lost to full queues
	Rejected   atomic.Int64 // pubsub messages that failed validation
	Reconnects atomic.Int64 // of connected but silent hospitals
}

// Traffic is a snapshot of Counters.
type Traffic struct {
	GossipBytes int64 `json:"gossip_bytes"`
	StreamBytes int64 `json:"stream_bytes"`
	PartBytes   int64 `json:"part_bytes"` // the share of StreamBytes that is bulk transfer, including the lists of chunks
	Dropped     int64 `json:"gossip_dropped"`
	Rejected    int64 `json:"gossip_rejected"`
	Reconnects  int64 `json:"reconnects"`
}

// Read returns the current values.
func (c *Counters) Read() Traffic {
	return Traffic{c.GossipOut.Load(), c.StreamOut.Load(), c.PartsOut.Load(), c.Dropped.Load(), c.Rejected.Load(), c.Reconnects.Load()}
}

// WriteFrame writes a frame to a stream, and counts it with its 4-byte length.
func (c *Counters) WriteFrame(w io.Writer, data []byte) error {
	c.StreamOut.Add(int64(4 + len(data)))
	return frame.Write(w, data)
}

package rig

import (
	"sync/atomic"

	"consilium/protocol/spdz/learning"
)

// SharesTraffic adds up what a node has sent in a training on shares. Each computation that resumes from a checkpoint counts from zero.
type SharesTraffic struct {
	last  learning.Moment
	total atomic.Int64
}

// Note counts the bytes since the last moment. Only one goroutine may call it at a time.
func (t *SharesTraffic) Note(m learning.Moment) {
	sent := m.Cost.Bytes
	if m.Run == t.last.Run {
		sent -= t.last.Cost.Bytes
	}
	t.total.Add(sent)
	t.last = m
}

// Bytes returns the total so far. Any goroutine may call it.
func (t *SharesTraffic) Bytes() int64 { return t.total.Load() }

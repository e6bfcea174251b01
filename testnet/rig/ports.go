package rig

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// This file finds free TCP ports on the loopback interface, for testnets and tests whose nodes must know each other's addresses
// before they listen.

// These ports are below those that systems use for outgoing connections (32768 and above). So a port that is free now stays free
// while its node is down.
const first, last = 15000, 30000

// cursor walks through the ports from a random place, so that a process hands out a port again only after all the others.
var cursor = struct {
	sync.Mutex
	offset int
}{offset: rand.IntN(last - first)}

// FreePorts returns ports on which nothing listens. They differ from those of earlier calls, whose nodes may not listen yet.
func FreePorts(count int) ([]int, error) {
	cursor.Lock()
	defer cursor.Unlock()

	var free []int
	for tried := 0; len(free) < count; tried++ {
		if tried == last-first {
			return nil, fmt.Errorf("fewer than %d ports are free on 127.0.0.1 between %d and %d", count, first, last)
		}

		cursor.offset = (cursor.offset + 1) % (last - first)
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", first+cursor.offset))
		if err != nil {
			continue
		}
		if err := l.Close(); err != nil {
			return nil, err
		}
		free = append(free, first+cursor.offset)
	}
	return free, nil
}

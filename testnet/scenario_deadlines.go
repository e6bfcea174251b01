package testnet

import (
	"strings"

	"consilium/node/study"
	"consilium/protocol/protocoltest"
)

// The deadlines of hospitals on one machine, in ticks.
var (
	// demoDeadlines and manifestDeadlines keep a run short when the others wait out a hospital that is connected but silent.
	demoDeadlines     = study.Deadlines{Commit: 75, Deal: 75, Attest: 50, View: 25}
	manifestDeadlines = study.Deadlines{Commit: 150, Deal: 150, Attest: 75, View: 25}

	// longDeadlines outlast a stall of the machine, such as an fsync on a busy disk, which would leave a healthy hospital out of a sum.
	longDeadlines = study.Deadlines{Commit: 750, Deal: 750, Attest: 500, View: 25}
)

// deadlinesFor returns short if any of the faults leaves its hospital connected, and longDeadlines otherwise. Those then cost no
// time, since nobody waits for a hospital whose connections have closed.
func deadlinesFor(faults []string, short study.Deadlines) study.Deadlines {
	for _, fault := range faults {
		kind, _, _ := strings.Cut(fault, ":")
		switch kind {
		case protocoltest.Kill, protocoltest.DiskFull, protocoltest.Disconnect, protocoltest.Partition:
		default:
			return short
		}
	}
	return longDeadlines
}

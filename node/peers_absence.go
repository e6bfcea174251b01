package node

import (
	"cmp"
	"path/filepath"
	"time"

	"consilium/internal/base/durable"
	"consilium/protocol"
)

const (
	// logAbsenceAfter is how long a hospital that closed its connection must stay away before that is logged. Short
	// interruptions are normal.
	logAbsenceAfter = 10 * time.Second
	// logUnexplainedAfter applies instead while no dial has failed yet, so that the log line can give a reason.
	logUnexplainedAfter = dialTimeout + lookupTimeout + time.Second
	// apartAfter is how long two hospitals try to connect before they ask others to forward their messages.
	apartAfter = 3 * time.Second
)

// absence records since when a hospital has been disconnected, and whether that was logged.
type absence struct {
	since  time.Time // zero while it is connected
	logged bool
	before time.Time // when it began, if that was in the node's previous run
}

// recallAbsences takes over the absences in the status that the previous run has left.
func (h *Hospital) recallAbsences() {
	var left struct{ Away map[string]time.Time }
	_ = durable.ReadJSON(filepath.Join(h.Home, statusFile), &left) // without it, they are dated to this start

	h.peers.mu.Lock()
	defer h.peers.mu.Unlock()
	for _, party := range h.Others() {
		h.peers.away[party].before = left.Away[h.Name(party)]
	}
}

// trackAbsences updates the absences at every tick of the status. It logs one line when a hospital is lost, and one when it is
// back.
func (h *Hospital) trackAbsences(now time.Time) {
	for _, party := range h.Others() {
		a := h.absenceOf(party)
		line := ""
		switch {
		case h.IsConnected(party):
			if a.logged {
				line = h.Name(party) + " is connected again"
			}
			a = absence{}
		case a.since.IsZero():
			a.since = now
			if h.peers.detector.fellSilent(party) { // no short interruption: it has been gone for seconds
				a.logged = true
				line = h.Name(party) + " is not connected: " + h.Unreachable(party)
			}
		case !a.logged && now.Sub(a.since) >= logAbsenceAfter:
			if why := h.Unreachable(party); why != noAnswerYet || now.Sub(a.since) >= logUnexplainedAfter {
				a.logged = true
				line = h.Name(party) + " is not connected: " + why
			}
		}

		h.peers.mu.Lock()
		h.peers.away[party] = a
		h.peers.mu.Unlock()
		if line != "" {
			h.Logger.Info(line)
		}
	}
}

func (h *Hospital) absenceOf(p protocol.Party) absence {
	h.peers.mu.Lock()
	defer h.peers.mu.Unlock()
	return h.peers.away[p]
}

// Apart returns the hospitals that this one has been failing to dial for a while. It omits those that may just be starting.
func (h *Hospital) Apart() (set protocol.Set) {
	threshold := h.Every(apartAfter)
	h.peers.mu.Lock()
	defer h.peers.mu.Unlock()
	for party, a := range h.peers.away {
		if !a.since.IsZero() && time.Since(a.since) >= threshold && h.peers.dialFailure[party] != "" {
			set.Add(protocol.Party(party))
		}
	}
	return set
}

// awaySince returns, by name, when each disconnected hospital's absence began.
func (h *Hospital) awaySince() map[string]time.Time {
	all := map[string]time.Time{}
	h.peers.mu.Lock()
	defer h.peers.mu.Unlock()
	for party, a := range h.peers.away {
		if !a.since.IsZero() {
			all[h.Name(protocol.Party(party))] = cmp.Or(a.before, a.since).UTC()
		}
	}
	return all
}

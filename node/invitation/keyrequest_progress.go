package invitation

import (
	"maps"
	"path/filepath"
	"slices"
	"time"

	"consilium/internal/base/durable"
	"consilium/node/health"
)

const progressFile = "keygen-progress.json"

// KeyProgress is what a node knows about the making of a key.
type KeyProgress struct {
	Roster    string               `json:"roster"`              // hash
	Request   string               `json:"request,omitempty"`   // ID of the last request that the node has read
	Proposals map[string]Terms     `json:"proposals,omitempty"` // of the other members, by name
	Line      string               `json:"line,omitempty"`      // for people; empty if there is nothing to report
	Waiting   map[string]time.Time `json:"waiting,omitempty"`   // the members that hold up the ceremony, and since when
	Paused    *health.Pause        `json:"paused,omitempty"`    // set while members are offline
	Search    *KeySearch           `json:"search,omitempty"`    // set during the search for a modulus
	Running   bool                 `json:"running,omitempty"`   // the ceremony occupies the hospital, or has succeeded
	Failure   *KeyFailure          `json:"failure,omitempty"`
	Cost      KeyCost              `json:"cost,omitzero"`
}

// UnderWay reports whether this hospital has agreed to a key, and the ceremony runs or waits to run.
func (p KeyProgress) UnderWay() bool { return p.Request != "" && p.Failure == nil && p.Line != "" }

// IsProposed reports whether any member is known to ask for a key.
func (p KeyProgress) IsProposed() bool { return p.UnderWay() || len(p.Proposals) > 0 }

// Awaited returns the names in Waiting, sorted.
func (p KeyProgress) Awaited() []string { return slices.Sorted(maps.Keys(p.Waiting)) }

// KeyFailure says why a ceremony has ended without a key.
type KeyFailure struct {
	Why      string   `json:"why"`
	Requests []string `json:"requests"` // IDs of the requests that it ends, here and at other members
}

// KeyCost is what the ceremony has cost this hospital since its node started.
type KeyCost struct {
	Candidates    int     `json:"candidates"` // in all attempts, also before a restart
	Tested        int     `json:"tested"`     // of them
	Attempts      int     `json:"attempts"`
	Rounds        int     `json:"rounds"`
	BytesSent     int64   `json:"bytes_sent"`
	BytesReceived int64   `json:"bytes_received"`
	Seconds       float64 `json:"seconds"`
	Computing     float64 `json:"computing"` // of those, seconds in which this hospital did not wait
}

// ReadKeyProgress returns the node's last report under a roster. The report is empty if there is none.
func ReadKeyProgress(home, roster string) (KeyProgress, error) {
	var p KeyProgress
	if err := readJSON(filepath.Join(home, progressFile), &p); err != nil || p.Roster != roster {
		return KeyProgress{Roster: roster}, err
	}
	return p, nil
}

// Write replaces the home's report.
func (p KeyProgress) Write(home string) error {
	return durable.WriteJSON(filepath.Join(home, progressFile), p)
}

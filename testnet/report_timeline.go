package testnet

import (
	"math"
	"strings"
	"time"
)

// Happening is an [Event] as report.json and timeline.json have it. What is the event's kind, and only the fields that mean something for
// that kind are set.
type Happening struct {
	Seconds  float64 `json:"seconds"` // since the start
	Hospital string  `json:"hospital,omitempty"`
	Round    uint64  `json:"round"`
	Step     string  `json:"step,omitempty"` // of the round
	Phase    string  `json:"phase,omitempty"`
	What     string  `json:"what"`
	Detail   string  `json:"detail,omitempty"`
	For      uint64  `json:"for,omitempty"`   // rounds that a fault lasts; none for good
	Lasts    float64 `json:"lasts,omitempty"` // seconds, instead; with "back", those that have passed
}

// timelineEntries returns the events in the form of the report.
func (n *network) timelineEntries() []Happening {
	list := []Happening{}
	var start time.Time
	for _, e := range n.timeline {
		if e.What == Start {
			start = e.Time
		}
		// Times are rounded to a tenth of a millisecond.
		seconds := math.Round(e.Time.Sub(start).Seconds()*1e4) / 1e4
		h := Happening{
			Seconds:  seconds,
			Hospital: e.Hospital,
			Round:    e.Round,
			What:     e.What,
			Detail:   e.Detail,
			For:      e.For,
		}
		if e.What == Strike || e.What == Back {
			h.Lasts = e.Seconds
		}
		switch e.What {
		case Enter, Strike, Miss, Certify, Waiting:
			h.Phase = e.Phase.String()
		case Finish, RoundDone:
			h.Step = e.Step
			h.Detail = strings.Join(e.Included, ", ")
		}
		list = append(list, h)
	}
	return list
}

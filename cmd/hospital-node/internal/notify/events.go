package notify

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/node/health"
	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

const (
	memoryFile = "notified.json" // in the home
	minStall   = 5 * time.Minute
	// startGrace lets a node that has been off catch up, before that time counts as a stall of its study.
	startGrace = time.Minute
)

// event is one line of a message.
type event struct {
	Name string `json:"name"` // one of health.Events
	Text string `json:"text"`
}

// memory turns states into events, by keeping across restarts what has been reported.
type memory struct {
	Sent    time.Time           `json:"sent,omitzero"` // of the last command
	Pending []event             `json:"pending,omitempty"`
	Studies map[string]reported `json:"studies"`          // by hash; nil while they are not watched
	Offers  []string            `json:"offers,omitempty"` // the hashes of the rosters that are proposed

	file  string
	saved []byte
}

// reported is what the operator has been told of a study.
type reported struct {
	Stalled time.Time `json:"stalled,omitzero"` // when; zero again once it has resumed
	Ended   bool      `json:"ended,omitempty"`
}

// readMemory returns a home's memory. A damaged one starts afresh, which at worst repeats or omits an event.
func readMemory(home string) *memory {
	file := filepath.Join(home, memoryFile)
	text, _ := durable.ReadFile(file)
	m := &memory{file: file, saved: text}
	if json.Unmarshal(text, m) != nil {
		return &memory{file: file}
	}
	return m
}

// save writes the memory if it has changed. A failure holds up no message, since a full disk is just when an operator is needed.
func (m *memory) save(log *slog.Logger) {
	text, err := json.Marshal(m)
	if err == nil && !bytes.Equal(text, m.saved) {
		err = durable.WriteFile(m.file, text, 0o600)
	}
	if err != nil {
		log.Debug("notify: save what has been sent", "error", err)
		return
	}
	m.saved = text
}

func (m *memory) addf(name, format string, args ...any) {
	m.Pending = append(m.Pending, event{name, fmt.Sprintf(format, args...)})
}

// observeStudies adds the events of the studies at the hospital self. At the first look, the ends of studies from before the
// node was started are no news.
func (m *memory) observeStudies(studies []service.Listed, self string, started time.Time) {
	isFirstLook := m.Studies == nil
	if isFirstLook {
		m.Studies = map[string]reported{}
	}

	for _, l := range studies {
		switch told := m.Studies[l.Hash]; {
		case told.Ended:
		case l.State.Closed():
			m.Studies[l.Hash] = reported{Ended: true}
			if !isFirstLook || l.Proposed.After(started) {
				m.addf(health.EventEnded, "The study %s has ended at %s. %s", l.Name, self, describeEnd(l.State))
			}
		case l.Health == nil: // it is not this hospital's turn to compute it
		case told.Stalled.IsZero():
			stall := time.Since(l.Health.StalledSince)
			if l.Health.IsStalled() && stall >= minStall && time.Since(started) >= startGrace {
				m.Studies[l.Hash] = reported{Stalled: time.Now()}
				m.addf(health.EventStalled, "The study %s has stalled at %s for %s. %s", l.Name, self, words.SpokenDuration(stall.Seconds()),
					describeWait(l, self))
			}
		case !l.Health.IsStalled() && l.Health.LastSum.After(told.Stalled): // only a sum proves it, since a restart hides a stall briefly
			delete(m.Studies, l.Hash)
			m.addf(health.EventResumed, "The study %s has resumed at %s.", l.Name, self)
		}
	}
}

func describeEnd(state proposal.State) string {
	if state == proposal.Finished {
		return "It has finished."
	}
	return "It has not finished. For the reason, run `hospital-node study list`."
}

// describeWait says whether a stalled study waits for the hospital self, and for which others.
func describeWait(l service.Listed, self string) string {
	h := l.Health
	isConnected := slices.ContainsFunc(l.Decisions, func(d service.Decision) bool { return d.Connected && d.Hospital != self })
	switch {
	case h.Failure != "" || h.IsFailingHere() || l.Paused != nil && slices.Contains(l.Paused.Missing, self):
		return "It waits for this hospital: run hospital-node doctor."
	case !isConnected:
		return "It may be waiting for this hospital, which reaches no other member: run hospital-node doctor."
	case len(h.Awaited) == 0:
		return "The node cannot tell for whom it waits: run hospital-node doctor."
	}
	return "It does not wait for this hospital. " + strings.Join(h.Reasons(), " ")
}

// observeOffers adds an event for each proposed roster whose code has yet to be typed here.
func (m *memory) observeOffers(members *invitation.State) {
	var offers []string
	for _, by := range slices.Sorted(maps.Keys(members.Offers)) {
		r, err := roster.Parse([]byte(members.Offers[by]))
		if err != nil || r.JointKey && !r.OnlyMoves() { // a roster that brings a key has no code
			continue
		}

		hash := r.Hash().String()
		if hash != members.Confirmed && !slices.Contains(m.Offers, hash) && !slices.Contains(offers, hash) {
			m.addf(health.EventCode, "A code waits for confirmation at %s: %s proposes a roster of %s. See hospital-node status.",
				members.Name, by, r.Federation)
		}
		offers = append(offers, hash)
	}
	m.Offers = offers
}

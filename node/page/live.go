package page

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"consilium/node/record"
	"consilium/node/service"
)

// version returns a digest of everything that a live page shows, by which a browser learns that it has to reload.
func (p *Server) version(all []service.Listed) string {
	var ages []string // these change while nothing else does
	for _, l := range all {
		if l.Health != nil {
			ages = append(ages, l.Health.Age(time.Now()))
		}
	}

	var diagnoses []string // a lost member's changes with each kind of failed dial
	for _, party := range p.hospital.Others() {
		diagnoses = append(diagnoses, p.hospital.Unreachable(party))
	}

	var recorded int64
	if info, err := os.Stat(filepath.Join(p.hospital.Home, record.File)); err == nil {
		recorded = info.Size()
	}

	// This is plain data, which always encodes.
	text, _ := json.Marshal([]any{all, ages, p.hospital.Connected(), diagnoses, p.ceremony(), describeHome(p.hospital.Home), recorded})
	return fmt.Sprintf("%x", sha256.Sum256(text))[:16]
}

const ticksPerSignOfLife = 5

// live serves the stream of server-sent events to which page.js listens. It sends one when the version has changed, at most once a
// second, and the page then reloads itself. In between it sends signs of life, without which the page says that it is out of date.
func (p *Server) live(w http.ResponseWriter, r *http.Request, _ visitor) error {
	w.Header().Set("Content-Type", "text/event-stream")
	flusher := http.NewResponseController(w)
	last := r.URL.Query().Get("since") // the version that the browser has
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for ticks := 0; ; ticks++ {
		all, err := p.service.List(r.Context())
		if err != nil {
			return nil //nolint:nilerr // the browser has gone
		}

		event := ""
		if now := p.version(all); now != last {
			last = now
			event = "changed"
		} else if ticks%ticksPerSignOfLife == 0 {
			event = "alive"
		}
		if event != "" {
			_, err := fmt.Fprintf(w, "data: %s\n\n", event)
			if err != nil || flusher.Flush() != nil {
				return nil //nolint:nilerr // the browser has gone
			}
		}

		select {
		case <-r.Context().Done():
			return nil
		case <-tick.C:
		}
	}
}

package page

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"consilium/node/service"
)

// version names what a page shows of studies and connections.
func (p *Server) version(all []service.Listed) string {
	text, _ := json.Marshal([]any{all, p.hospital.Connected(), p.ceremony()}) // of types that have a text
	return fmt.Sprintf("%x", sha256.Sum256(text))[:16]
}

// live sends an event when something may have changed, at most once a second. The page then reloads itself.
func (p *Server) live(w http.ResponseWriter, r *http.Request, _ visitor) error {
	w.Header().Set("Content-Type", "text/event-stream")
	flusher := http.NewResponseController(w)
	last := r.URL.Query().Get("since") // what the page shows that asks
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		all, err := p.service.List(r.Context())
		if err != nil {
			return nil //nolint:nilerr // the browser has gone
		}
		if now := p.version(all); now != last {
			last = now
			if _, err := fmt.Fprint(w, "data: changed\n\n"); err != nil {
				return nil //nolint:nilerr // so it has
			}
			if err := flusher.Flush(); err != nil {
				return nil //nolint:nilerr // and here
			}
		}
		select {
		case <-r.Context().Done():
			return nil
		case <-tick.C:
		}
	}
}

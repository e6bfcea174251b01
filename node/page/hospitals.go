package page

import (
	"cmp"
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/htmlpage"
	"consilium/internal/base/words"
	"consilium/node/health"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

type hospitalsView struct {
	Graph   template.HTML
	PeerID  string // of this hospital
	All     []memberView
	Studies []string // what it means for them that somebody is away, or why one is stalled
}

type memberView struct {
	Name, Full, Connection, Clock string
	Since, Route, Version         string
	PeerID, Transport, RoundTrip  string
	LastSum, LastSumAt            string
	Failing                       bool // it is connected, and cannot compute the running study
	Away, Relayed                 bool
	Contact                       *contact
}

// hospitals renders the Hospitals tab: the connection to each other member, and what absences mean for the studies.
func (p *Server) hospitals(w http.ResponseWriter, r *http.Request, who visitor) error {
	status := p.hospital.Status()
	v := hospitalsView{PeerID: status.PeerIDs[status.Name]}
	var away []string
	for _, party := range p.hospital.Others() {
		name := p.hospital.Name(party)
		m := memberView{Name: words.Name(name), Connection: "Connected", PeerID: status.PeerIDs[name]}
		about := p.service.Hospital(party)
		m.Full = strings.Trim(about.Title+", "+about.Country, ", ")
		if about.Contact != "" {
			m.Contact = technicalContact(about.Contact)
		}

		if !p.hospital.IsConnected(party) {
			m.Away = true
			away = append(away, m.Name)
			m.Connection = "Not connected."
		}
		if link, connected := status.Links[name]; connected {
			m.Since = sinceText(link.Since)
			m.Route = "Direct"
			m.Version = status.Versions[name]
			m.Transport = strings.ToUpper(link.Transport)
			m.RoundTrip = roundTripText(link.RTT)
			if m.Relayed = len(link.Via) > 0; m.Relayed {
				m.Route = "Through " + words.And(words.Names(link.Via))
			} else if link.Proxy {
				m.Route = "Through the web proxy"
			}
		} else if since, known := status.Away[name]; known && m.Away {
			m.Since = sinceText(since)
		}

		if why := status.Unreachable[name]; why != "" {
			m.Connection += " " + sentence(why)
		}
		if ahead := time.Duration(status.Clocks[name]) * time.Second; ahead.Abs() > time.Minute {
			m.Clock = fmt.Sprintf("Its clock is %s off.", words.Count(int(ahead.Abs()/time.Minute), "minute"))
		}
		m.addHealth(name, status.Health)
		v.All = append(v.All, m)
	}

	var err error
	if v.Graph, err = ownView(p.ownName(), v.All).HTML(); err != nil {
		return err
	}

	all, err := p.service.List(r.Context())
	if err != nil {
		return err
	}
	v.Studies = consequences(all, away, time.Now())

	title := "All other hospitals are connected."
	if away != nil {
		title = words.And(away) + " cannot be reached."
	} else if status.Health.IsFailingHere() {
		title = "All are connected, but " + p.ownName() + " cannot compute its part."
	} else if status.Health.IsStalled() {
		title = "All are connected, but a study is held up."
	}
	return p.write(w, "hospitals", frame{Title: title, Tab: "hospitals", Who: who}, v)
}

// ownView draws this hospital's connections. A node does not know those between the others.
func ownView(own string, others []memberView) htmlpage.Graph {
	g := htmlpage.Graph{
		Says:  "The connections of " + own + ". The table has the details.",
		Peers: []htmlpage.Peer{{Name: own, Note: "this hospital", Condition: htmlpage.Online, Selected: true}},
	}
	for i, m := range others {
		peer := htmlpage.Peer{Name: m.Name, Note: "not connected", Condition: htmlpage.Offline}
		if !m.Away {
			peer.Note = cmp.Or(m.RoundTrip, "connected")
			peer.Condition = htmlpage.Online
			if m.Relayed {
				peer.Note += ", relayed"
			}
			g.Links = append(g.Links, htmlpage.Link{A: 0, B: i + 1, Relayed: m.Relayed})
		}
		g.Peers = append(g.Peers, peer)
	}
	return g
}

// roundTripText writes milliseconds, or "" for a time that has not been measured.
func roundTripText(ms float64) string {
	switch {
	case ms == 0:
		return ""
	case ms < 10:
		return fmt.Sprintf("%.1f ms", max(ms, 0.1))
	}
	return fmt.Sprintf("%.0f ms", ms)
}

func sinceText(t time.Time) string { return t.UTC().Format("2 January, 15:04 UTC") }

// addHealth adds what the running study has seen of the member. h is nil if no study runs.
func (m *memberView) addHealth(name string, h *health.Report) {
	if h == nil {
		m.LastSumAt = "no study runs"
		return
	}

	m.Failing = slices.Contains(h.Failing, name)
	sum, known := h.LastSums[name]
	if !known {
		m.LastSumAt = "none yet"
		return
	}
	m.LastSumAt = sinceText(sum.At)
	if at := sum.At.UTC(); at.Format(time.DateOnly) == time.Now().UTC().Format(time.DateOnly) {
		m.LastSumAt = at.Format("at 15:04 UTC")
	}
	if sum.TrainingRound > 0 {
		m.LastSum = fmt.Sprintf("Round %d", sum.TrainingRound)
	}
}

// consequences says which studies are held up, which continue without the hospitals that are away, and what the reader should do.
func consequences(all []service.Listed, away []string, now time.Time) (lines []string) {
	advice := "You do not have to do anything."
	isAway := func(name string) bool { return slices.Contains(away, name) }
	for _, l := range all {
		switch {
		case l.IsHeldUp(), l.Health.IsFailingHere():
			lines = append(lines, fmt.Sprintf("“%s”. %s", l.Called(), sentence(l.Now)))
			if l.Health != nil {
				lines = append(lines, l.Health.Summary(now))
			}
			advice = adviceOn(l.Health)
		case l.State == proposal.Asked && slices.ContainsFunc(words.Names(l.Undecided()), isAway):
			lines = append(lines, fmt.Sprintf("“%s” %s.", l.Called(), l.Predicate()))
			advice = "A hospital can decide only while its program runs. If it stays away, write to its technical contact."
		case l.State == proposal.Asked && away != nil:
			lines = append(lines, fmt.Sprintf("“%s” still awaits decisions, and will then wait for %s.", l.Called(), words.And(away)))
		case l.State == proposal.Waiting && away != nil:
			lines = append(lines, fmt.Sprintf("“%s” waits until its hospitals are connected.", l.Called()))
		case l.State == proposal.Running && !l.Advances():
			lines = append(lines, fmt.Sprintf("“%s” %s.", l.Called(), l.Predicate()), l.Health.Summary(now))
			advice = "If it does not go on within a few minutes, write to the technical contacts there."
		case l.State == proposal.Running && away != nil:
			lines = append(lines, fmt.Sprintf("“%s” goes on without %s.", l.Called(), words.And(away)))
			if l.Health != nil {
				lines = append(lines, l.Health.Summary(now))
			}
		}
	}

	if lines == nil && away == nil {
		return nil
	}
	if lines == nil {
		lines = []string{"No study needs them now."}
	}
	return append(lines, advice)
}

// adviceOn says whom to ask about a study that is held up. h may be nil.
func adviceOn(h *health.Report) string {
	if h != nil {
		if h.Failure != "" || h.IsFailingHere() || len(h.Awaited) == 0 {
			return "Please tell your own technical contact."
		}
		for _, reason := range h.Awaited {
			if reason != health.Offline {
				return "Please write to the technical contacts of these hospitals."
			}
		}
	}
	return "It goes on by itself when they are back. If they stay away, write to their technical contacts."
}

package page

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"consilium/internal/base/words"
	"consilium/node/proposal"
	"consilium/node/service"
)

type hospitalsView struct {
	All     []memberView
	Studies []string // what it means for them that somebody is away
}

type memberView struct {
	Name, Full, Connection, Clock string
	Since, Route, Version         string
	Away                          bool
	Contact                       *contact
}

func (p *Server) hospitals(w http.ResponseWriter, r *http.Request, who visitor) error {
	status := p.hospital.Status()
	var v hospitalsView
	var away []string
	for _, party := range p.hospital.Others() {
		name := p.hospital.Name(party)
		m := memberView{Name: words.Name(name), Connection: "Connected"}
		about := p.service.Hospital(party)
		m.Full = strings.Trim(about.Title+", "+about.Country, ", ")
		if about.Contact != "" {
			m.Contact = technicalContact(about.Contact)
		}
		if !p.hospital.IsConnected(party) {
			m.Away, away = true, append(away, m.Name)
			m.Connection = "Not connected."
		}
		if link, connected := status.Links[name]; connected {
			m.Since, m.Route, m.Version = sinceText(link.Since), "Direct", status.Versions[name]
			if len(link.Via) > 0 {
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
		v.All = append(v.All, m)
	}
	title := "All other hospitals are connected."
	if away != nil {
		title = words.And(away) + " cannot be reached."
		var err error
		if v.Studies, err = p.withoutThem(r, away); err != nil {
			return err
		}
	}
	return p.write(w, "hospitals", frame{Title: title, Tab: "hospitals", Who: who}, v)
}

func sinceText(t time.Time) string { return t.Local().Format("2 January, 15:04") }

// withoutThem says which studies continue without some hospitals, and which wait.
func (p *Server) withoutThem(r *http.Request, away []string) (lines []string, err error) {
	all, err := p.service.List(r.Context())
	if err != nil {
		return nil, err
	}
	return consequences(all, away), nil
}

func consequences(all []service.Listed, away []string) (lines []string) {
	advice := "You do not have to do anything."
	for _, l := range all {
		switch {
		case l.Paused != nil:
			lines = append(lines, fmt.Sprintf("“%s”. %s", l.Called(), l.Now))
			advice = "It goes on by itself when they are back. If they stay away, write to their technical contacts."
		case l.State == proposal.Waiting:
			lines = append(lines, fmt.Sprintf("“%s” waits until its hospitals are connected.", l.Called()))
		case l.State == proposal.Running:
			lines = append(lines, fmt.Sprintf("“%s” goes on without %s.", l.Called(), words.And(away)))
		}
	}
	if lines == nil {
		lines = []string{"No study needs them now."}
	}
	return append(lines, advice)
}

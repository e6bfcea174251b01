package page

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"consilium/node"
	"consilium/node/record"
	"consilium/node/service"
)

// Settings are those of a home that are about the page.
type Settings struct {
	Listen string // HOST:PORT; empty: 127.0.0.1:7411, or another port when that is taken
	URL    string // at which people reach it, behind the hospital's reverse proxy; empty: on this machine
	Login  string // header in which that proxy names who has signed in; empty: people have passphrases
}

// Server serves the page over HTTP.
type Server struct {
	service  *service.Service
	hospital *node.Hospital
	settings Settings
	people   *people
	listener net.Listener // nil until the address is bound; only New and Serve touch it
	port     atomic.Int32 // of listener; 0 until then
	proxied  string       // the host of settings.URL, or ""
	cookie   string
	refusals refusals
	pace     pace
	intactAt atomic.Int64 // Unix time at which the record was last found intact, or 0
}

// New checks the settings, and binds the page's address if it can. Requests are answered once Serve runs.
//
// An address that is in use, or that the machine does not have yet, is no error: the hospital's status warns of it, and Serve tries again.
func New(s *service.Service, h *node.Hospital, settings Settings) (*Server, error) {
	p := &Server{
		service:  s,
		hospital: h,
		settings: settings,
		cookie:   "consilium-" + h.Name(h.Self),
	}

	var err error
	if p.people, err = openPeople(h.Home); err != nil {
		return nil, err
	}
	if err := checkListen(settings.Listen); err != nil {
		return nil, err
	}
	if p.proxied, err = hostOf(settings.URL); err != nil {
		return nil, err
	}

	p.bind()
	return p, nil
}

// URL returns where people open the page. It is empty if there is none, or while its address cannot be bound.
func (p *Server) URL() string {
	if p == nil || p.port.Load() == 0 {
		return ""
	}
	if p.settings.URL != "" {
		return strings.TrimSuffix(p.settings.URL, "/")
	}
	return "http://" + p.hosts()[0]
}

// Serve answers until ctx ends.
func (p *Server) Serve(ctx context.Context) error {
	if !p.awaitAddress(ctx) {
		return nil
	}

	server := &http.Server{
		Handler:           p.handler(),
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       30 * time.Second,
		MaxHeaderBytes:    32 << 10,
		BaseContext:       func(net.Listener) context.Context { return ctx },
	}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(p.listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Routes adds the commands about the page to the home's socket. p is nil if the page is switched off.
func (p *Server) Routes(all *http.ServeMux) {
	all.HandleFunc("POST /page", func(w http.ResponseWriter, r *http.Request) {
		var wanted Link
		err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 4<<10)).Decode(&wanted)
		switch {
		case err != nil:
		case p == nil:
			err = errors.New(`this hospital's page is switched off: remove page = "off" from config.toml, and restart the node`)
		case wanted.Remove:
			err = p.people.remove(wanted.Person)
		case p.URL() == "": // the link would hand its secret to the program that has the port
			err = errors.New("the node cannot listen on the page's address at present: `hospital-node status` says why")
		default:
			var t string
			t, err = p.people.invite(wanted.Person, wanted.ReadOnly)
			wanted.URL = p.URL() + "/enter/" + t
		}
		if err != nil {
			w.WriteHeader(http.StatusUnprocessableEntity)
			_ = json.NewEncoder(w).Encode(map[string]string{"error": err.Error()})
			return
		}
		_ = json.NewEncoder(w).Encode(wanted)
	})
}

// Link lets a person open the page for the first time.
type Link struct {
	Person   string `json:"person"`
	ReadOnly bool   `json:"read_only"`
	Remove   bool   `json:"remove"` // nobody of that name gets in any more
	URL      string `json:"url"`
}

// headers are sent with every response, and forbid everything that the page does not need. The referrer policy is not no-referrer:
// over plain HTTP browsers send no Sec-Fetch-Site, so the protection against cross-origin requests needs a form's Origin header,
// which that policy would blank.
var headers = map[string]string{
	"Content-Security-Policy": "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self'; " +
		"frame-ancestors 'none'; form-action 'self'; base-uri 'none'",
	"Referrer-Policy": "same-origin", "X-Content-Type-Options": "nosniff", "Cache-Control": "no-store",
	"Cross-Origin-Opener-Policy": "same-origin",
}

// handler rejects cross-origin requests and unknown Host headers.
func (p *Server) handler() http.Handler {
	guard := http.NewCrossOriginProtection()
	if p.settings.URL != "" {
		u, _ := url.Parse(p.settings.URL) // New has read it
		_ = guard.AddTrustedOrigin(u.Scheme + "://" + u.Host)
	}
	guard.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p.refuse(w, http.StatusForbidden, "a page of another origin wanted to decide something",
			messageView{Lines: []string{"Another web page tried to decide in your name. The program refused it."}})
	}))

	inner := guard.Handler(p.routes())
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for name, value := range headers {
			w.Header().Set(name, value)
		}
		if !slices.Contains(p.hosts(), r.Host) {
			p.refuse(w, http.StatusMisdirectedRequest, "the page was requested under an unknown host name", messageView{Lines: []string{
				"This page has another address: " + p.URL(), "If that does not work, ask your IT department to set page_url in config.toml.",
			}})
			return
		}
		r.Body = http.MaxBytesReader(w, r.Body, 64<<10)
		inner.ServeHTTP(w, r)
	})
}

// refuse rejects a request. The person is shown the message, and the audit record gets why.
func (p *Server) refuse(w http.ResponseWriter, status int, why string, m messageView) {
	p.refusals.note(p.service, why)
	p.showMessage(w, frame{Status: status, Title: "The program refused this."}, m)
}

// refusals go to the record once an hour each, so that repeated requests do not fill the disk.
type refusals struct {
	mu   sync.Mutex
	last map[string]time.Time
}

func (f *refusals) note(s *service.Service, why string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if time.Since(f.last[why]) < time.Hour {
		return
	}
	if f.last == nil {
		f.last = map[string]time.Time{}
	}
	f.last[why] = time.Now()
	s.Note(record.Event{Kind: record.Page, Reason: "refused: " + why})
}

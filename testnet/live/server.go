package live

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"embed"
	"errors"
	"fmt"
	"html/template"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"consilium/internal/base/htmlpage"
	"consilium/protocol/protocoltest"
	"consilium/testnet/standing"
)

//go:embed page.html.tmpl page.css page.js
var files embed.FS

var pageTemplate = template.Must(template.ParseFS(files, "page.html.tmpl"))

// maxWait is how long a request for the next version waits for one.
const maxWait = 25 * time.Second

// visitor is the person whom a hospital's own page invites.
const visitor = "visitor"

// headers forbid everything that the page does not need. The address holds the secret, so no other origin may get it as a referrer.
var headers = map[string]string{
	"Content-Security-Policy": "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; " +
		"frame-ancestors 'none'; form-action 'none'; base-uri 'none'",
	"Referrer-Policy": "same-origin", "X-Content-Type-Options": "nosniff", "Cache-Control": "no-store",
	"Cross-Origin-Opener-Policy": "same-origin",
}

type server struct {
	federation *standing.Federation
	console    *standing.Console
	state      *state

	saving sync.Mutex

	secret     string
	hosts      []string
	lastViewed atomic.Int64 // Unix time of a browser's latest request
}

// Serve serves a federation's page on a free port of the loopback interface, until stop is called. Call it before the nodes start,
// or it misses their first reports. tell gets each sentence of the page's log.
func Serve(f *standing.Federation, tell func(sentence string)) (url string, stop func(), err error) {
	members, err := f.Roster()
	if err != nil {
		return "", nil, err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, fmt.Errorf("listen for the testnet's page: %w", err)
	}

	var names []string
	for _, m := range f.Members() {
		names = append(names, m.Name)
	}
	port := strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)
	s := &server{
		federation: f,
		console:    standing.ConsoleOf(f),
		state:      newState(names, members.HasTestKey(), tell),
		secret:     strings.ToLower(rand.Text()),
		hosts:      []string{"127.0.0.1:" + port, "localhost:" + port},
	}
	s.console.Resume(s.state.restore(filepath.Join(f.Dir, savedFile)))
	s.console.Observe(s.state.observe)

	ctx, cancel := context.WithCancel(context.Background())
	web := &http.Server{Handler: s.handler(), ReadHeaderTimeout: 10 * time.Second, BaseContext: func(net.Listener) context.Context { return ctx }}
	var tasks sync.WaitGroup
	tasks.Go(func() { _ = web.Serve(listener) }) // it returns when stop closes it
	tasks.Go(func() { (&poller{federation: f, state: s.state, isWatched: s.isWatched}).run(ctx) })
	tasks.Go(func() { s.keepSaved(ctx) })

	return "http://" + s.hosts[0] + "/" + s.secret + "/", func() {
		s.console.Observe(nil)
		cancel()
		_ = web.Close()
		tasks.Wait()
		s.save()
	}, nil
}

// saveInterval bounds the posts that the page forgets if the testnet is killed. An entry of the log is saved at once.
const saveInterval = 10 * time.Second

func (s *server) keepSaved(ctx context.Context) {
	for version := -1; ; {
		select {
		case <-ctx.Done():
			return
		case <-s.state.noted:
		case <-time.After(saveInterval):
		}
		if now := s.controls().version; now != version {
			version = now
			s.save()
		}
	}
}

func (s *server) save() {
	s.saving.Lock()
	defer s.saving.Unlock()
	_ = s.state.save(filepath.Join(s.federation.Dir, savedFile), s.console.Hold()) // a full disk must not end the testnet, and its nodes warn
}

func (s *server) isWatched() bool { return time.Since(time.Unix(s.lastViewed.Load(), 0)) < watchedFor }

// handler admits only requests with the secret. It also refuses unknown host names, which defeats DNS rebinding, and orders from
// other origins.
func (s *server) handler() http.Handler {
	routes := http.NewServeMux()
	routes.HandleFunc("GET /{$}", s.show)
	routes.HandleFunc("GET /style.css", func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, "style.css", time.Time{}, strings.NewReader(htmlpage.Style))
	})
	routes.Handle("GET /page.css", http.FileServerFS(files))
	routes.Handle("GET /page.js", http.FileServerFS(files))
	routes.HandleFunc("GET /hospitals/{name}", s.openOwnPage)
	routes.HandleFunc("POST /hospitals/{name}/strike/{kind}", order(s.strike))
	routes.HandleFunc("POST /hospitals/{name}/heal", order(func(r *http.Request) error {
		// A restart must not be cut short because the browser has gone.
		return s.console.Heal(context.WithoutCancel(r.Context()), r.PathValue("name"))
	}))
	routes.HandleFunc("POST /pace/{pace}", order(func(r *http.Request) error {
		defer s.save()
		return s.console.SetPace(standing.Pace(r.PathValue("pace")))
	}))
	routes.HandleFunc("POST /step", order(func(*http.Request) error { s.console.Step(); return nil }))
	admitted := http.NewCrossOriginProtection().Handler(http.StripPrefix("/"+s.secret, routes))

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for name, value := range headers {
			w.Header().Set(name, value)
		}
		secret, _, hasSlash := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
		switch {
		case !slices.Contains(s.hosts, r.Host):
			http.Error(w, "This page has another host name. Open the address that `testnet up` has printed.", http.StatusMisdirectedRequest)
		case subtle.ConstantTimeCompare([]byte(secret), []byte(s.secret)) != 1:
			http.Error(w, "Open the whole address that `testnet up` has printed.", http.StatusNotFound)
		case !hasSlash:
			http.Redirect(w, r, "/"+s.secret+"/", http.StatusSeeOther)
		default:
			admitted.ServeHTTP(w, r)
		}
	})
}

// order answers with the error of a button's action, which the page shows.
func order(action func(*http.Request) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := action(r); err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	}
}

// strike injects or aims a fault. A partition takes the hospital and those that follow it, half of all.
func (s *server) strike(r *http.Request) error {
	target, err := s.federation.Find(r.PathValue("name"))
	if err != nil {
		return err
	}

	s.state.mu.Lock()
	hasEnded := s.state.hasEnded()
	s.state.mu.Unlock()
	if hasEnded && r.URL.Query().Get("before") != "" {
		return errors.New("the study has ended, so a fault has no round to wait for: choose “At once”")
	}

	names := []string{target.Name}
	all := s.federation.Members()
	for i := 1; r.PathValue("kind") == protocoltest.Partition && i < len(all)/2; i++ {
		names = append(names, all[(slices.Index(all, target)+i)%len(all)].Name)
	}
	return s.console.Strike(r.Context(), r.PathValue("kind"), names, r.URL.Query().Get("before"))
}

// openOwnPage leads to a hospital's own page, by a fresh link that signs the visitor in.
func (s *server) openOwnPage(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), pollTimeout)
	defer cancel()
	hospital, err := s.federation.Find(r.PathValue("name"))
	if err != nil {
		http.Error(w, err.Error(), http.StatusNotFound)
		return
	}
	link, err := hospital.Invite(ctx, visitor)
	if err != nil {
		http.Error(w, fmt.Sprintf("The node of %s does not answer. Heal it first.", hospital.Name), http.StatusServiceUnavailable)
		return
	}
	http.Redirect(w, r, link, http.StatusSeeOther)
}

// show renders the page. With ?since=VERSION it first waits for a later version.
func (s *server) show(w http.ResponseWriter, r *http.Request) {
	s.lastViewed.Store(time.Now().Unix())
	if since, err := strconv.Atoi(r.URL.Query().Get("since")); err == nil {
		s.state.awaitChange(r.Context(), since)
	}

	var html bytes.Buffer
	v, err := s.state.view(selectionOf(r.URL.Query()), s.controls())
	if err = errors.Join(err, pageTemplate.Execute(&html, v)); err != nil {
		http.Error(w, "draw the page: "+err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = html.WriteTo(w) // the browser may have gone
}

// controls reads the console. The version is read first: a change in between then costs one more request, and is not lost.
func (s *server) controls() controls {
	s.state.mu.Lock()
	c := controls{version: s.state.version, aims: map[string]standing.Aim{}}
	s.state.mu.Unlock()

	c.pace, c.next, c.waiting = s.console.Pace()
	for _, m := range s.federation.Members() {
		if aim, found := s.console.Aimed(m.Name); found {
			c.aims[m.Name] = aim
		}
	}
	return c
}

// awaitChange returns when the state is no longer of that version, or after maxWait.
func (s *state) awaitChange(ctx context.Context, version int) {
	s.mu.Lock()
	isCurrent := s.version == version
	changed := s.changed
	s.mu.Unlock()
	if !isCurrent {
		return
	}

	select {
	case <-changed:
	case <-ctx.Done():
	case <-time.After(maxWait):
	}
}

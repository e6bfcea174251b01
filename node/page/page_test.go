package page

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/identity"
	"consilium/node/nodetest"
	"consilium/node/record"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

var fullWork = identity.SignInScryptCost

func TestMain(m *testing.M) {
	identity.SignInScryptCost = 4
	nodetest.Main(m)
}

// Homes store keys of passphrases without their cost, so another cost would lock everybody out.
func TestTheCostOfAPassphraseStays(t *testing.T) { same(t, fullWork, 15) }

const passphrase = "four plain words here"

// house is a hospital with a page, and a study that waits for its answer.
type house struct {
	t     *testing.T
	home  string
	pages *Server
	study string // its hash

	proposer string // home of the hospital that has proposed it
}

func newHouse(t *testing.T, settings Settings) *house {
	t.Helper()
	return newHouseIn(t, nodetest.Honest(t, 4), settings)
}

func newHouseIn(t *testing.T, f *nodetest.Federation, settings Settings) *house {
	t.Helper()
	h := &house{t: t, home: f.Homes[1], proposer: f.Homes[0]}
	settings.Listen = "127.0.0.1:0"
	for i := range 2 {
		h.pages = startHospital(t, f, i, settings)
	}
	h.study = h.propose(map[string][]byte{proposal.StudyFile: []byte(pilot)}, "L. Keller")
	return h
}

func startHospital(t *testing.T, f *nodetest.Federation, i int, settings Settings) *Server {
	require.NoError(t, os.WriteFile(filepath.Join(f.Homes[i], "config.toml"), []byte("name = \"x\"\ndata = \"table.csv\"\n"), 0o600))
	table := "age,sex\n" + strings.Repeat("50,m\n61,<tt>f\n", 20)
	require.NoError(t, os.WriteFile(filepath.Join(f.Homes[i], "table.csv"), []byte(table), 0o600))
	node, err := f.Open(i, f.Options(i))
	require.NoError(t, err)
	ready := make(chan struct{})
	s, err := service.New(node, service.Options{
		Ready: func() { close(ready) },
	})
	require.NoError(t, err)
	pages, err := New(s, node, settings)
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 2)
	go func() { done <- pages.Serve(ctx) }()
	go func() { done <- errors.Join(s.Run(ctx), node.Close()) }()
	<-ready
	t.Cleanup(func() {
		cancel()
		require.NoError(t, errors.Join(<-done, <-done))
	})
	return pages
}

const pilot = "name = \"pilot\"\npurpose = \"<script>alert(1)</script>\"\ntask = \"synthetic\"\nrounds = 3\ntick = \"20ms\"\n"

// propose has the other hospital propose a study, and waits until it is here.
func (h *house) propose(files map[string][]byte, person string) (id string) {
	h.t.Helper()
	accept := []string{service.Exact, service.Examples("1")}
	shown, err := service.NewClient(h.proposer).Propose(h.t.Context(), service.Wanted{Person: person, Files: files, Accept: accept})
	require.NoError(h.t, err)

	await.Until(h.t, "the study and its documents have arrived", func() bool {
		here, err := h.pages.service.Read(h.t.Context(), shown.Hash, "")
		return err == nil && !slices.ContainsFunc(here.Documents, func(d service.Document) bool { return !d.Here })
	})
	return shown.Hash
}

// mine is the hospital's answer to the study.
func (h *house) mine() string {
	h.t.Helper()
	l, err := h.pages.service.Look(h.t.Context(), h.study)
	require.NoError(h.t, err)
	return l.Mine
}

// recorded tells whether the record has an event of the page with these words.
func (h *house) recorded(words string) bool {
	h.t.Helper()
	events, err := record.Read(h.home)
	require.NoError(h.t, err)
	for _, e := range events {
		if e.Kind == record.Page && strings.Contains(e.Sentence(), words) {
			return true
		}
	}
	return false
}

func (h *house) invite(person string, readOnly bool) (path string) {
	h.t.Helper()
	token, err := h.pages.people.invite(person, readOnly)
	require.NoError(h.t, err)
	return "/enter/" + token
}

// ask sends a request to the page as a browser of its machine would. A form makes it a POST.
func (h *house) ask(path string, form url.Values, change func(*http.Request)) *http.Response {
	h.t.Helper()
	address := h.pages.listener.Addr().String()
	method := http.MethodGet
	var body io.Reader
	if form != nil {
		method = http.MethodPost
		body = strings.NewReader(form.Encode())
	}
	r, err := http.NewRequestWithContext(h.t.Context(), method, "http://"+address+path, body)
	require.NoError(h.t, err)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if change != nil {
		change(r)
	}
	response, err := http.DefaultTransport.RoundTrip(r)
	require.NoError(h.t, err)
	h.t.Cleanup(func() { _ = response.Body.Close() })
	return response
}

func same[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%v instead of %v", got, want)
	}
}

// signIn is the cookie of somebody who has used a link.
func (h *house) signIn(path string) *http.Cookie {
	h.t.Helper()
	response := h.ask(path, url.Values{"passphrase": {passphrase}}, nil)
	same(h.t, response.StatusCode, http.StatusSeeOther)
	same(h.t, len(response.Cookies()), 1)
	return response.Cookies()[0]
}

var yes = url.Values{"answer": {"yes"}, "accept": {service.Exact}}

// Whoever is not a person of this house at its page decides nothing, and the record has it.
func TestNobodyElseDecides(t *testing.T) {
	long.SkipIfShort(t)

	h := newHouse(t, Settings{})
	link := h.invite("Anna Weber", false)
	for range 3 { // a program that reads her mail
		same(t, h.ask(link, nil, nil).StatusCode, http.StatusOK)
	}
	// a program that only asks whether the page is there wants to decide nothing
	same(t, h.ask("/", nil, func(r *http.Request) { r.Method = http.MethodHead }).StatusCode, http.StatusSeeOther)
	same(t, h.recorded("had not signed in"), false)
	anna := h.signIn(link)
	reader := h.signIn(h.invite("Rita Read", true))
	decide := "/studies/" + h.study
	as := func(c *http.Cookie, headers ...string) func(*http.Request) {
		return func(r *http.Request) {
			if c != nil {
				r.AddCookie(c)
			}
			for i := 0; i < len(headers); i += 2 {
				r.Header.Set(headers[i], headers[i+1])
			}
		}
	}
	for _, c := range []struct {
		name   string
		path   string
		change func(*http.Request)
		status int
		record string
	}{
		{"a page of another origin", decide, as(anna, "Sec-Fetch-Site", "cross-site"), http.StatusForbidden, "another origin"},
		{"the same in an old browser", decide, as(anna, "Origin", "https://evil.example"), http.StatusForbidden, "another origin"},
		{"another hospital's page on this machine", decide,
			as(anna, "Sec-Fetch-Site", "same-site", "Origin", "http://north.localhost:7411"), http.StatusForbidden, "another origin"},
		{"a name that leads here", decide, func(r *http.Request) { as(anna)(r); r.Host = "evil.example" }, http.StatusMisdirectedRequest,
			"an unknown host name"},
		{"a used link", link, nil, http.StatusGone, "this link was used"},
		{"somebody who may only read", decide, as(reader), http.StatusForbidden, "Rita Read, who may only read"},
		{"a stranger", decide, nil, http.StatusForbidden, "had not signed in"},
		{"a cookie of another hospital", decide, as(&http.Cookie{Name: anna.Name, Value: token()}), http.StatusForbidden,
			"had not signed in"},
		{"a header of a sign-in that the house does not have", decide, as(nil, "X-Remote-User", "Anna Weber"), http.StatusForbidden,
			"had not signed in"},
	} {
		t.Run(c.name, func(t *testing.T) {
			same(t, h.ask(c.path, url.Values{"answer": {"yes"}, "passphrase": {passphrase}}, c.change).StatusCode, c.status)
			same(t, h.mine(), "")
			same(t, h.recorded(c.record), true)
		})
	}
	same(t, h.ask(decide, yes, as(anna)).StatusCode, http.StatusSeeOther)
	same(t, h.mine(), "yes")
}

// Guessing a passphrase ends soon, and a study's author writes no script into the page.
func TestGuessesAndForeignText(t *testing.T) {
	long.SkipIfShort(t)

	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))
	text, err := io.ReadAll(h.ask("/studies/"+h.study, nil, func(r *http.Request) { r.AddCookie(anna) }).Body)
	require.NoError(t, err)
	same(t, strings.Contains(string(text), "&lt;script&gt;alert(1)") && !strings.Contains(string(text), "<script>alert"), true)
	for range maxFailures {
		_, err := h.pages.people.signIn("Anna Weber", "four other words here")
		same(t, err, errWrong)
	}
	_, err = h.pages.people.signIn("Anna Weber", passphrase)
	same(t, err, errTooMany)
	refused := h.ask("/sign-in", url.Values{"name": {"Anna Weber"}, "passphrase": {"wrong"}}, nil)
	same(t, refused.StatusCode, http.StatusSeeOther)
	// a link may say anything
	for address, want := range map[string]bool{refused.Header.Get("Location"): true, "/sign-in?wrong=too+many+wrong+passphrases": false} {
		text, err = io.ReadAll(h.ask(address, nil, nil).Body)
		require.NoError(t, err)
		same(t, strings.Contains(string(text), "too many wrong passphrases"), want)
	}
	same(t, h.recorded("a wrong passphrase"), true)
}

// A decision is recorded with the text that its person had before her, whoever else has opened the study since.
func TestTheRecordHasWhatWasRead(t *testing.T) {
	h := newHouse(t, Settings{})
	anna := h.signIn(h.invite("Anna Weber", false))
	rita := h.signIn(h.invite("Rita Read", true))
	page, err := io.ReadAll(h.ask("/studies/"+h.study, nil, func(r *http.Request) { r.AddCookie(anna) }).Body)
	require.NoError(t, err)
	text := regexp.MustCompile(`name="text" value="([0-9a-f]{64})"`).FindStringSubmatch(string(page))
	if text == nil {
		t.Fatal("the form does not say what was read")
	}
	same(t, h.ask("/studies/"+h.study+"?since="+h.study, nil, func(r *http.Request) { r.AddCookie(rita) }).StatusCode, http.StatusOK)
	same(t, h.ask("/studies/"+h.study, url.Values{"answer": {"yes"}, "accept": {service.Exact}, "text": {text[1]}},
		func(r *http.Request) { r.AddCookie(anna) }).StatusCode, http.StatusSeeOther)
	events, err := record.Read(h.home)
	require.NoError(t, err)
	for _, e := range events {
		if e.Kind == record.Answered && e.Person == "Anna Weber" {
			same(t, e.Shown, text[1])
			return
		}
	}
	t.Error("her answer is not in the record")
}

// The name that the house's own sign-in gives counts only from the node's own machine, and for people known here.
func TestOnlyTheProxySaysWhoSheIs(t *testing.T) {
	h := newHouse(t, Settings{Login: "X-Remote-User"})
	h.signIn(h.invite("Anna Weber", false))
	for _, c := range []struct {
		from string
		name string
		ok   bool
	}{{"127.0.0.1:9", "Anna Weber", true}, {"[::1]:9", "Anna Weber", true}, {"192.0.2.1:9", "Anna Weber", false},
		{"127.0.0.1:9", "Somebody", false}} {
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		r.RemoteAddr = c.from
		r.Header.Set("X-Remote-User", c.name)
		_, ok := h.pages.visitor(r)
		same(t, ok, c.ok)
	}
}

// The house's proxy gives the page a name. It may hand on that name, or the page's own.
func TestBehindTheHousesProxy(t *testing.T) {
	const name = "consilium.dresden.example"
	h := newHouse(t, Settings{URL: "https://" + name, Login: "X-Remote-User"})
	own, err := url.Parse("http://" + h.pages.listener.Addr().String())
	require.NoError(t, err)
	anna := h.signIn(h.invite("Anna Weber", false))
	same(t, anna.Secure && anna.HttpOnly && anna.SameSite == http.SameSiteLaxMode, true)
	for _, host := range []string{name, own.Host} {
		proxy := &httputil.ReverseProxy{
			Rewrite: func(r *httputil.ProxyRequest) {
				r.SetURL(own)
				r.Out.Host = host
				r.Out.Header.Set("X-Remote-User", "Anna Weber") // it has signed her in
			},
		}
		response := h.through(proxy, "https://"+name+"/studies/"+h.study)
		same(t, response.StatusCode, http.StatusSeeOther)
		same(t, h.mine(), "yes")
	}
}

// through sends her yes as an old browser does, by way of a proxy.
func (h *house) through(proxy http.Handler, address string) *http.Response {
	h.t.Helper()
	r, err := http.NewRequestWithContext(h.t.Context(), http.MethodPost, address, strings.NewReader(yes.Encode()))
	require.NoError(h.t, err)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Origin", h.pages.settings.URL)
	recorder := httptest.NewRecorder()
	proxy.ServeHTTP(recorder, r)
	return recorder.Result()
}

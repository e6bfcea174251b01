package page

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"consilium/internal/base/words"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/health"
	"consilium/node/nodetest"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

func TestHospitalsShowSinceWhenRouteAndVersion(t *testing.T) {
	h := newHouse(t, Settings{})
	cookie := h.signIn(h.invite("Anna Weber", true))

	text, err := io.ReadAll(h.ask("/hospitals", nil, func(r *http.Request) { r.AddCookie(cookie) }).Body)
	require.NoError(t, err)
	wanted := []string{">since ", `>Direct<td data-label="Version">` + node.Version, `<svg class="graph"`}
	for name, id := range h.pages.hospital.Status().PeerIDs {
		wanted = append(wanted, "<code>"+id+"</code>", "<title>"+words.Name(name)+": ")
	}
	for _, want := range wanted {
		if !strings.Contains(string(text), want) {
			t.Errorf("%q is not in %s", want, text)
		}
	}
}

func TestOwnViewDrawsOnlyThisHospitalsConnections(t *testing.T) {
	svg, err := ownView("Bern", []memberView{
		{Name: "Aachen", RoundTrip: roundTripText(12.4)},
		{Name: "<b>Chur", RoundTrip: roundTripText(0.42), Relayed: true},
		{Name: "Dresden", Away: true},
	}).HTML()
	require.NoError(t, err)

	for text, want := range map[string]int{
		"<line": 2, `<line class="relayed"`: 1, "<title>Aachen: 12 ms<": 1, "<title>&lt;b&gt;Chur: 0.4 ms, relayed<": 1,
		`class="peer offline"`: 1, "href": 0, "<b>": 0,
	} {
		if got := strings.Count(string(svg), text); got != want {
			t.Errorf("%q occurs %d times, want %d", text, got, want)
		}
	}
}

func TestAPageUnderAPathIsRefused(t *testing.T) {
	f := nodetest.Honest(t, 3)
	h, err := f.Open(0, f.Options(0))
	require.NoError(t, err)
	defer h.Close()

	_, err = New(nil, h, Settings{Listen: "127.0.0.1:0", URL: "https://apps.example/consilium"})
	if err == nil || !strings.Contains(err.Error(), "page_url") {
		t.Errorf("got %v", err)
	}
}

func TestAStandstillIsNeverReassuring(t *testing.T) {
	now := time.Now()
	report := &health.Report{LastSum: now.Add(-4 * time.Minute), Awaited: map[string]health.Reason{"chur": health.Silent}}
	studies := []service.Listed{{Name: "pilot", State: proposal.Running, Now: "Round 3.", Health: report}}
	if text := strings.Join(consequences(studies, []string{"Bern"}, now), " "); !strings.Contains(text, "goes on without Bern") {
		t.Errorf("while it advances: %s", text)
	}

	report.StalledSince = report.LastSum
	for _, away := range [][]string{nil, {"Bern"}} {
		want := "“pilot”. Round 3. The last sum was 4 minutes ago. Chur is connected, but its part has not arrived. " +
			"Please write to the technical contacts of these hospitals."
		if got := strings.Join(consequences(studies, away, now), " "); got != want {
			t.Errorf("without %v: got %q, want %q", away, got, want)
		}
	}
}

// Three of four hospitals are online, so the study is not paused, and it is too early to call it stalled.
func TestAWaitForAnAbsentHospitalIsNamed(t *testing.T) {
	l := service.Listed{Name: "pilot", State: proposal.Running}
	l.Health = &health.Report{Stage: health.Running, Awaited: map[string]health.Reason{"bern": health.Training, "dresden": health.Offline}}

	text := strings.Join(consequences([]service.Listed{l}, []string{"Dresden"}, time.Now()), " ")
	wantAll(t, text, "“pilot” is waiting for Dresden.", "technical contacts")
	same(t, strings.Contains(text, "goes on without") || strings.Contains(text, "not have to do"), false)
	same(t, nowView{Running: []runningLine{{Title: "pilot", Progress: new(Server).progress(l, nil)}}}.sentence(), "pilot is waiting for Dresden.")
}

func TestAllTimesAreInOneNamedZone(t *testing.T) {
	restart := time.Date(2027, 1, 9, 15, 15, 0, 0, time.FixedZone("CET", 3600))
	same(t, sinceText(restart), "9 January, 14:15 UTC")
	same(t, stamp(restart), "9 January 2027, 14:15 UTC")
}

func TestTheFrontPageNamesTheMembersThatCannotBeReached(t *testing.T) {
	h := newHouse(t, Settings{}) // in which only the first two of four members run
	cookie := h.signIn(h.invite("Anna Weber", true))

	text, err := io.ReadAll(h.ask("/", nil, func(r *http.Request) { r.AddCookie(cookie) }).Body)
	require.NoError(t, err)
	away := words.Names([]string{h.pages.hospital.Name(3), h.pages.hospital.Name(4)})
	if want := "<p>" + words.And(away) + " cannot be reached."; !strings.Contains(string(text), want) {
		t.Errorf("%q is not in %s", want, text)
	}
}

// A member that stays away is diagnosed anew with each dial, while the list of those connected stays the same.
func TestANewDiagnosisRefreshesThePage(t *testing.T) {
	h := newHouse(t, Settings{})
	before := h.pages.version(nil)
	h.pages.hospital.Trouble(1, "runs another release")
	if h.pages.version(nil) == before || !(frame{Tab: "hospitals"}).Live() {
		t.Error("the page Hospitals would stay as it is")
	}
}

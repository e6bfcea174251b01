package service

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/node"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

const endless = "name = \"pilot\"\ntask = \"synthetic\"\nrounds = 10000\ntick = \"20ms\"\n"

// runEndless starts a training of four hospitals that outlasts the test.
func runEndless(t *testing.T) (f *federation, name string) {
	f = newFederation(t, 4)
	name = f.propose(0, endless)
	f.answerAll(name, 1, 2, 3)
	for i := range 4 {
		f.until(i, name, "trains", func(l Listed) bool { return l.Round > 1 })
	}
	return f, name
}

func TestListStatusAndMetricsShowThePause(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f, name := runEndless(t)
		f.end(2)
		f.end(3)
		l := f.until(0, name, "is paused", func(l Listed) bool { return l.Paused != nil })
		if l.State != proposal.Running || !strings.HasPrefix(l.Now, "Paused: 2 of 4 hospitals are online, and 3 are needed. Round ") ||
			!strings.HasSuffix(l.Now, " is waiting for H3 and H4.") {
			t.Errorf("%s: %s", l.State, l.Now)
		}

		await.State(t, "the status is paused", func() (node.Status, bool) {
			s := f.Hospital(0).Status()
			return s, s.Paused != nil && slices.Equal(s.Waiting, []string{"h3", "h4"})
		})
		metrics := httptest.NewRecorder()
		f.Hospital(0).Monitor().ServeHTTP(metrics, httptest.NewRequest(http.MethodGet, "/metrics", nil))
		if !strings.Contains(metrics.Body.String(), "\nconsilium_paused 1") {
			t.Error(metrics.Body)
		}

		f.start(2)
		f.until(0, name, "goes on", func(now Listed) bool { return now.Paused == nil && now.Round > l.Round })
	})
}

// The hospital that differs from all others does not claim that the training waits for them.
func TestLoneVersionIsToldThatTheTrainingGoesOn(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f, name := runEndless(t)
		f.end(3)
		f.newer = true
		f.start(3)

		f.until(3, name, "is left out", func(l Listed) bool {
			return l.Paused == nil && strings.HasPrefix(l.Now, "It goes on without this hospital. H1, H2 and H3 run version")
		})
		await.State(t, "its status says so", func() ([]string, bool) {
			warnings := f.Hospital(3).Status().Warnings
			return warnings, strings.Contains(strings.Join(warnings, "\n"), "study pilot: It goes on without this hospital.")
		})
		f.until(0, name, "names who is left out", func(l Listed) bool { return strings.Contains(l.Now, "It goes on without H4, whose version") })

		f.end(2)
		f.until(0, name, "is paused", func(l Listed) bool { return l.Paused != nil && slices.Equal(l.Paused.Incompatible, []string{"h4"}) })
		f.until(3, name, "is paused", func(l Listed) bool { return l.Paused != nil && l.Paused.Online == 1 })
	})
}

func TestStaleHelloDoesNotKeepADeadHospitalOnline(t *testing.T) {
	at := func(second int) time.Time { return time.Unix(int64(1000+second), 0) }
	p := &presence{hellos: []hello{2: {at: at(0), Connected: []protocol.Party{1, 3}}, 3: {at: at(0)}}}
	p.reachable(1, protocol.NewSet(2, 3), time.Minute, at(1))

	if p.reachable(1, protocol.NewSet(2), time.Minute, at(2)).Has(3) {
		t.Error("a hello from before the loss counts")
	}
	p.hellos[2].at = at(20)
	if !p.reachable(1, protocol.NewSet(2), time.Minute, at(21)).Has(3) {
		t.Error("a hospital that a peer still reaches counts as offline")
	}
}

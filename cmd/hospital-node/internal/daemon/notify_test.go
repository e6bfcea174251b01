package daemon

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/health"
)

// inbox stands for the command notify.
type inbox struct {
	mu     sync.Mutex
	times  []time.Time
	events []string // of each command
	text   string   // of all
	hangs  bool
}

func (b *inbox) receive(ctx context.Context, events, message string) error {
	b.mu.Lock()
	b.times = append(b.times, time.Now())
	b.events = append(b.events, events)
	b.text += message
	b.mu.Unlock()

	if b.hangs {
		<-ctx.Done()
	}
	return errors.New("it has delivered the message, and fails all the same")
}

// expectEvents checks the events of all commands so far, and returns their messages.
func (m *member) expectEvents(want ...string) string {
	m.t.Helper()
	m.inbox.mu.Lock()
	defer m.inbox.mu.Unlock()
	if !slices.Equal(m.inbox.events, want) {
		m.t.Fatalf("%s has sent %q, want %q:\n%s", m.name, m.inbox.events, want, m.inbox.text)
	}
	return m.inbox.text
}

// checkNotifications judges what a stopped node has sent. Only a home that has lost files may repeat itself.
func (s *schedule) checkNotifications(h *hospital) {
	for _, secret := range append([]string{"no reason given", "could not compute", h.dir}, s.codes...) {
		if strings.Contains(h.inbox.text, secret) {
			s.t.Errorf("the notifications of %s contain %q:\n%s", h.name, secret, h.inbox.text)
		}
	}
	if h.wasRestored() || len(h.crashes) > 0 {
		return
	}

	for i := 1; i < len(h.inbox.times); i++ {
		if pause := h.inbox.times[i].Sub(h.inbox.times[i-1]); pause < time.Minute {
			s.t.Errorf("%s has run two commands within %v", h.name, pause)
		}
	}

	namesakes := map[string]int{}
	for _, f := range s.ledger.studies {
		namesakes[f.Name]++
	}
	for name, most := range namesakes {
		if ends := strings.Count(h.inbox.text, "study "+name+" has ended"); ends > most {
			s.t.Errorf("%s has reported %d ends of %s, want at most %d", h.name, ends, name, most)
		}
	}
}

func TestAnOperatorHearsOfEachEventOnce(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		h, hanging := s.remaining[0], s.remaining[2]
		hanging.stop()
		hanging.notifyOn = health.Events
		hanging.inbox.hangs = true
		hanging.start()

		s.stepTime.Store(int64(20 * time.Second))
		s.begin(slices.Concat(s.remaining[1:], s.remaining[:1]), "pilot", taskKind, draft{"rounds": "100"})
		s.awaitFact(func(f *facts) bool { return f.revealed[0] != nil })
		hanging.expectEvents("decision")

		s.pass(time.Second)
		s.remaining[2].stop()
		s.remaining[3].stop()
		s.pass(290 * time.Second)
		h.expectEvents("decision")
		s.pass(20 * time.Second)
		text := h.expectEvents("decision", "stalled")
		if want := "It does not wait for this hospital. H3 is not connected. H4 is not connected."; !strings.Contains(text, want) {
			s.t.Errorf("%q is missing in:\n%s", want, text)
		}

		h.restart()
		s.pass(80 * time.Second)
		h.expectEvents("decision", "stalled")
		s.startAll()
		s.pass(50 * time.Second)
		h.expectEvents("decision", "stalled", "resumed")

		// These two fall into the minute after that command, and so does a restart.
		s.stopStudy(nil)
		s.pass(6 * time.Second)
		s.beginRemoval(s.remaining[1], s.remaining[3])
		require.NoError(s.t, s.advanceChange(nil))
		s.pass(6 * time.Second)
		h.restart()
		s.pass(70 * time.Second)
		s.settle()
		s.pass(70 * time.Second)
		h.expectEvents("decision", "stalled", "resumed", "ended code")
	})
}

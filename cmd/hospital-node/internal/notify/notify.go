// Package notify runs a hospital's own command, the setting notify, when its node needs a person.
//
// A [Notifier] runs beside the node and only asks it questions, so no command can delay a study. Its messages leave the hospital's
// machine, and therefore hold no result, no reason why a study has ended, no error's text and no code.
package notify

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/health"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

const (
	minInterval  = time.Minute // between two commands, however much happens
	pollInterval = 5 * time.Second
	maxLines     = 50 // of events in one message
)

// Notifier gathers the events of one home, under all of its rosters, and sends each once.
type Notifier struct {
	// Send runs the command. Tests in virtual time replace it.
	Send func(ctx context.Context, events, message string) error

	home     string
	settings node.Settings
	log      *slog.Logger
	client   *service.Client
	wakeups  chan struct{}

	mu    sync.Mutex
	asked []event // that Run has yet to take
	page  string
}

// New returns the notifier of a home. Without the setting notify it does nothing.
func New(dir string, settings node.Settings, log *slog.Logger) *Notifier {
	if settings.NotifyOn == nil {
		settings.NotifyOn = []string{health.EventDecision}
	}
	return &Notifier{
		Send: func(ctx context.Context, events, message string) error {
			return RunCommand(ctx, settings.Notify, events, message)
		},
		home:     dir,
		settings: settings,
		log:      log,
		client:   service.NewClient(dir),
		wakeups:  make(chan struct{}, 1),
	}
}

func (n *Notifier) wants(event string) bool {
	return n.settings.Notify != "" && slices.Contains(n.settings.NotifyOn, event)
}

// SetPage sets the address of the hospital's page, which ends every message.
func (n *Notifier) SetPage(url string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.page = url
}

// Ask reports that a study awaits the decision of the hospital self. It never blocks.
func (n *Notifier) Ask(study *proposal.Study, by, self string) {
	if !n.wants(health.EventDecision) {
		return
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	text := fmt.Sprintf("%s asks %s to take part in the study %s", by, self, study.Name)
	if study.Purpose != "" {
		text += fmt.Sprintf(": %q", study.Purpose)
	}
	n.asked = append(n.asked, event{health.EventDecision, text})
	select {
	case n.wakeups <- struct{}{}:
	default:
	}
}

// Run watches the home until ctx ends. Events that it has not sent by then wait for the next start.
func (n *Notifier) Run(ctx context.Context) {
	if n.settings.Notify == "" {
		return
	}

	m := readMemory(n.home)
	for started := time.Now(); ; {
		n.gather(ctx, m, started)
		if ctx.Err() == nil && len(m.Pending) > 0 && time.Since(m.Sent).Abs() >= minInterval { // the clock may have been set back
			n.deliver(ctx, m)
		}
		m.save(n.log)

		select {
		case <-ctx.Done():
			m.Pending = append(m.Pending, n.takeAsked()...)
			m.save(n.log)
			return
		case <-n.wakeups:
		case <-time.After(pollInterval):
		}
	}
}

func (n *Notifier) takeAsked() (asked []event) {
	n.mu.Lock()
	defer n.mu.Unlock()
	asked, n.asked = n.asked, nil
	return asked
}

// gather adds the new events to those that are pending. A node that does not answer, as before its first roster, is asked again later.
func (n *Notifier) gather(ctx context.Context, m *memory, started time.Time) {
	m.Pending = append(m.Pending, n.takeAsked()...)

	var studies []service.Listed
	if !n.wants(health.EventStalled) && !n.wants(health.EventResumed) && !n.wants(health.EventEnded) {
		m.Studies = nil
	} else if n.client.Do(ctx, "/states", nil, &studies) == nil {
		m.observeStudies(studies, n.settings.Name, started)
	}

	if n.wants(health.EventCode) {
		if members, err := home.Membership(n.home); err == nil {
			m.observeOffers(members)
		}
	}
	m.Pending = slices.DeleteFunc(m.Pending, func(e event) bool { return !n.wants(e.Name) })
}

// deliver sends the pending events in one message. They count as sent from before the command starts, because one that fails or is
// interrupted may have reached somebody all the same.
func (n *Notifier) deliver(ctx context.Context, m *memory) {
	names, message := n.compose(m.Pending)
	m.Pending = nil
	m.Sent = time.Now()
	m.save(n.log)

	if err := n.Send(ctx, names, message); err != nil {
		n.log.Warn("notify: the command of config.toml fails", "events", names, "error", err)
	}
	m.Sent = time.Now()
}

// compose returns the names of some events, and a message with a line for each.
func (n *Notifier) compose(events []event) (names, message string) {
	var all, lines []string
	for _, e := range events {
		all = words.Add(all, e.Name)
		lines = append(lines, words.Printable(e.Text))
	}
	if more := len(lines) - maxLines; more > 0 {
		lines = append(lines[:maxLines], fmt.Sprintf("%d more are left out: see hospital-node study list.", more))
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	if n.page != "" {
		lines = append(lines, n.page)
	}
	return strings.Join(all, " "), strings.Join(lines, "\n") + "\n"
}

// Package daemon assembles the node that hospitals run: a node.Hospital, the service of its studies, the desk for changes of members,
// and the page. [Run] opens all of them again under each new roster.
package daemon

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/cmd/hospital-node/internal/notify"
	"consilium/internal/base/clock"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/ipc"
	"consilium/node/migrate"
	"consilium/node/page"
	"consilium/node/roster"
	"consilium/node/rounds"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

// Config describes the node of one home.
type Config struct {
	Home     string
	Settings node.Settings
	Roster   string // a file to use in place of the home's roster, or ""

	Logger    *slog.Logger
	Progressf func(format string, args ...any) // gets lines for the operator

	// StopMonitor ends a node.MonitorStart with which the caller has covered its own preparations. If it is nil, Run starts one.
	StopMonitor func()

	// These hooks may be nil. Options and Ready are called once for each roster.
	Options func(*node.Options)  // may change the options before the hospital is opened
	Ready   func(*node.Hospital) // the node accepts peers and commands

	// Rounds is passed on as service.Options.Rounds.
	Rounds func(ctx context.Context, study string, cfg *rounds.Config) context.Context

	send      func(ctx context.Context, events, message string) error // in tests, takes the place of the command notify
	lobbyHost node.HostMaker                                          // in tests, puts lobbies on a simulated network
}

// Report describes a node's run under its last roster. It is the output of `run --json`.
type Report struct {
	Name    string         `json:"name"`
	Refused map[string]int `json:"refused"`
	Traffic node.Traffic   `json:"traffic"`
}

type daemon struct {
	Config
	notifier *notify.Notifier
}

// Run takes part in the studies that people approve, until ctx ends. The report is nil if the node has not come to serve studies.
// Mistakes in the home's files are returned as a *home.InputError.
func Run(ctx context.Context, c Config) (*Report, error) {
	d := &daemon{c, notify.New(c.Home, c.Settings, c.Logger)}
	if d.StopMonitor == nil {
		d.StopMonitor = node.MonitorStart(d.Settings.Metrics)
	}
	defer func() { d.StopMonitor() }()

	// A second process on this home is about to be refused, and must not repeat the notifications of the first.
	isSecond := ipc.IsServing(d.Home)
	defer ipc.MarkServing(d.Home)()
	defer d.startNotifier(isSecond)()

	// Each pass runs under one roster. When the home adopts the next, the node is closed and opened again.
	for {
		r, err := d.awaitRoster(ctx)
		if r == nil || err != nil {
			return nil, err
		}
		report, changed, err := d.serve(ctx, r)
		if !changed || err != nil {
			return report, err
		}
		d.StopMonitor = node.MonitorStart(d.Settings.Metrics)
	}
}

// startNotifier runs the notifier until stop is called. It outlives every roster, and reports the code of the first.
func (d *daemon) startNotifier(awaitsLock bool) (stop func()) {
	if d.send != nil {
		d.notifier.Send = d.send
	}
	var delay time.Duration
	if awaitsLock {
		delay = 2 * lockTimeout
	}

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if clock.Sleep(ctx, delay) {
			d.notifier.Run(ctx)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// serve takes part in studies under one roster, until the node is stopped or the home has another roster.
func (d *daemon) serve(ctx context.Context, r *roster.Roster) (_ *Report, changed bool, err error) {
	options := node.Options{
		Roster:  r,
		Listen:  d.Settings.Listen,
		Relay:   d.Settings.Relay,
		Metrics: d.Settings.Metrics,
		Logger:  d.Logger,
	}
	if d.Options != nil {
		d.Options(&options)
	}

	var h *node.Hospital
	if err := retryWhileInUse(ctx, func() (err error) {
		if err = migrate.Home(d.Home, d.Logger); err == nil {
			h, err = node.Open(d.Home, options)
		}
		return err
	}); err != nil {
		return nil, false, err
	}
	defer func() { err = errors.Join(err, h.Close()) }()

	// A new roster or a lost home cancels ctx with a *rosterEndedError. A roster that the configuration names is never replaced.
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	if d.Roster != "" {
		err = h.MayStudy()
	} else {
		err = d.serveMembership(ctx, h, end)
	}
	if err != nil {
		return nil, false, err
	}
	h.Go(func() { watchHome(ctx, h, end) })

	// The page needs the service, and the service's routes need the page, so the callback reads pages only when it runs.
	var pages *page.Server
	s, err := service.New(h, service.Options{
		Routes: func(all *http.ServeMux) { pages.Routes(all) },
		Rounds: d.Rounds,
		Ready: func() {
			if d.Ready != nil {
				d.Ready(h)
			}
		},
		Asked: func(study *proposal.Study, by string) {
			if !study.State().Closed() && study.Said(h.Self) == nil { // a home that catches up also hears of past studies
				d.notifier.Ask(study, by, h.Name(h.Self))
			}
		},
	})
	if err != nil {
		return nil, false, err
	}

	if pages, err = d.openPage(ctx, s, h); err != nil {
		return nil, false, err
	}
	d.notifier.SetPage(pages.URL())

	h.Go(func() { keepReserve(ctx, d.Home) })

	d.StopMonitor()
	err = s.Run(ctx)
	over := (*rosterEndedError)(nil)
	if errors.As(context.Cause(ctx), &over) {
		changed = over.why == nil
		err = errors.Join(err, over.why)
	}
	return &Report{h.Name(h.Self), h.Refusals(), h.Traffic.Read()}, changed, err
}

// openPage serves the page on which people read and decide, unless the home's settings switch it off.
func (d *daemon) openPage(ctx context.Context, s *service.Service, h *node.Hospital) (*page.Server, error) {
	if d.Settings.Page == "off" {
		return nil, nil
	}
	pages, err := page.New(s, h, page.Settings{Listen: d.Settings.Page, URL: d.Settings.PageURL, Login: d.Settings.PageLogin})
	if err != nil {
		return nil, &home.InputError{Err: err}
	}
	h.Go(func() {
		if err := pages.Serve(ctx); err != nil {
			h.Logger.Error("the page", "error", err)
		}
	})
	if url := pages.URL(); url != "" { // otherwise the log warns, and the node goes on without its page
		d.Progressf("its page: %s; `hospital-node page --for 'Your Name' --home %s` lets you in", url, words.Shell(h.Home))
	}
	return pages, nil
}

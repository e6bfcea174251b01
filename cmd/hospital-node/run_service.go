package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"

	"consilium/internal/base/serving"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/joining"
	"consilium/node/page"
	"consilium/node/proposal"
	"consilium/node/roster"
	"consilium/node/service"
	"consilium/node/tables"
	"consilium/testnet"
)

// serviceReport is the result of run without a study.
type serviceReport struct {
	Name    string         `json:"name"`
	Refused map[string]int `json:"refused"`
	Traffic node.Traffic   `json:"traffic"`
}

// withoutStudy refuses flags that only apply to one study.
func (f *runFlags) withoutStudy() error {
	for name, set := range map[string]bool{"timeout": f.timeout != 0, "serve": f.serve, "approve": len(f.approve) > 0,
		"sit-out": f.sitOut} {
		if set {
			return &usageError{fmt.Errorf("--%s applies only to a single study: name it with --study FILE", name)}
		}
	}
	return nil
}

// runService runs until it is stopped, and takes part in the studies that people approve.
func runService(ctx context.Context, a *app, f *runFlags) (*serviceReport, error) {
	if err := f.withoutStudy(); err != nil {
		return nil, err
	}
	settings, _, err := readHome(f.home)
	if err != nil {
		return nil, err
	}
	d := &daemon{app: a, flags: f, settings: settings, stopMonitor: node.MonitorStart(settings.Metrics)}
	defer func() { d.stopMonitor() }()

	if f.data != "" {
		if _, err := tables.Add(ctx, f.home, f.data); err != nil {
			return nil, &usageError{err}
		}
	}
	if len(f.listen) > 0 {
		d.settings.Listen = f.listen
	}
	if err := node.CheckListen(d.settings.Listen); err != nil {
		return nil, &usageError{err}
	}

	// control is the link to a testnet that has started this process and injects its faults. Without --control it does nothing.
	control, err := testnet.JoinControl(f.control)
	if err != nil {
		return nil, &usageError{err}
	}
	ctx = control.Follow(ctx)
	defer control.Close(nil)
	d.control = control

	// Each pass runs under one roster. When the home adopts the next, the node is closed and opened again.
	defer serving.Mark(f.home)()
	for {
		r, err := d.roster(ctx)
		if r == nil || err != nil {
			return nil, err
		}
		report, changed, err := d.serve(ctx, r)
		if !changed || err != nil {
			return report, err
		}
		d.stopMonitor = node.MonitorStart(settings.Metrics)
	}
}

// awaitHome waits until a home has founded or joined a federation, and the command that did so has ended. It reports false if the
// node was stopped meanwhile. If the settings are there already, the health endpoints answer.
func awaitHome(ctx context.Context, a *app, home string) bool {
	begun := func() bool {
		return exists(filepath.Join(home, identity.KeyFile)) && (invitation.Begun(home) || exists(filepath.Join(home, node.RosterFile)))
	}
	if begun() {
		return true
	}

	settings, _ := node.ReadSettings(home) // a missing file is expected, and a wrong one is reported when the node starts
	defer node.MonitorStart(settings.Metrics)()
	a.progressf("%s belongs to no federation yet. Waiting for `hospital-node found`, `join` or `restore` there.", home)

	for awaitNextPoll(ctx) {
		if !begun() {
			continue
		}
		if inUse, _ := node.IsRunning(home); !inUse {
			return true
		}
	}
	return false
}

// daemon is the node of a home, which runs until it is stopped.
type daemon struct {
	app      *app
	flags    *runFlags
	settings node.Settings
	control  *testnet.Control

	stopMonitor func() // frees the address of the metrics for the hospital
}

// roster returns the roster to run under. A home that has founded or joined a federation waits here until all members have
// confirmed it. The roster is nil if the node was stopped meanwhile.
func (d *daemon) roster(ctx context.Context) (*roster.Roster, error) {
	home := d.flags.home
	file := filepath.Join(home, node.RosterFile)
	if d.flags.roster == "" && !exists(file) && invitation.Begun(home) {
		if err := retryWhileInUse(ctx, func() error { return joining.Wait(ctx, home, d.joining()) }); err != nil || ctx.Err() != nil {
			return nil, err
		}
	}
	if d.flags.roster == "" {
		if err := retryWhileInUse(ctx, func() error { return adoptSuccessor(d.app, home) }); err != nil {
			return nil, err
		}
	}
	r, err := roster.Read(cmp.Or(d.flags.roster, file))
	if err != nil {
		return nil, &usageError{err}
	}
	return r, nil
}

func (d *daemon) joining() joining.Options {
	return joining.Options{
		Listen: d.settings.Listen,
		Logger: d.app.logger(),
		Tell:   func(line string) { d.app.progressf("%s", line) },
	}
}

// serve takes part in studies under one roster, until the node is stopped or the home has another roster.
func (d *daemon) serve(ctx context.Context, r *roster.Roster) (_ *serviceReport, changed bool, err error) {
	options := node.Options{
		Roster:  r,
		Listen:  d.settings.Listen,
		Relay:   d.settings.Relay,
		Metrics: d.settings.Metrics,
		Logger:  d.app.logger(),
	}
	d.control.Watch(&options)
	tuneRuntime(len(r.Members))
	var home *node.Hospital
	if err := retryWhileInUse(ctx, func() (err error) { home, err = node.Open(d.flags.home, options); return err }); err != nil {
		return nil, false, err
	}
	defer func() { err = errors.Join(err, home.Close()) }()

	// A new roster or a lost home cancels ctx with a *rosterEndedError. A roster that --roster names is never replaced.
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	if d.flags.roster != "" {
		err = home.MayStudy()
	} else {
		err = d.serveMembership(ctx, home, end)
	}
	if err != nil {
		return nil, false, err
	}

	// The page needs the service, and the service's routes need the page, so the callback reads pages only when it runs.
	var pages *page.Server
	waiting := make(chan string, 1)
	s, err := service.New(home, service.Options{
		Routes: func(all *http.ServeMux) {
			if pages != nil {
				pages.Routes(all)
			}
		},
		Together: d.flags.control > 0,
		Rounds:   d.control.Mangle,
		Ready:    func() { d.ready(home) },
		Asked: func(study *proposal.Study, by string) {
			select {
			case waiting <- fmt.Sprintf("%s asks %s to take part in the study %s: %q", by, home.Name(home.Self), study.Name, study.Purpose):
			default: // a notification is pending already
			}
		},
	})
	if err != nil {
		return nil, false, err
	}

	if pages, err = openPage(ctx, d.app, s, home, d.settings); err != nil {
		return nil, false, err
	}
	if d.settings.Notify != "" {
		home.Go(func() { notify(ctx, home.Logger, d.settings.Notify, waiting, pages.URL()) })
	}

	d.stopMonitor()
	err = s.Run(ctx)
	over := (*rosterEndedError)(nil)
	if errors.As(context.Cause(ctx), &over) {
		changed = over.why == nil
		err = errors.Join(err, over.why)
	}
	return &serviceReport{home.Name(home.Self), home.Refusals(), home.Traffic.Read()}, changed, err
}

func (d *daemon) ready(home *node.Hospital) {
	d.control.Up(home)
	printAddresses(d.app, home)
	if file := filepath.Join(home.Home, "study.toml"); exists(file) {
		d.app.progressf("%s no longer starts automatically: propose it, or start it at all hospitals with --study.", file)
	}
	d.app.progressf("This node stays, and takes part in the studies that you approve: hospital-node study list --home %s",
		words.Shell(home.Home))
}

// rosterEndedError ends all work under a roster. why is nil if the home has the next roster, and an error otherwise.
type rosterEndedError struct{ why error }

func (e *rosterEndedError) Error() string { return "the roster is over" }

// serveMembership lets hospitals join, and members agree on the next roster, while studies run. It ends the studies if the home is
// lost.
func (d *daemon) serveMembership(ctx context.Context, home *node.Hospital, end context.CancelCauseFunc) error {
	members, err := joining.Open(home, d.joining())
	if err != nil {
		return err
	}
	home.Go(func() {
		if changed, err := members.Run(ctx); changed || err != nil {
			end(&rosterEndedError{err})
		}
	})
	home.Go(func() {
		if lost := home.AwaitLoss(ctx); lost != nil {
			end(&rosterEndedError{lost})
		}
	})
	return nil
}

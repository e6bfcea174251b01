package nodecmd

import (
	"context"
	"fmt"
	"path/filepath"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/daemon"
	"consilium/cmd/hospital-node/internal/datacmd"
	"consilium/cmd/hospital-node/internal/membercmd"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/tables"
	"consilium/testnet/rig"
)

// withoutStudy refuses flags that only apply to one study.
func (f *runFlags) withoutStudy() error {
	for name, set := range map[string]bool{"timeout": f.timeout != 0, "serve": f.serve, "approve": len(f.approve) > 0,
		"sit-out": f.sitOut, "exact": f.exact, "differs-from": len(f.differsFrom) > 0,
		"examples-per-patient": f.statement.Examples != 0, "beyond-budget": f.statement.BeyondBudget} {
		if set {
			return cli.BadInput(fmt.Errorf("--%s applies only to a single study: name it with --study FILE", name))
		}
	}
	return nil
}

// runService runs until it is stopped, and takes part in the studies that people approve.
func runService(ctx context.Context, a *cli.App, f *runFlags) (*daemon.Report, error) {
	if err := f.withoutStudy(); err != nil {
		return nil, err
	}
	settings, _, err := membercmd.ReadHome(f.home)
	if err != nil {
		return nil, err
	}
	stopMonitor := node.MonitorStart(settings.Metrics)
	defer stopMonitor()

	if f.data != "" || f.encoding != "" {
		added, err := tables.Import{File: f.data, Encoding: f.encoding}.Add(ctx, f.home)
		if err != nil {
			return nil, cli.BadInput(err)
		}
		if dropped := added.Mapping.Warning; dropped != "" {
			a.Warnf("%s.", dropped)
		}
		datacmd.RenewValidations(ctx, a, f.home)
	}
	if len(f.listen) > 0 {
		settings.Listen = f.listen
	}
	if err := node.CheckListen(settings.Listen); err != nil {
		return nil, cli.BadInput(err)
	}

	// control is the link to a testnet that has started this process and injects its faults. Without --control it does nothing.
	control, err := rig.JoinControl(f.control)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	ctx = control.Follow(ctx)
	defer control.Close(nil)

	return daemon.Run(ctx, daemon.Config{
		Home:        f.home,
		Settings:    settings,
		Roster:      f.roster,
		Logger:      a.Logger(),
		Progressf:   a.Progressf,
		StopMonitor: stopMonitor,
		Rounds:      control.Mangle,
		Options: func(o *node.Options) {
			control.Watch(o)
			tuneRuntime(len(o.Roster.Members))
		},
		Ready: func(h *node.Hospital) {
			control.Up(h)
			printReady(a, h)
		},
	})
}

func printReady(a *cli.App, h *node.Hospital) {
	printAddresses(a, h)
	if file := filepath.Join(h.Home, "study.toml"); cli.Exists(file) {
		a.Progressf("%s no longer starts automatically: propose it, or start it at all hospitals with --study.", file)
	}
	a.Progressf("This node stays, and takes part in the studies that you approve: hospital-node study list --home %s", words.Shell(h.Home))
}

// awaitHome waits until a home has founded or joined a federation, and the command that did so has ended. It reports false if the
// node was stopped meanwhile. If the settings are there already, the health endpoints answer.
func awaitHome(ctx context.Context, a *cli.App, home string) bool {
	begun := func() bool {
		return cli.Exists(filepath.Join(home, identity.KeyFile)) && (invitation.Begun(home) || cli.Exists(filepath.Join(home, node.RosterFile)))
	}
	if begun() {
		return true
	}

	settings, _ := node.ReadSettings(home) // a missing file is expected, and a wrong one is reported when the node starts
	defer node.MonitorStart(settings.Metrics)()
	a.Progressf("%s belongs to no federation yet. Waiting for `hospital-node found`, `join` or `restore` there.", home)

	for cli.AwaitNextPoll(ctx) {
		if !begun() {
			continue
		}
		if inUse, _ := node.IsRunning(home); !inUse {
			return true
		}
	}
	return false
}

package modelcmd

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/model/curve"
	"consilium/node/results/resultdir"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

// `predict`, `model export` and `study results` are often typed right after a node was restarted. This file keeps them from answering with
// the model that the node had when it stopped.

const (
	launchTimeout  = 3 * time.Second  // for a node that was put into the background by the line before
	catchUpTimeout = 20 * time.Second // for a node to hear from the others what it has missed
)

// AwaitCatchUp waits while a home has the model of a running training that is probably out of date, because its node has only just
// started. It returns at once for any other study, and gives up silently: the caller says which round the model is from.
func AwaitCatchUp(ctx context.Context, a *cli.App, home string, folder resultdir.Folder) {
	reports, _ := curve.Read(folder.Path) // whoever reads the model reports a damaged folder
	if slices.ContainsFunc(reports, func(r curve.Report) bool { return r.End == curve.Running }) {
		AwaitNode(ctx, a, home, cmp.Or(folder.Study, folder.Base()))
	}
}

// AwaitNode is [AwaitCatchUp] for a training that is known to run, even if the node was stopped before it had saved a model.
func AwaitNode(ctx context.Context, a *cli.App, home, study string) {
	client := service.NewClient(home)
	begun := time.Now()
	announced := false
	for time.Since(begun) < catchUpTimeout {
		l, err := client.Look(ctx, study)
		switch {
		case errors.Is(err, service.ErrNotRunning) && time.Since(begun) < launchTimeout:
		case err != nil || !isCatchingUp(l, time.Now()):
			return
		case !announced:
			a.Progressf("The node has just started. Waiting until it has caught up with the others.")
			announced = true
		}
		if !cli.AwaitNextPoll(ctx) {
			return
		}
	}
}

// isCatchingUp reports whether a node is fetching the result of a training, or has recently resumed it and seen no round end yet.
func isCatchingUp(l *service.Listed, now time.Time) bool {
	// Included is nil until this node has seen a sum. A node that cannot take part (Troubled) will see none, so nobody waits for it.
	resumed := l.State == proposal.Running && l.Mine == "yes" && !l.Troubled && l.Included == nil
	return l.Arriving() || l.Saving || resumed && (l.Started.IsZero() || now.Sub(l.Started) < catchUpTimeout)
}

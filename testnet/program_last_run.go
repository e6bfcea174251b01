package testnet

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"sync"

	"consilium/node/trainer"
	"consilium/node/trainer/lastrun"
	"consilium/protocol"
	"consilium/testnet/rehearsal"
)

// conclude lets each hospital's script run to its end with the result of a finished training, as a node does.
func (x *programTraining) conclude(ctx context.Context, final []byte, studySuffix string) {
	if step, _, err := x.plan.Next(final); step != "" || err != nil || x.plan.Loop == nil || x.plan.Validate || x.isRepeat {
		return
	}

	errs := make([]error, len(x.Names))
	var group sync.WaitGroup
	for i := range x.Names {
		party := protocol.Party(i + 1)
		cfg := x.config(party, nil)
		cfg.Secrets = x.secrets(party)
		cfg.StudySuffix = studySuffix
		if errs[i] = x.placeForTrials(&cfg); errs[i] != nil {
			continue
		}

		group.Go(func() {
			hospital := trainer.New(ctx, x.plan, cfg)
			defer hospital.Close()
			errs[i] = hospital.Conclude(final)
		})
	}
	group.Wait()

	failure := ""
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
		failure = fmt.Sprintf("The script's last run failed: %v.%s", errs[i], x.lastOutputOf(protocol.Party(i+1)))
	}
	if script := rehearsal.ScriptOf(ctx); script != nil && ctx.Err() == nil {
		script.Ran(failure)
	}
}

// saveLastRun keeps what a hospital's script has left in its last run, below the hospital's name in dir.
func (x *programTraining) saveLastRun(p protocol.Party, dir string) error {
	return lastrun.Copy(x.privateDir(p), filepath.Join(dir, x.Names[p-1]))
}

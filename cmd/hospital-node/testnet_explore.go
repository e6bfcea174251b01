package main

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/sim"
)

type exploreReport struct {
	Runs  int           `json:"runs"`
	Found []sim.Finding `json:"found"`
}

func newTestnetExplore(a *cli.App) *cobra.Command {
	e := &sim.Search{}
	minutes := 0.0
	cmd := &cobra.Command{
		Use:   "explore",
		Short: "Search for protocol violations within the tolerated faults",
		Long: "Simulates random federations with Byzantine hospitals, crashes, restarts and lossy links. A run that\n" +
			"violates a check is shrunk and saved as a manifest, which `testnet run` replays.",
		Example: "  hospital-node testnet explore --minutes 10",
		Args:    cli.NoArgs,
		RunE: a.Reports(func(cmd *cobra.Command, _ []string) (any, error) {
			if !(minutes > 0) {
				return nil, cli.BadInput(fmt.Errorf("--minutes %v: the time must be more than 0", minutes))
			}
			e.Time = time.Duration(minutes * float64(time.Minute))
			return runExplore(cmd.Context(), a, e)
		}),
	}
	flags := cmd.Flags()
	flags.Uint64Var(&e.Seed, "seed", 1, "seed of the first run")
	flags.Float64Var(&minutes, "minutes", 1, "duration of the search")
	flags.StringVar(&e.Dir, "out", "found", "folder for the manifests of failing runs")
	return cmd
}

func runExplore(ctx context.Context, a *cli.App, e *sim.Search) (*exploreReport, error) {
	// The many short runs keep little memory alive, so the garbage is collected less often. The deferred call restores the setting.
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	started := time.Now()
	e.Progress = func(runs int, found *sim.Finding) {
		if found != nil {
			a.Progressf("%s: %s", found.Kind, found.Manifest)
			return
		}
		a.Statusf("%d runs in %.0f s", runs, time.Since(started).Seconds())
	}

	found, runs, err := e.Run(ctx)
	if ctx.Err() != nil {
		err = errors.New("interrupted")
	}
	if err == nil && len(found) > 0 {
		err = errors.New("a run has violated a check, although the federation tolerates its faults")
	}

	a.Printf("%d runs: ", runs)
	if len(found) == 0 {
		a.Printf("nothing broke.\n")
	}
	var lines [][]string
	for _, f := range found {
		lines = append(
			lines,
			[]string{protocoltest.Explain(f.Kind), words.Count(f.Strikes, "strike"),
				"hospital-node testnet run " + words.Shell(f.Manifest)},
		)
	}
	if lines != nil {
		a.Printf("%d broke something.\n%s", len(found), cli.Aligned(lines))
	}
	return &exploreReport{runs, append([]sim.Finding{}, found...)}, err
}

// runSchedule replays, for `testnet run`, a manifest that explore has saved, and fails if the run violates an invariant again.
func runSchedule(ctx context.Context, a *cli.App, s *protocoltest.Schedule) (any, error) {
	what, err := s.Broke(ctx.Err)
	if err == nil && what != protocoltest.BrokeNothing {
		err = fmt.Errorf("the run violates a check: %s", protocoltest.Explain(what))
	}
	if err == nil {
		a.Printf("Nothing breaks.\n")
	}
	return map[string]any{"kind": what, "strikes": s.Strikes()}, err
}

func newTestnetMatrix(a *cli.App) *cobra.Command {
	schemes := ""
	seeds := 0
	cmd := &cobra.Command{
		Use:   "matrix",
		Short: "Simulate every fault in every phase and count the outcomes",
		Args:  cli.NoArgs,
		Long: "For each scheme, fault and phase, simulates the smallest federation that tolerates the fault. No run\n" +
			"may end with a wrong sum, a disagreement or a hang.",
		Example: "  hospital-node testnet matrix --scheme shamir --seeds 100",
		RunE: a.Reports(func(cmd *cobra.Command, _ []string) (any, error) {
			// The simulator runs rounds of secure aggregation, and training on shares has none.
			names := slices.DeleteFunc(slices.Clone(study.Schemes), func(s string) bool { return s == study.SchemeShares })
			if schemes != "" {
				names = strings.Split(schemes, ",")
			}
			cells, err := protocoltest.Matrix{}.Cells(names, protocoltest.Kinds())
			if err == nil && seeds < 1 {
				err = fmt.Errorf("--seeds %d: there must be at least 1 seed", seeds)
			}
			if err != nil {
				return nil, cli.BadInput(err)
			}
			return runMatrix(cmd.Context(), a, cells, seeds)
		}),
	}
	cmd.Flags().StringVar(&schemes, "scheme", "",
		"one or more of "+strings.Join([]string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier},
			",")+" (default: all)")
	cmd.Flags().IntVar(&seeds, "seeds", 10, "runs of each combination")
	return cmd
}

func runMatrix(ctx context.Context, a *cli.App, cells []protocoltest.Cell, seeds int) (any, error) {
	rows, err := sim.RunMatrix(ctx, cells, seeds, a.Statusf)
	lines := [][]string{{"scheme", "fault", "phase", "runs", "completed", "aborted", "wrong", "split", "hung"}}
	for _, r := range rows {
		lines = append(lines, append([]string{r.Scheme, r.Fault, r.Phase},
			strings.Fields(fmt.Sprint(r.Runs, r.Completed, r.Aborted, r.Wrong, r.Split, r.Hung))...))
	}
	a.Printf("%s", cli.Aligned(lines))
	return map[string]any{"cells": rows}, err
}

package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/testnet"
	"consilium/testnet/sweep"
)

func newTestnet(a *cli.App) *cobra.Command {
	up := newTestnetUp(a)
	cmd := a.Group("testnet", "Run a federation on this machine and inject faults",
		append(newTestnetActions(a), up, newTestnetStatus(a), newTestnetExec(a), newTestnetLogs(a),
			newTestnetRun(a), newTestnetMatrix(a), newTestnetExplore(a))...)
	cli.ListFirst(cmd, up)
	return cmd
}

const testnetTimeout = 10 * time.Minute

type testnetFlags struct {
	manifest string
	mode     string
	out      string
	shard    string
	timeout  time.Duration
}

func newTestnetRun(a *cli.App) *cobra.Command {
	f := &testnetFlags{}
	cmd := &cobra.Command{
		Use:   "run MANIFEST",
		Short: "Run a manifest's hospitals and faults, and check the outcome",
		Long: "Runs the hospitals of a manifest and injects its faults at the given rounds and phases. In mode\n" +
			"process each hospital is a process on loopback, which is killed with SIGKILL, paused with SIGSTOP or\n" +
			"disconnected. Mode virtual runs real nodes on a simulated network in virtual time, and mode sim only\n" +
			"the protocol's state machine. All modes train on the hospitals' rows. At the end every hospital's\n" +
			"sets and model are compared with the others' and, except for a program, every sum with the sum in the\n" +
			"clear. No process is left running.",
		Example: "  hospital-node testnet run examples/testnet-4.toml\n" +
			"  hospital-node testnet run examples/testnet-7.toml --mode virtual --out seven",
		Args: cli.OneFile,
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			f.manifest = args[0]
			return runTestnet(cmd.Context(), a, f, cmd.Flags().Changed)
		}),
	}
	flags := cmd.Flags()
	flags.StringVar(&f.mode, "mode", testnet.Process, "process, virtual or sim; a manifest with a sweep runs in sim, unless virtual is given")
	flags.StringVar(&f.shard, "shard", "", shardUsage)
	flags.StringVar(&f.out, "out", "", "folder for report.html, report.json, timeline.json, and the hospitals' logs")
	flags.DurationVar(&f.timeout, "timeout", testnetTimeout, "time limit for the whole run")
	return cmd
}

func runTestnet(ctx context.Context, a *cli.App, f *testnetFlags, given func(flag string) bool) (any, error) {
	ctx, stop := untilHangUp(ctx)
	defer stop()

	// A manifest is of one of four kinds: a schedule that `explore` has saved, a series of [[studies]], a sweep, or a single study.
	if schedule, err := testnet.ReadSchedule(f.manifest); err != nil {
		return nil, err
	} else if schedule != nil {
		return runSchedule(ctx, a, schedule)
	}
	lives, err := testnet.ReadLives(f.manifest)
	if lives != nil || err != nil {
		return runStudySeries(ctx, a, f, lives, err)
	}
	if f.mode == testnet.Sim || f.mode == testnet.Virtual || !given("mode") {
		if report, err := runManifestSweep(ctx, a, f, given("timeout")); report != nil || err != nil {
			return report, err
		}
	}
	if f.shard != "" {
		return nil, cli.BadInput(errors.New("--shard divides a sweep: give the manifest a key such as away = [0, 0.1]"))
	}

	show := testnetProgress(a)
	opt, err := testnetOptions(a, f.out, show.Event)
	if err != nil {
		return nil, err
	}
	within, cancel := context.WithTimeout(ctx, f.timeout)
	defer cancel()
	report, err := testnet.Run(within, f.manifest, f.mode, opt)
	switch {
	case ctx.Err() != nil:
		err = errors.New("interrupted; all hospitals were stopped")
	case errors.Is(err, context.DeadlineExceeded):
		err = fmt.Errorf("%w: not finished after %v (--timeout)", testnet.ErrTimeout, f.timeout)
	}
	if report == nil {
		return nil, err
	}

	report.Replay = "hospital-node testnet run " + words.Shell(f.manifest) + " --mode " + f.mode
	if f.out != "" {
		err = errors.Join(err, saveTestnet(f.out, report, err))
	}
	printTestnet(a, report)
	if f.out != "" {
		a.Printf("Everything is in %s; open %s in a browser.\n", f.out, filepath.Join(f.out, "report.html"))
	}
	return report, err
}

// runManifestSweep runs a manifest with absences in time, and returns nil for any other. A sweep may take hours, so it has a time
// limit only if one is given.
func runManifestSweep(ctx context.Context, a *cli.App, f *testnetFlags, limited bool) (*sweep.Report, error) {
	opt, err := sweepOptions(a, f.out, f.shard)
	if err != nil {
		return nil, err
	}

	if f.mode != testnet.Process { // the default of other manifests
		opt.Mode = f.mode
	}

	within := ctx
	if limited {
		var cancel context.CancelFunc
		within, cancel = context.WithTimeout(ctx, f.timeout)
		defer cancel()
	}
	report, err := testnet.SweepFile(within, f.manifest, opt)
	if err != nil && errors.Is(within.Err(), context.DeadlineExceeded) {
		err = fmt.Errorf("%w: not finished after %v (--timeout)", testnet.ErrTimeout, f.timeout)
	}
	return report, printSweep(ctx, a, report, f.out, err)
}

// saveTestnet writes the files that a testnet leaves, also a failed one.
func saveTestnet(dir string, report *testnet.Report, failed error) error {
	page, err := report.Page(failed)
	return errors.Join(err,
		report.WriteResults(filepath.Join(dir, "results")),
		durable.WriteJSON(filepath.Join(dir, "report.json"), report),
		durable.WriteJSON(filepath.Join(dir, "timeline.json"), report.Timeline),
		durable.WriteFile(filepath.Join(dir, "report.html"), page, 0o644))
}

func printTestnet(a *cli.App, r *testnet.Report) {
	a.Printf("%s", r.ResultsText())
	a.Printf("%s in mode %s: %d hospitals, %d rounds, %.1f s", r.Name, r.Mode, len(r.Hospitals), len(r.Rounds), r.Seconds)
	if r.VirtualSeconds != nil {
		a.Printf(" for %.1f s of virtual time", *r.VirtualSeconds)
	}
	a.Printf("\n")
	a.Printf("%s", r.Pauses.Text())
	for _, back := range r.Recoveries {
		a.Printf("%s caught up with the others %.2f s after %s ended\n", back.Hospital, back.Seconds, back.Fault)
	}
	for _, check := range r.Checks {
		mark := "ok    "
		if !check.OK {
			mark = "FAILED"
		}
		a.Printf("%s %s: %s\n", mark, check.Name, check.Detail)
	}
}

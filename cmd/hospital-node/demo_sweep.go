package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/testnet"
	"consilium/testnet/sweep"
)

// sweepFlags are the arguments of demo and sim that are about absences in time.
type sweepFlags struct {
	away   string
	outage string
	step   string
	runs   int
	shard  string

	schemes  []string // if --scheme lists several
	dropouts []int    // likewise, of --tolerate-dropouts
}

// The defaults of --step and --outage are those of a hospital. Short outages would hide what absence does to a model.
const (
	defaultStep   = "1m"
	stepsInOutage = 30
)

// timing returns --step and --outage with their defaults.
func (f *sweepFlags) timing() (step, outage string) {
	step = cmp.Or(f.step, defaultStep)
	if days, err := strconv.ParseFloat(strings.TrimSuffix(step, "d"), 64); err == nil && days > 0 {
		return step, cmp.Or(f.outage, fmt.Sprint(stepsInOutage*days, "d"))
	}

	length, _ := time.ParseDuration(step) // the sweep reports an error
	return step, cmp.Or(f.outage, (stepsInOutage * cmp.Or(length, time.Minute)).String())
}

const shardUsage = "I/N: do the I-th of N parts of a sweep, into the same --out; 0/N is N/N"

// checkSweep refuses the flags that need --away without it, and the values that do not go with it.
func (d *design) checkSweep() error {
	if err := refuseRateAsDrop(d.drops); err != nil {
		return err
	}
	if !d.isSwept {
		for _, row := range d.sweepRows() {
			if d.given(row.name) {
				return fmt.Errorf("--%s only applies to a sweep: add --away, such as --away 0.1", row.name)
			}
		}
		return nil
	}

	switch mode := d.demo.Mode; {
	case d.sweep.away == "":
		return errors.New("--away is empty: give a share of the time, such as 0.1")
	case d.given("runs") && d.sweep.runs < 1:
		return fmt.Errorf("--runs %d: there must be at least 1 run", d.sweep.runs)
	case d.given("mode") && mode != testnet.Sim && mode != testnet.Virtual:
		return fmt.Errorf("--away needs simulated time, which --mode %s does not have: leave --mode out, or use --mode virtual for real nodes", mode)
	case d.studyFile == cli.StdinName:
		return errors.New("--away needs the study in a file, to which its saved runs refer")
	}
	return nil
}

// refuseRateAsDrop points somebody who has given --drop a rate to --away.
func refuseRateAsDrop(drops []string) error {
	for _, drop := range drops {
		if strings.Trim(drop, "0123456789.,% ") == "" && strings.ContainsAny(drop, ".%") {
			return cli.BadInput(fmt.Errorf("--drop takes a hospital and a round, such as 2@train3; for a dropout rate, use --away %s",
				words.Shell(drop)))
		}
	}
	return nil
}

func runDemoSweep(ctx context.Context, a *cli.App, d *design, m testnet.Manifest) (*sweep.Report, error) {
	opt, err := sweepOptions(a, d.out, d.sweep.shard)
	if err != nil {
		return nil, err
	}

	opt.Mode = d.demo.Mode
	opt.Schemes = d.sweep.schemes
	opt.Dropouts = d.sweep.dropouts
	report, err := testnet.Sweep(ctx, m, opt)
	return report, printSweep(ctx, a, report, d.out, d.adviseOnPlainScript(err))
}

// sweepOptions returns the options that demo and testnet run share.
func sweepOptions(a *cli.App, out, shard string) (testnet.SweepOptions, error) {
	printer := a.Printer()
	opt := testnet.SweepOptions{Dir: out, Progress: func(done, total int) { printer.Count(time.Now(), "run", done, total) }}
	if shard == "" {
		return opt, nil
	}

	part, parts, _ := strings.Cut(shard, "/")
	var partErr, partsErr error
	opt.Shard, partErr = strconv.Atoi(part)
	opt.Shards, partsErr = strconv.Atoi(parts)
	if partErr != nil || partsErr != nil || opt.Shards < 1 || opt.Shard < 0 || opt.Shard > opt.Shards {
		return opt, cli.BadInput(fmt.Errorf("--shard %s: write the part and the number of parts, such as 3/10", shard))
	}
	if out == "" {
		return opt, cli.BadInput(errors.New("--shard needs --out, the folder that all shards write to"))
	}
	return opt, nil
}

// printSweep prints the report of a sweep, if there is one, and returns the command's error.
func printSweep(ctx context.Context, a *cli.App, report *sweep.Report, out string, err error) error {
	a.Screen().Clear()
	switch {
	case ctx.Err() != nil && out != "":
		return fmt.Errorf("interrupted; the finished runs are saved in %s, and the same command resumes from them", out)
	case ctx.Err() != nil:
		return errors.New("interrupted")
	case report == nil:
		return err
	}

	if a.Verbose {
		a.Printf("%s", report.Text())
	} else {
		a.Printf("%s", report.Brief())
	}
	if report.Reused > 0 {
		a.Printf("%s had been saved, and did not run again: the release, the settings and the input files are the same.\n",
			words.Count(report.Reused, "run"))
	}
	if out != "" {
		a.Printf("Report: %s\n", filepath.Join(out, curve.PageFile))
	} else if !a.Verbose {
		a.Printf("--verbose and --out DIR give the details.\n")
	}
	return err
}

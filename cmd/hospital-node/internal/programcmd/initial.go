package programcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/node/packcheck"
	"consilium/internal/node/reads"
	"consilium/node/trainer"
)

// The initial weights are packed with a program, and so reach every hospital. This file has the part of `program check` that tests whether
// they depend on the author's table or folder, and saves them.

const (
	initialFromTable = "the untrained model depends on the patients in the table, and every hospital of the study would get it. Make " +
		"the model before the program reads the table, and take constants such as a mean from the dictionary or the literature"
	initialFromFolder = "the untrained model depends on the data in the folder, and every hospital of the study would get it. Make " +
		"the model before the program reads the folder, and pack public weights with --file"
	initialDiffers   = "The untrained model came out differently on other rows. Check that the program does not make it from the patients."
	initialUnchecked = "The untrained model goes to all members unchecked, since the program could not be tried on a part of the folder."
)

// initialCheck keeps the author's patients out of the untrained model. It starts the program again with each half of the data, since one
// half may have all the patients on whom the model depends, such as the first or the oldest.
type initialCheck struct {
	app    *cli.App
	cfg    trainer.Config
	bundle *trainer.Bundle
	start  trainer.Start
	report *CheckReport

	isTestnet bool // the pack stays on this machine, so one half is enough, and a model without a seed is never refused
	trials    int
	files     []reads.File // of the folder, with those that the latest trial has varied
}

// verdict says how the untrained model of a part of the data compares with that of the whole.
type verdict int

const (
	untried     verdict = iota // a launch has failed, or nothing could be varied
	independent                // both halves give the same model
	dependent                  // a half gives another model, and the whole gives the same one again
	random                     // even the whole gives another model each time
)

// comparison is a verdict with the two models on which it rests.
type comparison struct {
	verdict
	whole, half *trainer.Bundle
}

// run adds its doubts to the report. It returns an error for a model that must not be packed.
func (c *initialCheck) run(ctx context.Context) error {
	isFolder := c.cfg.DataFolder != ""
	if !isFolder && c.cfg.Rows == nil {
		return nil
	}

	// A generator without a seed hides a dependence. A random split of fewer patients feigns one, because it leaves the generator
	// elsewhere for the weights that are drawn after it.
	plain := c.compare(ctx)
	pinned := plain
	if plain.verdict == random || plain.verdict == dependent && isFolder {
		pinned = c.comparePinned(ctx)
	}

	switch {
	case isFolder && (plain.verdict == untried || pinned.verdict == independent):
		c.searchFolder(plain.verdict != untried)
	case plain.verdict == independent:
	case plain.verdict == dependent:
		return c.blame(plain)
	case pinned.verdict == dependent && !c.isTestnet:
		return c.blame(pinned)
	case pinned.verdict == independent: // a table's program without a seed gets a draft, but no warning
		c.report.Doubts = append(c.report.Doubts, initialDiffers)
	default:
		c.report.doubt(initialDiffers)
	}
	return nil
}

// compare tries the halves of the data and, if one gives another model, the whole again.
func (c *initialCheck) compare(ctx context.Context) comparison {
	half := c.inspectHalf(ctx, false)
	if c.isSame(half) && !c.isTestnet {
		half = c.inspectHalf(ctx, true)
	}

	switch {
	case half == nil:
		return comparison{verdict: untried}
	case c.isSame(half):
		return comparison{verdict: independent}
	case c.isSame(c.inspect(ctx, c.cfg)):
		return comparison{dependent, c.bundle, half}
	}
	return comparison{verdict: random}
}

// comparePinned is compare for launches in which the library pins its generators.
func (c *initialCheck) comparePinned(ctx context.Context) comparison {
	pinned := *c
	pinned.isTestnet = false
	pinned.cfg.Command = append([]string{"/usr/bin/env", "CONSILIUM_PIN_SEEDS=1"}, c.cfg.Command...)
	defer func() { c.trials = pinned.trials }()

	whole := pinned.inspect(ctx, pinned.cfg)
	if whole == nil {
		return comparison{verdict: untried}
	}
	pinned.bundle = whole
	return pinned.compare(ctx)
}

// blame refuses a model that depends on the data. A small one, which has Values, only gets a warning, because earlier releases have
// packed it. Fixed tensors never pass.
func (c *initialCheck) blame(found comparison) error {
	finding := initialFromTable
	if c.cfg.DataFolder != "" {
		finding = initialFromFolder
	}

	c.report.Doubts = append(c.report.Doubts, initialDiffers)
	if c.bundle.Values == "" || found.half.Fixed != found.whole.Fixed {
		return errors.New(finding)
	}
	c.app.Progressf("Warning: %s.", finding)
	return nil
}

func (c *initialCheck) isSame(other *trainer.Bundle) bool {
	return other != nil && other.Untrained == c.bundle.Untrained && other.Fixed == c.bundle.Fixed
}

// inspectHalf is inspect for one half of the data. It also returns nil for a folder in which nothing can be varied.
func (c *initialCheck) inspectHalf(ctx context.Context, others bool) *trainer.Bundle {
	cfg := c.cfg
	if cfg.Rows != nil {
		cfg.Rows = reads.HalveRows(cfg.Rows, others)
	}
	if cfg.DataFolder == "" {
		return c.inspect(ctx, cfg)
	}

	scratch, err := os.MkdirTemp(cfg.Folder, ".view-")
	if err != nil {
		return nil
	}
	defer os.RemoveAll(scratch)
	view, err := reads.NewView(cfg.DataFolder, scratch, others)
	if err != nil {
		return nil
	}

	c.files = view.Files
	if !slices.ContainsFunc(c.files, func(f reads.File) bool { return f.IsVaried }) {
		return nil
	}
	cfg.Admit = func() (reads.Data, error) { return reads.Data{Folder: cfg.DataFolder, View: view}, nil }
	return c.inspect(ctx, cfg)
}

// inspect returns the bundle that another launch gives, or nil if that fails or has a model of another size.
func (c *initialCheck) inspect(ctx context.Context, cfg trainer.Config) *trainer.Bundle {
	// As in any trial, the program must neither find nor overwrite the files of another run.
	folder, err := os.MkdirTemp(cfg.Folder, ".trial-")
	if err != nil {
		return nil
	}
	c.trials++
	cfg.Log = nil
	cfg.Folder = folder
	cfg.Command = append([]string{"/usr/bin/env", "TMPDIR=" + folder}, cfg.Command...)
	cfg.Hospital = fmt.Sprint(cfg.Hospital, "-initial-", c.trials)
	start := c.start
	start.Study = cfg.Hospital

	again := *c.bundle
	if trainer.Inspect(ctx, cfg, &again, start) != nil || again.Size() != c.bundle.Size() {
		return nil
	}
	return &again
}

// searchFolder looks in the untrained model for the values of those files that no trial has cleared.
func (c *initialCheck) searchFolder(hasPassed bool) {
	var open []reads.File
	var openBytes, clearedBytes int64
	for _, f := range c.files {
		if hasPassed && f.IsVaried {
			clearedBytes += f.Size
		} else {
			open = append(open, f)
			openBytes += f.Size
		}
	}

	switch {
	case packcheck.CopiesFiles(c.bundle.UntrainedValues(), open):
		c.report.doubt("The untrained model has a run of values from a file in the folder, and every hospital of the study would get it. " +
			"Check that the program does not make it from the patients.")
	case openBytes >= clearedBytes:
		c.app.Progressf("%s", initialUnchecked)
	}
}

// saveInitial writes a large untrained model beside the packed program, unless that goes to a pipe or a device.
func saveInitial(b *trainer.Bundle, out string) error {
	if info, err := os.Stat(out); err == nil && !info.Mode().IsRegular() {
		return nil
	}
	return b.SaveInitial(out)
}

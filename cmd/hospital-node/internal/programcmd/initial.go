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
	initialUnchecked = "The untrained model goes to all members unchecked, since the program could not be tried on a part of the folder."
)

// initialCheck keeps the author's patients out of the untrained model. It starts the program again with half of the data and, if the
// model then differs, once more with all, since a program may draw from a generator without a seed. Of such a program it can tell
// nothing.
type initialCheck struct {
	app    *cli.App
	cfg    trainer.Config
	bundle *trainer.Bundle
	start  trainer.Start
	report *CheckReport

	triesBothHalves bool // one half may have all the patients on whom the model depends, such as the oldest
	trials          int
	files           []reads.File // of the folder, with those that the latest trial has varied
}

// run adds its doubts to the report. It returns an error for a model that must not be packed.
func (c *initialCheck) run(ctx context.Context) error {
	isFolder := c.cfg.DataFolder != ""
	if !isFolder && c.cfg.Rows == nil {
		return nil
	}

	other := c.inspectHalf(ctx, false)
	if c.triesBothHalves && c.isSame(other) {
		other = c.inspectHalf(ctx, true)
	}
	if isFolder && (other == nil || c.isSame(other) || c.differsOnlyByChance(ctx)) {
		c.searchFolder(other != nil)
		return nil
	}
	if c.isSame(other) {
		return nil
	}

	// The data are to blame only if others give another model, and the same give the same model.
	c.report.Doubts = append(c.report.Doubts, "The untrained model came out differently on other rows. Check that the program does not "+
		"make it from the patients.")
	if other == nil || !c.isSame(c.inspect(ctx, c.cfg)) {
		return nil
	}
	finding := initialFromTable
	if isFolder {
		finding = initialFromFolder
	}

	// A small model, which has Values, only gets a warning, because earlier releases have packed it. Fixed tensors never pass.
	if c.bundle.Values != "" && other.Fixed == c.bundle.Fixed {
		c.app.Progressf("Warning: %s.", finding)
		return nil
	}
	return errors.New(finding)
}

func (c *initialCheck) isSame(other *trainer.Bundle) bool {
	return other != nil && other.Untrained == c.bundle.Untrained && other.Fixed == c.bundle.Fixed
}

// differsOnlyByChance reports whether the whole folder and both its halves give one model once the library pins its generators. A random
// split of fewer patients leaves a generator elsewhere, and so changes all weights that are drawn after it.
func (c *initialCheck) differsOnlyByChance(ctx context.Context) bool {
	pinned := *c
	pinned.cfg.Command = append([]string{"/usr/bin/env", "CONSILIUM_PIN_SEEDS=1"}, c.cfg.Command...)
	defer func() { c.trials = pinned.trials }()

	whole := pinned.inspect(ctx, pinned.cfg)
	if whole == nil {
		return false
	}
	pinned.bundle = whole
	return pinned.isSame(pinned.inspectHalf(ctx, false)) && pinned.isSame(pinned.inspectHalf(ctx, true))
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

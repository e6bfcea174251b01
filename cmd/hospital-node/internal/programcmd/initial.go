package programcmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/node/trainer"
	"consilium/node/trainer/packcheck"
	"consilium/node/trainer/reads"
)

// The initial weights are packed with a program, and so reach every hospital. This file has the part of `program check` that tests whether
// they depend on the author's table or folder, and saves them.

const (
	initialFromTable = "the untrained model depends on the patients in the table, and every hospital of the study would get it. Make " +
		"the model before the program reads the table, and take constants such as a mean from the dictionary or the literature"
	initialFromFolder = "the untrained model depends on the data in the folder, and every hospital of the study would get it. Make " +
		"the model before the program reads the folder. Only if it starts from a file there that has no patients, such as published word " +
		"vectors, declare that file with --public"
	initialIfRandom  = ". If the model is merely random, seed its generator just before you draw it"
	initialFromBatch = "the program has run the model on some data before the training, which has moved its running statistics, and every " +
		"hospital of the study would get them. Call model.eval() before such a forward pass, and model.train() after it"
	initialHashesDiffer = "Warning: frozen tensors depend on the data. Only their hashes are sent, but a hospital whose program makes other " +
		"values cannot take part."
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

	isTestnet bool                   // the pack stays on this machine, so one half is enough, and a model without a seed is never refused
	public    map[string]os.FileInfo // files that the trials neither vary nor search

	trials       int
	hashesDiffer bool              // a trial has had other frozen tensors among those that stay at the hospitals
	files        []reads.File      // of the folder, with those that the latest trial has varied
	halves       []*trainer.Bundle // of the trials on a part of the folder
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

	if len(c.public) > 0 {
		c.report.doubt(fmt.Sprintf("--public declares that %s has no patients. It is not packed, but all members get whatever values the "+
			"untrained model takes from it, before they approve. Make sure of that file.", words.And(slices.Sorted(maps.Keys(c.public)))))
	}

	// A generator without a seed hides a dependence. A random split of fewer patients feigns one, because it leaves the generator
	// elsewhere for the weights that are drawn after it.
	plain := c.compare(ctx)
	if c.hashesDiffer {
		c.app.Progressf("%s", initialHashesDiffer)
	}
	c.report.IsRandom = plain.verdict == random
	pinned := plain
	if plain.verdict == random || plain.verdict == dependent {
		pinned = c.comparePinned(ctx)
	}

	switch {
	case isFolder && (plain.verdict == untried || pinned.verdict == independent):
		return c.searchFolder(plain.verdict != untried)
	case plain.verdict == independent, plain.verdict == dependent && pinned.verdict == independent:
	case pinned.verdict == dependent && (plain.verdict == dependent || !c.isTestnet):
		return c.blame(pinned)
	case plain.verdict == dependent:
		return c.blame(plain)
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
	defer func() { c.trials, c.halves = pinned.trials, pinned.halves }()

	whole := pinned.inspect(ctx, pinned.cfg)
	if whole == nil {
		return comparison{verdict: untried}
	}
	pinned.bundle = whole
	return pinned.compare(ctx)
}

// blame returns the refusal of a model that depends on the data.
func (c *initialCheck) blame(found comparison) error {
	shared, frozen := differingTensors(found.whole, found.half)
	finding := initialFromTable + initialIfRandom
	switch {
	case frozen == nil && !slices.ContainsFunc(shared, func(name string) bool { return !runningStatistic.MatchString(name) }):
		finding = initialFromBatch
	case c.cfg.DataFolder != "":
		finding = initialFromFolder + initialIfRandom
	}
	return errors.New(finding + ". Half of the data gives other values of " + listTensors(slices.Concat(shared, frozen)))
}

var runningStatistic = regexp.MustCompile(`\b(running_mean|running_var|num_batches_tracked)$`)

// differingTensors names the tensors that travel with the study, and have other values in a second bundle.
func differingTensors(a, b *trainer.Bundle) (shared, frozen []string) {
	differing := func(tensors []trainer.Tensor, x, y []byte) (names []string) {
		for _, t := range tensors {
			n := 4 * t.Size()
			if len(x) != len(y) || !bytes.Equal(x[:n], y[:n]) {
				names = append(names, t.Name)
			}
			x, y = x[n:], y[min(n, len(y)):]
		}
		return names
	}

	fixed := slices.DeleteFunc(slices.Clone(a.Local), func(t trainer.Tensor) bool { return t.Kind != "fixed" })
	x, y := a.UntrainedValues(), b.UntrainedValues()
	return differing(a.Tensors, x[0], y[0]), differing(fixed, x[1], y[1])
}

func listTensors(names []string) string {
	const maxListed = 3
	if more := len(names) - maxListed; more > 1 {
		names = append(names[:maxListed], fmt.Sprint(more, " more tensors"))
	}
	return words.Printable(words.And(names))
}

// isSame reports whether another launch has made the same values to send.
func (c *initialCheck) isSame(other *trainer.Bundle) bool {
	if other == nil || !slices.EqualFunc(other.UntrainedValues(), c.bundle.UntrainedValues(), bytes.Equal) {
		return false
	}
	c.hashesDiffer = c.hashesDiffer || other.Fixed != c.bundle.Fixed
	return true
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
	view, err := reads.NewView(cfg.DataFolder, scratch, others, slices.Collect(maps.Values(c.public))...)
	if err != nil {
		return nil
	}

	c.files = view.Files
	if !slices.ContainsFunc(c.files, func(f reads.File) bool { return f.IsVaried }) {
		return nil
	}
	cfg.Admit = func() (reads.Data, error) { return reads.Data{Folder: cfg.DataFolder, View: view}, nil }
	cfg.Command = append([]string{"/usr/bin/env", trainer.CompareFitted}, cfg.Command...)
	half := c.inspect(ctx, cfg)
	if half != nil {
		c.halves = append(c.halves, half)
	}
	return half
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

// searchFolder refuses an untrained model that has values of the files that no trial has cleared.
func (c *initialCheck) searchFolder(hasPassed bool) error {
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

	if packcheck.CopiesFiles(c.bundle.UntrainedValues(), open) {
		return errors.New(initialFromFolder + ". The model has a run of values from a file there")
	}
	if openBytes >= clearedBytes {
		c.app.Progressf("%s", initialUnchecked)
	}
	return nil
}

// saveInitial writes a large untrained model beside the packed program, unless that goes to a pipe or a device.
func saveInitial(b *trainer.Bundle, out string) error {
	if info, err := os.Stat(out); err == nil && !info.Mode().IsRegular() {
		return nil
	}
	return b.SaveInitial(out)
}

package trainer

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"consilium/internal/base/curve"
)

// Audit completes Inspect with the checks that need further runs of the program, and adds what they find to the bundle's Faults. s is
// as it was for Inspect, which ran at the first of the hospitals. The others run at the same time, and so need folders of their own.
//
// A check that gives no answer adds a fault that says so. The only error is for an untrained model that contains pooled statistics.
func Audit(ctx context.Context, b *Bundle, s Start, hospitals ...Config) error {
	for i := range hospitals {
		hospitals[i] = hospitals[i].forTrial()
	}
	if hasPooledInModel(ctx, hospitals[0], b, s) {
		return errors.New("the untrained model contains figures from consilium.pooled, which are not known until the study runs: use " +
			"them in the Dataset or the loss, or in a buffer with persistent=False")
	}
	if !b.isCustom { // the library prepares the rows, and knows that its loss is a mean
		return nil
	}

	found := make([][]string, len(hospitals))
	var group sync.WaitGroup
	for i, cfg := range hospitals {
		group.Go(func() { found[i] = auditHospital(ctx, cfg, b, s, i == 0) })
	}
	group.Wait()

	// A fault that is certain makes it pointless to say that another hospital's rows were not checked.
	faults := slices.Concat(found...)
	if slices.ContainsFunc(faults, mixesPatients) {
		faults = slices.DeleteFunc(faults, func(fault string) bool { return strings.HasPrefix(fault, uncheckedPrefix) })
	}
	for _, fault := range faults {
		if !slices.Contains(b.Faults, fault) && len(b.Faults) < maxFaults {
			b.Faults = append(b.Faults, fault)
		}
	}
	b.isAudited = true
	return nil
}

// forTrial returns a configuration whose runs log nothing and save no tensors.
func (cfg Config) forTrial() Config {
	cfg.Log = nil
	cfg.Logger = nil
	cfg.Keep = ""
	return cfg
}

// auditHospital returns the faults that show at one hospital, beyond those that Inspect has found at the first.
func auditHospital(ctx context.Context, cfg Config, b *Bundle, s Start, isFirst bool) (faults []string) {
	// A loss can be a mean at one hospital and not at another, as one over the unpadded hours is where all stays have one length.
	again := *b
	if !isFirst && Inspect(ctx, cfg, &again, s) == nil {
		faults = slices.DeleteFunc(again.Faults, func(fault string) bool { return !isCertain(fault) })
	}
	if !b.preparesRows {
		return faults
	}

	plan, err := NewPlan(Plan{Bundle: b, Study: s.Study, Parties: s.Parties, Rounds: s.Rounds, Seed: s.Seed,
		Settings: Settings{Settings: s.Settings}})
	if err != nil { // the caller's own plan is refused for the same reason
		return faults
	}
	// Among several hospitals, one with hardly any patients stays out of the training anyway.
	if fault := auditRows(ctx, plan, cfg); fault != "" && (isFirst || fault != uncheckedFewPatients) {
		faults = append(faults, fault)
	}
	return faults
}

// differsFromPooled is in the faults of a training that are certain.
const differsFromPooled = "so the training will differ from the pooled one"

// isCertain reports whether a fault holds for the whole study. The others, such as a gradient of zero, may be due to one hospital's
// few rows.
func isCertain(fault string) bool {
	return strings.Contains(fault, differsFromPooled) || strings.Contains(fault, "differs from the pooled one")
}

// trialFolder, in Config.Keep, is the working folder of the runs of auditOwnRows.
const trialFolder = "trial"

// auditOwnRows tests the program on this hospital's table, once in a study. It cannot do so sooner, since nothing of a program runs
// before it is approved. The verdict describes this hospital's patients, so it goes only into its own log and results.
func (t *Trainer) auditOwnRows(ctx context.Context) {
	if !t.AuditsRows || t.isAudited || t.Validate || t.cfg.Keep == "" || curve.HasRemark(t.cfg.Keep, remarkOnRows) {
		return
	}

	// The round that waits for the program keeps two thirds of its time.
	limited, cancel := context.WithTimeout(ctx, t.cfg.Limit/3)
	defer cancel()

	// The program's working folder persists, and a cache of a trial's table must not reach the training.
	cfg := t.cfg.forTrial()
	cfg.Folder = filepath.Join(t.cfg.Keep, trialFolder)
	defer os.RemoveAll(cfg.Folder)
	fault := auditRows(limited, t.Plan, cfg)
	if ctx.Err() != nil { // the next launch tries again
		return
	}

	if slices.Contains(t.Faults, fault) { // everybody has read that
		fault = ""
	} else if t.dp != nil && mixesPatients(fault) {
		fault += " " + epsilonIsVoid
	}
	t.remark(remarkOnRows, fault)
}

// hasPooledInModel reports whether the untrained model depends on consilium.pooled: it changes when the placeholder statistics (see
// standIns) are shifted, and does not change when they stay the same, which rules out mere randomness. Every hospital starts from
// the packed model, so such a tensor would keep the placeholders for the whole training.
func hasPooledInModel(ctx context.Context, cfg Config, b *Bundle, s Start) bool {
	differs := func(shift float64) bool {
		again := *b
		s.Pooled = cfg.tableCoding().standIns(shift)
		return Inspect(ctx, cfg, &again, s) == nil && (again.Untrained != b.Untrained || again.Fixed != b.Fixed)
	}
	return len(b.Pooled) > 0 && differs(0.25) && !differs(0)
}

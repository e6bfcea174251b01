package trainer

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
)

// Audit runs a program on altered copies of the hospitals' tables, and adds what it finds to the bundle's Findings. A check that gives
// no answer adds a fault that says so. s is as it was for Inspect, which ran at the first of the hospitals.
//
// Each run has its own working folder, TMPDIR and names of study and hospital. A program may still write to a fixed path, so Audit
// must not run during a training with the same program.
//
// A bundle that was read from a file is inspected first, and its Findings are replaced. Only that inspection can return an error.
func Audit(ctx context.Context, b *Bundle, s Start, hospitals ...Config) error {
	if !b.isInspected {
		if err := reinspect(ctx, hospitals[0], b, s); err != nil {
			return err
		}
	}

	b.testSets = map[string]*int{hospitals[0].Hospital: b.testExamples}
	if b.triesMetrics {
		b.addFindings(auditMetrics(ctx, hospitals[0], b, s))
	}

	var faults []Finding
	if b.isCustom { // otherwise the library prepares the rows, and knows that its loss is a mean
		var testSets []*int
		faults, testSets = auditHospitals(ctx, b, s, hospitals)
		for i := 1; i < len(hospitals); i++ {
			b.testSets[hospitals[i].Hospital] = testSets[i]
		}
	}

	// If consilium.fit is known to take its examples from the table, they can be the same only if the tables are.
	followsTable := b.Fit() && !slices.ContainsFunc(faults, Finding.IsInconclusive)
	if len(hospitals) > 1 && (!followsTable || bytes.Equal(hospitals[0].Rows, hospitals[1].Rows)) && trainAlike(ctx, b, s, hospitals) {
		faults = slices.DeleteFunc(faults, Finding.isUnchecked)
		faults = slices.Insert(faults, 0, difference("rows", SameExamples))
	}

	// The values alone are weaker evidence than the trials, and refuse nothing, since a table may have come standardised.
	if b.looksScaled && (!b.Fit() || slices.ContainsFunc(faults, Finding.isUnchecked)) {
		faults = append(faults, faultOfOwnScale)
	}
	b.addFindings(faults)
	return nil
}

// RepeatsExamples reports whether a trial at the hospital where [Inspect] has run makes the same training examples again.
func RepeatsExamples(ctx context.Context, cfg Config, b *Bundle, s Start) bool {
	model, err := describe(ctx, cfg.renamedForTrial(0), b, s)
	return err == nil && cfg.splitOf(model, s.Seed, nil) == b.inspectedSplit
}

// auditHospitals returns the faults that show at any of the hospitals, and the size of each one's test set.
func auditHospitals(ctx context.Context, b *Bundle, s Start, hospitals []Config) ([]Finding, []*int) {
	found := make([][]Finding, len(hospitals))
	scalers := make([]scalerInputs, len(hospitals))
	objects := make([][]fitted, len(hospitals))
	testSets := make([]*int, len(hospitals))
	var group sync.WaitGroup
	for i, cfg := range hospitals {
		group.Go(func() {
			var own Bundle
			found[i], own = auditHospital(ctx, cfg, b, s, i == 0, len(hospitals) > 1)
			scalers[i] = own.scalerInputs
			objects[i] = own.fitted
			testSets[i] = own.testExamples
		})
	}
	group.Wait()

	// The trials on a table have said more about a loss's weights, if they have noticed them.
	faults := slices.Concat(found...)
	unlike := findUnlikeFitted(objects, b.preparesRows && len(faults) == 0)
	if slices.ContainsFunc(faults, Finding.mixesPatients) {
		unlike = slices.DeleteFunc(unlike, Finding.mixesPatients)
	}
	faults = append(faults, unlike...)

	// A fault that is certain makes it pointless to say that another hospital's rows were not checked.
	if slices.ContainsFunc(faults, Finding.mixesPatients) {
		faults = slices.DeleteFunc(faults, Finding.isUnchecked)
	}

	if fault := findUnlikeColumns(scalers); fault != noFinding {
		faults = slices.Insert(faults, 0, fault)
	}
	return faults, testSets
}

func (b *Bundle) addFindings(faults []Finding) {
	for _, fault := range faults {
		if !slices.Contains(b.Findings, fault) && len(b.Findings) < maxFindings {
			b.Findings = append(b.Findings, fault)
		}
	}
}

// auditMetrics lets the adapter for Flower or NVFlare play some rounds with its client, as _checks/client_metrics.py describes.
func auditMetrics(ctx context.Context, cfg Config, b *Bundle, s Start) []Finding {
	const played = 8 // a client may end after the rounds that it is told of
	s.Rounds = max(s.Rounds, played)
	trial := cfg.renamedForTrial(1)
	trial.trialEnv = "CONSILIUM_TRY_METRICS=1"

	model, err := describe(ctx, trial, b, s)
	if err != nil {
		return []Finding{{Kind: Unchecked, Claim: "the metrics describe the joint model", Text: "the client failed or took too long in a trial."}}
	}
	return model.findings()
}

// reinspect starts a packed program at a hospital, refuses one that could not train there, and learns what the file does not record.
func reinspect(ctx context.Context, cfg Config, b *Bundle, s Start) error {
	trial := cfg.renamedForTrial(0)
	trial.Log = cfg.Log
	if b.Fixed != "" {
		s.Seed = b.FixedSeed
	}

	model, err := describe(ctx, trial, b, s)
	if err != nil {
		return err
	}
	if err := cmp.Or(b.options.Scalers.compare(model.Scalers.names()), b.compareFrozen(model), b.compareShapes(model)); err != nil {
		return fmt.Errorf("the program: %w", err)
	}
	return b.takeModel(model, s)
}

// compareShapes refuses a model that lacks a packed tensor, or has it in another shape. It is less strict than matches, because
// inspecting a program that an earlier release has packed can find further tensors, kinds and metrics.
func (b *Bundle) compareShapes(model *initialModel) error {
	shapes := map[string][]int{}
	for _, t := range model.Tensors {
		shapes[t.Name] = t.Shape
	}

	for _, t := range slices.Concat(b.Tensors, b.Local) {
		if shape, has := shapes[t.Name]; !has {
			return fmt.Errorf("%w. It lacks the tensor %q", errOtherModel, t.Name)
		} else if !slices.Equal(shape, t.Shape) {
			return fmt.Errorf("%w. Its tensor %q has the shape %v here, and %v in the study, so give that a fixed size", errOtherModel, t.Name, shape, t.Shape)
		}
	}
	return nil
}

// auditHospital returns the faults that show at one hospital, beyond those that Inspect has found at the first. It also returns that
// hospital's own inspection, with what its program has fitted if there are others to compare it with.
func auditHospital(ctx context.Context, cfg Config, b *Bundle, s Start, isFirst, hasOthers bool) (faults []Finding, again Bundle) {
	// A loss can be a mean at one hospital and not at another, as one over the unpadded hours is where all stays have one length.
	again = *b
	again.testExamples = nil
	trial := cfg.renamedForTrial(0)
	trial.trialEnv = CompareFitted
	if hasOthers && Inspect(ctx, trial, &again, s) == nil && !isFirst {
		faults = slices.DeleteFunc(again.Findings, func(f Finding) bool { return !f.isDifference() })
	}
	if !b.preparesRows {
		return faults, again
	}

	plan, err := trialPlan(b, s)
	if err != nil { // the caller's own plan is refused for the same reason
		return faults, again
	}
	// Among several hospitals, one with hardly any patients stays out of the training anyway.
	if fault := auditRows(ctx, plan, cfg); fault != noFinding && (isFirst || fault != uncheckedFewPatients) {
		faults = append(faults, fault)
	}
	return faults, again
}

// trialPlan returns a plan with the program's own settings, and otherwise the defaults.
func trialPlan(b *Bundle, s Start) (*Plan, error) {
	return NewPlan(Plan{Bundle: b, Study: s.Study, Parties: s.Parties, Rounds: s.Rounds, Seed: s.Seed,
		Settings: Settings{Settings: s.Settings}})
}

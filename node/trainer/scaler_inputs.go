package trainer

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/protocol"
)

// scalerInputs describes what a program has fitted its scalers to in one launch. Only secure sums of it leave the hospital.
type scalerInputs []struct {
	Columns []ownColumn `json:"columns"`
	Rows    int         `json:"rows"`
	Digest  string      `json:"digest"` // of the values, in any order of the rows

	// A library that checks scalers sets IsChecked and the fields that follow it here and in ownColumn, while it has no joint figures.
	IsChecked bool `json:"checked"`
	Copies    int  `json:"copies"` // rows that repeat another, unless equal rows are likely to be different patients
}

// ownColumn is a scaler's column at one hospital.
type ownColumn struct {
	scaledColumn
	Uncommon int `json:"uncommon"` // values that differ from the commonest

	Copies      int  `json:"copies"`    // by which Uncommon falls without the scaler's Copies
	IsDominated bool `json:"dominated"` // one row has nearly all of the sum of squares
	Differing   *int `json:"differing"` // rows, from the most similar column of an earlier scaler; nil if none is similar

	// A scaler with bounds sets these. Bounded has the sums of the values' parts, as nnet.Summary defines them for a noisy sum.
	Bounds  *[2]float64 `json:"bounds"`
	Bounded [3]float64  `json:"bounded"`

	differs bool // the program has another column here than when it was packed
}

func (in scalerInputs) names() scalerColumns {
	if len(in) == 0 {
		return nil
	}
	names := make(scalerColumns, len(in))
	for i, fit := range in {
		for _, column := range fit.Columns {
			names[i] = append(names[i], column.Name)
		}
	}
	return names
}

func (in scalerInputs) areChecked() bool { return len(in) > 0 && in[0].IsChecked }

func (in scalerInputs) digest() (all string) {
	for _, fit := range in {
		all += fit.Digest
	}
	return all
}

// standIns returns figures of a realistic size for a trial. All differ from those that the library takes when it is given none.
func (in scalerInputs) standIns() [][]scaledColumn {
	figures := make([][]scaledColumn, len(in))
	for i, fit := range in {
		for _, c := range fit.Columns {
			figures[i] = append(figures[i], scaledColumn{c.Name, c.Count + 1, c.Mean - math.Sqrt(c.Variance)/4, 1.5 * c.Variance})
		}
	}
	return figures
}

// otherColumnsError names the first packed column that a hospital lacks in its place, or the last one if it has more.
type otherColumnsError struct {
	index int
	label string
}

func (e otherColumnsError) Error() string {
	return fmt.Sprintf("the columns of consilium.StandardScaler differ between hospitals, at or after %s: fit the same scalers everywhere, "+
		"and give get_dummies a fixed list of levels, as in pandas.Categorical(values, categories=[…])", e.label)
}

func (otherColumnsError) Unwrap() error { return errOtherModel }

// compare refuses other columns than the packed ones.
func (c scalerColumns) compare(found scalerColumns) error {
	if slices.EqualFunc(c, found, slices.Equal) {
		return nil
	}
	if len(c) == 0 {
		return errors.New("it fits a consilium.StandardScaler, but did not when it was packed: pack it again with the study's settings")
	}

	want, got := c.labels(), found.labels()
	i := 0
	for i < len(want)-1 && i < len(got) && want[i] == got[i] {
		i++
	}
	return otherColumnsError{i, want[i]}
}

var errScalerInputVaries = errors.New("consilium.StandardScaler or counts gets other values from one launch of the program to the next, so " +
	"its figures would not be those of the training: make `import consilium` the first line, give each split a seed, as in " +
	"random_state=0, and leave the data unchanged")

// separateScaled refuses, while a program is packed, what would go wrong once the joint figures replace the stand-ins. Like
// separatePooled, it returns the model without the buffers of a loss that depend on them.
func separateScaled(ctx context.Context, cfg Config, b *Bundle, s Start, first *initialModel) (*initialModel, error) {
	if len(first.Scalers) == 0 {
		return first, nil
	}
	launch := func(suffix string, figures [][]scaledColumn) (*initialModel, error) {
		start := s
		start.Study += suffix
		start.Scalers = figures
		return describe(ctx, cfg, b, start)
	}

	shifted, err := launch("-rescaled", first.Scalers.standIns())
	if err != nil {
		return nil, fmt.Errorf("try other figures for consilium.StandardScaler or counts: %w", err)
	}
	changed := first.differences(shifted)
	hasSameInputs := shifted.Scalers.digest() == first.Scalers.digest()
	if hasSameInputs && changed == nil {
		return first, nil
	}

	// A launch like the first tells chance from the effect of the figures.
	again, err := launch("-scaled-again", nil)
	switch {
	case err != nil:
		return nil, err
	case again.Scalers.digest() != first.Scalers.digest():
		return nil, errScalerInputVaries
	case !hasSameInputs:
		return nil, errors.New("one consilium.StandardScaler is fitted to values that depend on another, but the hospitals sum all at once: " +
			"fit each to unscaled values")
	}
	random := first.differences(again)
	changed = slices.DeleteFunc(changed, func(name string) bool { return slices.Contains(random, name) })
	for _, name := range changed {
		if !slices.Contains(first.LossBuffers, name) {
			return nil, fmt.Errorf("the untrained model contains figures from consilium.StandardScaler or counts, in %q, and these are not "+
				"known until the study runs: use them in the data, in a loss module, or in a buffer with persistent=False", name)
		}
	}
	if len(changed) == 0 {
		return first, nil
	}
	b.options.PooledBuffers = changed
	return describe(ctx, cfg, b, s)
}

// scalerDigestFile, in Config.Keep, identifies the values that the disclosure rules were checked on, for launches after a restart.
const scalerDigestFile = "scaler-digest"

// checkScalers refuses a launch whose scalers have other columns than the study's, or other values than this hospital has summed.
func (t *Trainer) checkScalers(in scalerInputs) error {
	if err := t.options.Scalers.compare(in.names()); err != nil || len(in) == 0 {
		return err
	}

	summed := t.summedScalers.digest()
	if summed == "" && t.cfg.Keep != "" {
		saved, err := durable.ReadFile(filepath.Join(t.cfg.Keep, scalerDigestFile))
		if err != nil {
			return err
		}
		summed = string(saved)
	}
	if summed != "" && summed != in.digest() {
		return errScalerInputVaries
	}
	return nil
}

// scalerUpdate returns this hospital's part of a sum for the scalers. It abstains if the rules were checked without its patients.
func (t *Trainer) scalerUpdate(s state) (protocol.Vector, error) {
	answer := &update{hospital: t.cfg.Number}
	set := s.sectionFloats(sectionPoolingSet)
	if set != nil && !slices.Contains(set, float64(answer.party())) {
		return nil, nil
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	var other otherColumnsError
	switch err := t.findScalerInputs(s, set == nil); {
	case set == nil && errors.As(err, &other): // all should learn of it, rather than train without this hospital
		answer.scaled = append(make([]ownColumn, other.index), ownColumn{differs: true})
	case err != nil:
		return nil, t.fail(err)
	}
	t.failure.Store(nil)

	answer.scaled = append(answer.scaled, t.summedScalers.byPatient(t.cfg.layout, t.options.ChecksScalers)...)
	return encodeBlocks([]block{t.scalerBlock(s)}, answer)
}

// findScalerInputs sets t.summedScalers, once. The caller holds t.mu.
func (t *Trainer) findScalerInputs(s state, isFirstSum bool) error {
	if t.summedScalers != nil {
		return nil
	}
	if t.isPaused() {
		return errPaused
	}

	in, err := t.tryScalers(s)
	switch {
	case err != nil:
	case !isFirstSum:
		err = t.checkScalers(in)
	case t.cfg.Keep != "":
		err = durable.WriteFile(filepath.Join(t.cfg.Keep, scalerDigestFile), []byte(in.digest()), 0o600)
	}
	if err == nil {
		t.summedScalers = in
	}
	return err
}

// tryScalers runs a trial with stand-ins. It includes a round, because a hospital that cannot train has to stay out of these sums: the
// count that follows would wait for it.
func (t *Trainer) tryScalers(s state) (scalerInputs, error) {
	ctx, cancel := context.WithTimeoutCause(t.ctx, t.cfg.Limit, errRoundTimeout)
	defer cancel()
	if err := t.excludeTrials(ctx); err != nil {
		return nil, err
	}

	cfg := t.cfg.forTrial()
	cfg.Log = t.cfg.Log
	cfg.StudySuffix += "-scalers"
	trial := New(ctx, t.Plan, cfg)
	defer trial.Close()
	trial.mu.Lock()
	defer trial.mu.Unlock()

	trial.usePreprocessing(s.section(sectionPreprocessing))
	model, err := trial.launch(ctx)
	if err != nil {
		return nil, err
	}
	if t.options.ChecksScalers && !model.Scalers.areChecked() {
		return nil, errors.New("its library is older than 0.16.0, and cannot check a scaler's columns: install the library of this node " +
			"where the program runs")
	}
	for _, fit := range model.Scalers {
		if slices.ContainsFunc(fit.Columns, ownColumn.isInvalid) {
			return nil, errors.New("the figures of its scaler are out of range: use the Python library of this node")
		}
	}

	answer, err := trial.runRound(ctx, s)
	if err == nil && answer.examples < t.minExamples(answer) {
		err = fmt.Errorf("it has fewer than %d examples to learn from at this hospital", t.minExamples(answer))
	}
	return model.Scalers, err
}

func (c ownColumn) isInvalid() bool {
	return c.Count < 0 || c.Count > math.MaxInt32 || !(max(math.Abs(c.Mean), math.Sqrt(c.Variance)) <= maxScaledValue)
}

// patientCounter returns a function that gives the fewest patients to whom some of a scaler's rows can belong. The disclosure rules
// count patients, and a scaler does not know whose rows it has. One with far fewer rows than the table is taken to have one a patient.
func (l tableLayout) patientCounter(scalerRows int) func(rows int) int {
	var sizes []int
	for _, rows := range l.rowsByPatient() {
		sizes = append(sizes, len(rows))
	}
	if sizes == nil || scalerRows <= min(len(sizes), len(l.Test)/2) {
		return func(rows int) int { return rows }
	}

	slices.Sort(sizes)
	return func(rows int) (patients int) {
		for ; rows > 0 && patients < len(sizes); patients++ {
			rows -= sizes[len(sizes)-1-patients]
		}
		return patients
	}
}

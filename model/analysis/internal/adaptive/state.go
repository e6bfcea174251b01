package adaptive

import (
	"errors"
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/cholesky"
)

// These are the keys of a fit in a question's state. They are stored with every study, so they never change, and neither does the order
// of [Fit.scalars].
const (
	keyProgress  = "adaptive progress" // the number of the next sum, and the refusal
	keyScalars   = "adaptive scalars"
	keyClasses   = "adaptive classes"
	keyAdded     = "adaptive added" // the bytes of the nominations' records
	keyNumbers   = "adaptive numbers"
	keyLevels    = "adaptive levels"
	keyWindows   = "adaptive windows"
	keyEnds      = "adaptive interval ends"
	keyEvents    = "adaptive interval events"
	keyRises     = "adaptive rises"
	keyLateRises = "adaptive late rises"
	keyRelevance = "adaptive relevance"
	keyWidths    = "adaptive widths"
	keyShapes    = "adaptive shapes"
	keyMoments   = "adaptive moments"
	keyIterate   = "adaptive iterate"
	keyVelocity  = "adaptive velocity"
	keyAverage   = "adaptive average"
	keyWeights   = "adaptive weights"
	keyHistogram = "adaptive histogram"
)

func (f *Fit) scalars() []*float64 {
	q := &f.Quality
	scalars := []*float64{
		&f.hospitals, &f.MinPatients, &f.ridge, &f.usualNorm, &f.noiseRatio,
		&q.Slope, &q.Loss, &q.Accuracy, &q.AUC, &q.Expected, &q.Observed,
	}
	if !f.hasOpenLevels() {
		return append(scalars, &q.RSquared)
	}
	return append(scalars, &q.Hits, &q.ConstantHits, &f.hitsByShift, &f.furtherRows, &f.attending, &f.steadySums, &f.shift,
		&f.patients, &f.isWhole, &f.cutoff)
}

func (f *Fit) vectors() map[string]*[]float64 {
	return map[string]*[]float64{
		keyClasses: &f.classes, keyMoments: &f.moments, keyIterate: &f.iterate, keyVelocity: &f.velocity, keyAverage: &f.average,
		keyWeights: &f.weights, keyWindows: &f.windows, keyRelevance: &f.relevance, keyWidths: &f.widths, keyHistogram: &f.histogram,
		keyEnds: &f.baseline.ends, keyEvents: &f.baseline.events, keyRises: &f.baseline.rises, keyLateRises: &f.baseline.late,
	}
}

// StoreIn returns a state with the fit.
func (f Fit) StoreIn(state engine.State) engine.State {
	stored := engine.State{keyProgress: {float64(f.Number), float64(f.Refusal)}}
	for _, x := range f.scalars() {
		stored[keyScalars] = append(stored[keyScalars], *x)
	}
	for key, v := range f.vectors() {
		stored[key] = *v
	}
	for _, n := range f.added {
		for _, b := range n.AppendTo(nil) {
			stored[keyAdded] = append(stored[keyAdded], float64(b))
		}
	}
	for _, n := range f.numbers {
		stored[keyNumbers] = append(stored[keyNumbers], float64(n.column), n.share, n.centre, n.spread)
	}
	for _, l := range f.levels {
		stored[keyLevels] = append(stored[keyLevels], float64(l.column), float64(l.code), l.share)
	}
	for _, s := range f.shapes {
		stored[keyShapes] = append(stored[keyShapes], float64(s.form), float64(s.first), float64(s.second), s.width, s.centre)
	}

	for key, values := range stored {
		if len(values) > 0 {
			state = state.With(key, values...)
		}
	}
	return state
}

// ErrState is the error of a state that no sums lead to.
var ErrState = errors.New("the state of the private training does not fit the study: another member may have edited it")

// Load returns the fit in a state, which a malicious peer may have supplied. All methods are safe on the result.
func (p Problem) Load(state engine.State) (Fit, error) {
	f := Fit{Problem: p, Number: 1}
	progress := state[keyProgress]
	if progress == nil {
		return f, nil
	}

	scalars := f.scalars()
	if len(progress) != 2 || len(state[keyScalars]) != len(scalars) {
		return Fit{}, ErrState
	}
	f.Number, _ = index(progress[0], p.Sums()+2)
	refusal, isKnown := index(progress[1], int(TooFewEvents)+1)
	f.Refusal = Refusal(refusal)
	for i, x := range scalars {
		*x = state[keyScalars][i]
	}
	for key, v := range f.vectors() {
		*v = state[key]
	}

	for _, values := range state {
		if slices.ContainsFunc(values, func(x float64) bool { return !(math.Abs(x) <= math.MaxFloat64) }) {
			return Fit{}, ErrState
		}
	}
	if !isKnown || !f.loadAdded(state[keyAdded]) || !f.loadNumbers(state[keyNumbers]) || !f.loadLevels(state[keyLevels]) ||
		!f.loadShapes(state[keyShapes]) {
		return Fit{}, ErrState
	}
	if !p.hasOpenLevels() {
		f.patients = num.Sum(f.classes)
		f.cutoff = p.cutoffFor(f.patients)
	}
	if p.IsPlain() {
		f.widths = slices.Repeat([]float64{1}, f.Features())
		f.relevance = f.widths
	}
	if !f.isComplete() {
		return Fit{}, ErrState
	}
	f.findSpecialValues()
	return f, nil
}

// loadAdded reports false unless each text is one that the nominations can have added.
func (f *Fit) loadAdded(values []float64) bool {
	var records []byte
	for _, x := range values {
		b, isByte := index(x, math.MaxUint8+1)
		if !isByte {
			return false
		}
		records = append(records, byte(b))
	}
	return f.addLevels(ParseNominations(records))
}

// loadNumbers reports false unless each number is a numeric column of the problem, and none is repeated.
func (f *Fit) loadNumbers(values []float64) bool {
	const fields = 4
	previous := -1
	for v := range slices.Chunk(values, fields) {
		column, ok := index(v[0], f.surveyed())
		if len(v) != fields || !ok || column <= previous || f.levelsOf(column) > 0 || v[1] <= 0 || v[3] <= 0 {
			return false
		}
		f.numbers = append(f.numbers, number{column: column, share: v[1], centre: v[2], spread: v[3]})
		previous = column
	}
	return true
}

// loadLevels reports false unless each level has one of an input's codes, and none is repeated.
func (f *Fit) loadLevels(values []float64) bool {
	const fields = 3
	previous := level{column: -1}
	for v := range slices.Chunk(values, fields) {
		column, ok := index(v[0], len(f.Inputs))
		if len(v) != fields || !ok || v[2] <= 0 || v[2] >= 1 {
			return false
		}
		code, ok := index(v[1], f.codesOf(column))
		if !ok || column < previous.column || column == previous.column && code <= previous.code {
			return false
		}
		previous = level{column: column, code: code, share: v[2]}
		f.levels = append(f.levels, previous)
	}
	return true
}

// loadShapes reports false unless each shape is a form of the features, and they are no more than the search chooses.
func (f *Fit) loadShapes(values []float64) bool {
	const fields = 5
	if len(values)%fields != 0 || len(values)/fields > min(f.Curves+f.maxPairs(), f.maxCandidates(f.Features())) {
		return false
	}
	for v := range slices.Chunk(values, fields) {
		form, isForm := index(v[0], len(forms))
		first, hasFirst := index(v[1], f.Features())
		second, hasSecond := index(v[2], f.Features())
		if !isForm || !hasFirst || !hasSecond {
			return false
		}
		f.shapes = append(f.shapes, shape{form: form, first: first, second: second, width: v[3], centre: v[4]})
	}
	return true
}

// maxPatients is more than any sum can count, and keeps counts within integers.
const maxPatients = 1e12

// isComplete reports whether the fit has all that the sums before f.Number give, so that the next one has a positive bound.
func (f Fit) isComplete() bool {
	hasOutcome := len(f.numbers) > 0 && f.numbers[len(f.numbers)-1].column == len(f.Inputs)
	size := f.outputs() * f.columns()

	switch {
	case f.Number <= 1, len(f.classes) != f.Classes, slices.Min(f.classes) <= 0, f.hospitals < 1, f.patients <= 0:
		return false
	case max(f.patients, slices.Max(f.classes)) > maxPatients, f.MinPatients < 0, f.MinPatients > maxPatients, f.furtherRows < 0, f.furtherRows > maxFurtherRows:
		return false
	case f.Refusal != NotRefused:
		return true
	case f.stage() == nominationStage && f.added != nil, f.hasOpenLevels() && f.Features() > maxFeatures:
		return false
	case f.isAfter(surveyStage) && (hasOutcome != f.scalesOutcome() || f.Features() == 0 || f.cutoff <= 0):
		return false
	case f.stage() == scalesStage && !f.IsPlain():
		return f.numbers != nil && len(f.windows) == (f.Number-f.first(scalesStage))*len(f.numbers)*windowFields
	case f.isSurvival() && f.isAfter(timesStage) && !f.baseline.isValid():
		return false
	case f.isAfter(relevanceStage) && (len(f.widths) != f.Features() || len(f.relevance) != f.Features() || slices.Min(f.relevance) < 0):
		return false
	case f.stage() == shapesStage:
		return f.candidates() != nil
	case f.stage() == centresStage:
		return f.shapes != nil
	case f.isAfter(momentsStage) && (len(f.moments) != cholesky.TriangleLength(f.columns()) || f.ridge <= 0 || f.usualNorm <= 0):
		return false
	case f.isAfter(momentsStage) && (len(f.iterate) != size || len(f.velocity) != size || len(f.average) != size):
		return false
	case f.isAfter(checkStage) && len(f.weights) != size:
		return false
	case f.stage() == meanStage:
		_, hasHistogram := f.storedHistogram()
		return f.needsMean() && (hasHistogram || f.Classes != 2 || f.isSurvival())
	}
	return true
}

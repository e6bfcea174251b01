package nnet

import (
	"cmp"
	"fmt"
	"math"

	"consilium/model/analysis/internal/adaptive"
	"consilium/model/analysis/internal/engine"
	"consilium/model/privacy"
	"consilium/model/table"
)

// Fitting is the [Training] of adaptive = TRUE, the default method. Each of its sums is over all patients, and has its own share of ρ.
type Fitting struct {
	network Network
	federation
	limit int64 // of a hospital's word

	// These are set by [Fitting.For].
	member int // from 1; 0 nominates nothing
	secret [32]byte
	cache  *adaptive.RowCache
}

// newFitting makes sure that every sum has a scale at its largest length.
func (n Network) newFitting(s privacy.Settings, hospitals int) (t *Fitting, err error) {
	t = &Fitting{network: n, hospitals: hospitals}
	if t.mechanism, err = n.calibrateAdaptive(s); err != nil {
		return t, err
	}

	t.limit = t.presenceLimit()
	if n.Retired == nil {
		t.limit = max(t.limit, math.MaxUint32) // a word of the nominations
	}
	for number := 1; number <= n.Sums(); number++ {
		scale, err := t.scale(number, n.Adaptive.MaxLength(number), 0)
		if err != nil && n.Retired == nil { // a stored study has had other shares, and must stay readable
			return t, fmt.Errorf("epsilon = %v is too small for so many inputs and levels: raise it, or take fewer", s.Epsilon)
		}
		t.limit = max(t.limit, scale.Limit())
	}
	return t, nil
}

// calibrateAdaptive returns a mechanism without steps of DP-SGD, whose Setup has all of ρ.
func (n Network) calibrateAdaptive(s privacy.Settings) (*privacy.SGD, error) {
	if n.isLayered() {
		return n.calibrateLayers(s)
	}
	s.Setup = 1
	return &privacy.SGD{Settings: s, Charge: privacy.Charge{Rho: privacy.Rho(s.Epsilon, s.Delta)}}, nil
}

// For returns the training of the member with a number, from 1. The secret draws its nominations.
func (t Fitting) For(member int, secret [32]byte) *Fitting {
	t.member, t.secret, t.cache = member, secret, &adaptive.RowCache{}
	return &t
}

// cost returns the ρ of the sum with a number.
func (t *Fitting) cost(number int) float64 {
	return float64(t.mechanism.Charge.Rho * t.network.Adaptive.Share(number))
}

// scale returns that of the sum with a number and a length, which clips to a norm of 1. It depends on the state only through these two. It
// cannot fail after newFitting, since no sum is longer than that has assumed.
func (t *Fitting) scale(number, length, surplus int) (privacy.Scale, error) {
	part := t.withSurplus(surplus)
	part.Charge.Rho = t.cost(number) / part.Setup
	return part.SetupScale(length, 1)
}

// Size implements [Training]. Further levels and heaps can exceed the length.
func (t *Fitting) Size() (length int, limit int64) {
	return 1 + t.network.Adaptive.UsualLength(), t.limit
}

// Next implements [Training].
func (t *Fitting) Next(state engine.State) (NoisySum, error) {
	n := t.network
	f, err := n.loadFit(state)
	if err != nil {
		return NoisySum{}, err
	}
	number := n.sumNumber(state, f)
	if number > 0 && n.Retired != nil {
		return NoisySum{}, n.Retired
	}

	next := NoisySum{Number: cmp.Or(number, n.Sums()+1), LastSet: t.lastSet(state), Cost: t.cost(number)}
	next.Gives, next.Preparations = f.Purpose(number)
	if f.Number == 1 { // the start has waited for all, so the count expects them
		next.LastSet = t.hospitals
	}

	switch {
	case number == 0:
	case f.Nominates():
		next.Length, next.HasOwnNoise = 1+t.hospitals*slotWords, true
	default:
		next.Length = 1 + f.Next().Length
	}
	return next, nil
}

// Add implements [Training]. It draws no batch.
func (t *Fitting) Add(state engine.State, usable *table.Table, _ [32]byte, surplus int) []int64 {
	words := []int64{t.presenceWord(surplus)}
	f, err := t.network.loadFit(state)
	switch {
	case err != nil || f.Done() || t.network.Retired != nil:
		return words
	case f.Nominates():
		return append(words, t.nominate(usable)...)
	}

	f.Cache = t.cache
	sum := f.Next()
	scale, _ := t.scale(f.Number, sum.Length, surplus)
	total := make([]float64, sum.Length)
	sum.EachPatient(usable, func(vector []float64) { scale.Add(total, vector) })
	return appendEncoded(words, scale, total, t.limit)
}

// Take implements [Training].
func (t *Fitting) Take(state engine.State, words []int64, helpers int) (engine.State, error) {
	due, _ := t.Next(state) // an error leaves no sum
	hospitals, surplus, err := t.attendance(words, due.Length)
	if err != nil {
		return nil, err
	}
	f, _ := t.network.loadFit(state)
	if state, words = t.withLastSet(state, hospitals), words[1:]; f.Nominates() {
		return f.WithLevels(parseSlots(words)).StoreIn(state), nil
	}

	scale, _ := t.scale(f.Number, len(words), surplus)
	values := make([]float64, len(words))
	for i, word := range words {
		values[i] = scale.Decode(word)
	}
	next := f.Next().Learn(values, scale.Noise(hospitals), adaptive.Attendance{Hospitals: hospitals - helpers, IsWhole: hospitals == t.hospitals})

	patients := math.Round(next.Patients())
	state = next.StoreIn(state).With(engine.KeyRows, patients).With(engine.KeyStrata, float64(next.Hospitals()))
	switch {
	case f.Step() > 0:
		state = withNextRound(state, float64(f.Step()), patients, float64(hospitals-helpers))
	case next.Step() == 1:
		state = state.With(keyRound, 1)
	}
	return state, nil
}

// Spent returns the ρ of the sums that have led to a state, and that of the coming sum. It reports false for a stored call up to
// revision 4, whose shares of ρ were others, and for a state that no sums lead to.
func (t *Fitting) Spent(state engine.State) (rho, next float64, isKnown bool) {
	f, err := t.network.Adaptive.Load(state)
	if err != nil || t.network.Adaptive.Revision <= 4 {
		return 0, 0, false
	}
	if !f.Done() {
		next = t.cost(f.Number)
	}
	return t.mechanism.Charge.Rho * f.Spent(), next, true
}

// MinPatients returns the fewest patients with whom the training goes on after its count, if all hospitals attend. The smallest set lacks
// spare of them.
func (t *Fitting) MinPatients(spare int) float64 {
	count, _ := t.scale(1, t.network.Adaptive.MaxLength(1), spare)
	return t.network.Adaptive.RequiredPatients(count.Noise(t.hospitals))
}

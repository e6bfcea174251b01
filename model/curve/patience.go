package curve

import "slices"

// That the best model wins a comparison is weak evidence while hospitals come and go. It says nothing about those that are away, and a
// model that is recovering from an absence loses every vote although it gets better with each round. So under [Rule.ForAll] every
// hospital has a patience of its own, which only its own evaluations use up, and to which a recovering model gives back.
//
// With nobody away, that stops a training in the same round as Search.Since does.

// lostAfter, times the patience, is how many evaluations in a row a hospital must miss before a training stops without it.
const lostAfter = 3

// evidence is the state of early stopping under [Rule.ForAll].
type evidence struct {
	spellBest float64   // the best joint figure since the set of hospitals last changed
	hospitals []witness // those that have been in any evaluation
}

// witness is what one hospital has seen of the search.
type witness struct {
	number int
	idle   int // its evaluations without progress since the best model, less those with progress
	missed int // the latest evaluations in a row that lacked it
}

// weigh adds a candidate that the search has judged to the evidence.
func (r Rule) weigh(e *evidence, candidate Evaluation, wins bool) {
	set := numbered(candidate.Set)
	isSameSet := slices.Equal(set, e.latestSet())
	hasProgressed := isSameSet && r.Better(candidate.Value, e.spellBest)
	if hasProgressed || !isSameSet {
		e.spellBest = candidate.Value
	}

	for _, number := range set {
		if at, found := slices.BinarySearchFunc(e.hospitals, number, func(w witness, n int) int { return w.number - n }); !found {
			e.hospitals = slices.Insert(e.hospitals, at, witness{number: number})
		}
	}

	for i := range e.hospitals {
		w := &e.hospitals[i]
		w.missed++
		if slices.Contains(set, w.number) {
			w.missed = 0
		}

		switch {
		case wins:
			w.idle = 0
		case w.missed > 0:
		case hasProgressed:
			w.idle = max(w.idle-1, 0)
		default:
			w.idle = min(w.idle+1, r.Patience)
		}
	}
}

// numbered returns 1, 2, … for a set of zeros, by which a private network gives only the number of hospitals.
func numbered(set []int) []int {
	set = slices.Clone(set)
	for i := range set {
		set[i] = max(set[i], i+1)
	}
	return set
}

// latestSet returns the hospitals in the latest evaluation.
func (e evidence) latestSet() (set []int) {
	for _, w := range e.hospitals {
		if w.missed == 0 {
			set = append(set, w.number)
		}
	}
	return set
}

// Exhausted reports whether the training stops early: the best model has won Patience comparisons and, under ForAll, every hospital has
// used up its patience or counts as lost.
func (r Rule) Exhausted(s Search) bool {
	isHopeful := func(w witness) bool { return w.idle < r.Patience && w.missed/lostAfter < r.Patience }
	return r.Patience > 0 && s.Since >= r.Patience && !slices.ContainsFunc(s.evidence.hospitals, isHopeful)
}

// AwaitsLatecomer reports whether one of so many hospitals has been in no evaluation yet, and does not count as lost. Exhausted cannot
// know of such a hospital.
func (r Rule) AwaitsLatecomer(s Search, hospitals int) bool {
	return r.ForAll && len(s.evidence.hospitals) < hospitals && s.evaluations/lostAfter < r.Patience
}

// witnessLength is how many numbers encode a witness.
const witnessLength = 3

// appendTo encodes the evidence. Without any it appends nothing, which leaves the state of other rules as earlier releases have it.
func (e evidence) appendTo(numbers []float64) []float64 {
	if e.hospitals == nil {
		return numbers
	}

	numbers = append(numbers, e.spellBest)
	for _, w := range e.hospitals {
		numbers = append(numbers, float64(w.number), float64(w.idle), float64(w.missed))
	}
	return numbers
}

// evidenceOf decodes what appendTo has appended.
func evidenceOf(numbers []float64) (e evidence) {
	if len(numbers)%witnessLength != 1 {
		return e
	}

	e.spellBest = numbers[0]
	for n := range slices.Chunk(numbers[1:], witnessLength) {
		e.hospitals = append(e.hospitals, witness{number: int(n[0]), idle: int(n[1]), missed: int(n[2])})
	}
	return e
}

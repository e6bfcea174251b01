package curve

import "slices"

// Fullest is the best model among those that the largest set of hospitals has tested. The zero value has seen no evaluation.
//
// Only those present vote, and they gain when the model forgets an absent hospital whose patients are unlike theirs. Joint figures over
// one set can be compared as they are, so keeping this model needs no further sum.
type Fullest struct {
	Best Evaluation

	tests  int // evaluations over Best.Set
	latest int // evaluations over any set that came before the latest of them

	// A model that was chosen without some of the set may still have the votes of all of it.
	favourite int  // the round of the latest such model
	streak    int  // the set's latest tests in a row that it has won so
	beatsBest bool // it has won so against Best
}

// The fullest set chooses the result if it has made one test in minTestsOneIn, the latest of them after one part in minReachOneIn of the
// training. With fewer tests it has had little to choose from, and with only early ones its model is undertrained.
const (
	minTestsOneIn = 10
	minReachOneIn = 4
)

// Track follows Judge, with the same arguments, and reports whether the candidate is now the best model of the fullest set.
func (r Rule) Track(f *Fullest, s Search, candidate Evaluation, tally Tally) (wins bool) {
	switch {
	case !r.Fullest:
		return false
	case f.tests == 0 || len(candidate.Set) > len(f.Best.Set):
		*f = Fullest{}
		wins = true
	case slices.Equal(candidate.Set, f.Best.Set):
		wins = r.Better(candidate.Value, f.Best.Value)
	default:
		return false
	}

	f.tests++
	f.latest = s.evaluations - 1

	isUnanimous := tally.Voters > 0 && tally.Voters == len(candidate.Set) && tally.Margin == -tally.Voters
	if isUnanimous && f.favourite != s.Best.Round {
		f.favourite = s.Best.Round
		f.streak = 0
		f.beatsBest = false
	}
	f.streak++
	if !isUnanimous {
		f.streak = 0
	}
	if wins {
		f.Best = candidate
		f.beatsBest = isUnanimous
	}
	return wins
}

// endorses reports whether every hospital of the set prefers the search's model, which then has forgotten nobody. A few votes against
// later models do not show that, since those that a hospital finds on its return have forgotten it, too.
func (f Fullest) endorses(s Search) bool {
	return f.favourite == s.Best.Round && (f.beatsBest || minTestsOneIn*f.streak >= s.evaluations)
}

// Choice says which of two models is the result: the search's, or that of the fullest set.
type Choice struct {
	// ByFullest is set if the fullest set has overruled the search.
	ByFullest bool `json:"by_fullest_set,omitempty"`
	// TestedBy counts the hospitals behind the figure that chose the result. It is 0 if none did, or if they are unknown.
	TestedBy int `json:"tested_by,omitempty"`
	// Other is nil unless the two models differ.
	Other *Other `json:"other,omitempty"`
}

// Other is the one of the two models that is not the result.
type Other struct {
	Round    int `json:"round"`
	TestedBy int `json:"tested_by"`
}

// Choose decides between the two models.
func (f Fullest) Choose(s Search) Choice {
	isLongEnough := f.tests > 0 && minTestsOneIn*f.tests >= s.evaluations && minReachOneIn*f.latest >= s.evaluations-1

	switch {
	case s.IsStale() && isLongEnough: // the search would keep the last model, which is stored in any case
		return Choice{ByFullest: true, TestedBy: len(f.Best.Set)}
	case s.IsStale():
		return Choice{}
	case f.tests == 0 || f.Best.Round == s.Best.Round:
		return Choice{TestedBy: len(s.Best.Set)}
	case isLongEnough && !f.endorses(s):
		return Choice{ByFullest: true, TestedBy: len(f.Best.Set), Other: &Other{s.Best.Round, len(s.Best.Set)}}
	}
	return Choice{TestedBy: len(s.Best.Set), Other: &Other{f.Best.Round, len(f.Best.Set)}}
}

// improvingTests is the number of a set's latest tests among which its best model counts as still improving.
const improvingTests = 3

// ChooseInformed is Choose for a search whose model has learned from every hospital. If that is the later model, it is not overruled by
// one that was still improving when the fullest set broke up.
func (f Fullest) ChooseInformed(s Search) Choice {
	if !s.IsStale() && f.tests > 0 && s.Best.Round > f.Best.Round && f.latest-f.Best.Round < improvingTests {
		return Choice{TestedBy: len(s.Best.Set), Other: &Other{f.Best.Round, len(f.Best.Set)}}
	}
	return f.Choose(s)
}

// BesideLast is Choose for a training whose result is the model of its last round. That of the fullest set is the other, unless this set
// has made all of so many evaluations.
func (f Fullest) BesideLast(round, evaluations int) Choice {
	if f.tests == 0 || f.tests == evaluations || f.Best.Round == round {
		return Choice{}
	}
	return Choice{Other: &Other{f.Best.Round, len(f.Best.Set)}}
}

// Indices of the numbers that encode a Fullest. Its set follows them.
const (
	fullestRound = iota
	fullestValue
	fullestTests
	fullestLatest
	fullestFavourite
	fullestStreak
	fullestBeatsBest
	fullestSet
)

// Numbers encodes f for the state that hospitals share. The first number is the best round.
func (f Fullest) Numbers() []float64 {
	numbers := []float64{
		fullestRound: float64(f.Best.Round), fullestValue: f.Best.Value, fullestTests: float64(f.tests), fullestLatest: float64(f.latest),
		fullestFavourite: float64(f.favourite), fullestStreak: float64(f.streak), fullestBeatsBest: 0,
	}
	if f.beatsBest {
		numbers[fullestBeatsBest] = 1
	}
	return AppendSet(numbers, f.Best.Set)
}

// FullestOf decodes Numbers. Without numbers it returns the zero value.
func FullestOf(n []float64) Fullest {
	if len(n) < fullestSet {
		return Fullest{}
	}
	return Fullest{
		Best:  Evaluation{Round: int(n[fullestRound]), Value: n[fullestValue], Set: SetOf(n[fullestSet:])},
		tests: int(n[fullestTests]), latest: int(n[fullestLatest]),
		favourite: int(n[fullestFavourite]), streak: int(n[fullestStreak]), beatsBest: n[fullestBeatsBest] == 1,
	}
}

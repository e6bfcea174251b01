package study

import (
	"slices"

	"consilium/model/analysis"
)

// defaultsToCarry reports whether a study is to get carry = true.
//
// A network that carries and a nearly equal one that does not take the same steps until a hospital is absent, and then their sums
// differ by just that hospital's gradient. The default avoids such a pair, within the study and with the one that it repeats. Where it
// cannot avoid both, the repeat decides, because that pair is certain, and approvers are warned of the other.
func defaultsToCarry(s *Study, f Federation) bool {
	if s.Carry != nil || s.Kind() != Questions || !s.Questions().CanCarry() {
		return false
	}
	if f.Carried != nil {
		if carried := f.Carried(s); carried != nil {
			return *carried
		}
	}
	return allCanCarry(s.Questions())
}

// allCanCarry reports whether the key carry applies to every network among the questions.
func allCanCarry(questions analysis.Together) bool {
	return !slices.ContainsFunc(questions, func(q *analysis.Question) bool {
		alone := analysis.Together{q}
		return alone.Weights() > 0 && !alone.CanCarry()
	})
}

package repeat

import (
	"maps"
	"reflect"
	"slices"

	"consilium/internal/base/na"
	"consilium/model/analysis"
	"consilium/node/internal/nnetcall"
	"consilium/node/study"
)

// sharedNetworks returns the networks of a that match one of b. Both studies ask questions.
func sharedNetworks(a, b *study.Study, match func(p, q *analysis.Question) bool) (shared []*analysis.Question) {
	for _, q := range a.Questions() {
		if slices.ContainsFunc(b.Questions(), func(other *analysis.Question) bool { return match(q, other) }) {
			shared = append(shared, q)
		}
	}
	return shared
}

// networkCall returns what determines the models of a network, and whether it simplifies. The call is nil for any other question.
func networkCall(q *analysis.Question) (_ *nnetcall.Call, simplifies bool) {
	call, isNetwork := nnetcall.Of(q)
	if !isNetwork {
		return nil, false
	}
	simplifies = call.Simplifies()

	// These options only decide when a network stops and which model is kept, or change only a network that would be refused.
	for _, name := range []string{"rounds", "patience", "best", "simplify"} {
		delete(call.Options, name)
	}
	if call.Options["missing"] == na.Typical { // the same on a table without gaps
		call.Options["missing"] = na.Mean
	}
	return &call, simplifies
}

// isSameCall reports whether two questions ask for the same network.
func isSameCall(p, q *analysis.Question) bool {
	a, _ := networkCall(p)
	b, _ := networkCall(q)
	return a != nil && reflect.DeepEqual(a, b)
}

// mayCarryAlike reports whether two networks can carry gradients, and may turn out to be the same. Only the sums decide which inputs and
// units a simplified network keeps, so it may become any other that has its outcome and its remaining options.
func mayCarryAlike(p, q *analysis.Question) bool {
	if !canCarry(p) || !canCarry(q) {
		return false
	}

	a, aSimplifies := networkCall(p)
	b, bSimplifies := networkCall(q)
	if !aSimplifies && !bSimplifies || a == nil || b == nil {
		return isSameCall(p, q)
	}

	delete(a.Options, "hidden")
	delete(b.Options, "hidden")
	return a.Outcome == b.Outcome && maps.Equal(a.Options, b.Options)
}

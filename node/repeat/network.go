package repeat

import (
	"maps"
	"reflect"
	"slices"

	"consilium/model/analysis"
	"consilium/model/holdout"
	"consilium/model/nnetcall"
	"consilium/model/table"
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

// training is what determines the models of a network.
type training struct {
	outcome, inputs string
	options         map[string]string
}

// networkCall returns the training of a network, and whether it simplifies. The training is nil for any other question.
func networkCall(q *analysis.Question) (_ *training, simplifies bool) {
	call, isNetwork := nnetcall.Read(q.Text)
	if !isNetwork {
		return nil, false
	}

	t := &training{outcome: call.Outcome.String(), inputs: call.Inputs.String(), options: map[string]string{}}
	for name := range call.Arguments {
		t.options[name] = call.Option(name)
	}

	// These options only decide when a network stops and which model is kept, or change only one that would be refused or lose rows.
	for _, name := range []string{"rounds", "patience", "best", "fullest", "simplify", "tolerant"} {
		delete(t.options, name)
	}
	delete(t.options, nnetcall.Ordered)              // the same unless a listed level is rare
	delete(t.options, holdout.Option.Name)           // the same on a table with few equal rows
	if t.options["missing"] == table.ImputeTypical { // the same on a table without gaps
		t.options["missing"] = table.ImputeMean
	}
	return t, call.IsTrue("simplify")
}

// isSameCall reports whether two questions ask for the same network.
func isSameCall(p, q *analysis.Question) bool {
	a, _ := networkCall(p)
	b, _ := networkCall(q)
	return a != nil && reflect.DeepEqual(a, b)
}

// mayCarryAlike reports whether two networks can carry gradients, and may turn out to be the same. Only the sums decide which inputs, levels
// and units a simplified network keeps, so it may become any other that has its outcome and its remaining options.
func mayCarryAlike(p, q *analysis.Question) bool {
	if !canCarry(p) || !canCarry(q) {
		return false
	}

	a, aSimplifies := networkCall(p)
	b, bSimplifies := networkCall(q)
	if !aSimplifies && !bSimplifies || a == nil || b == nil {
		return isSameCall(p, q)
	}

	for _, name := range []string{"hidden", nnetcall.Merged, nnetcall.MergedBy} {
		delete(a.options, name)
		delete(b.options, name)
	}
	return a.outcome == b.outcome && maps.Equal(a.options, b.options)
}

package analysis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gonum.org/v1/gonum/floats"

	"consilium/internal/base/words"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/formula"
	"consilium/model/table"
)

// This file turns a network that the disclosure rules refuse into one that they accept. A study knows only the sums up to its refusal,
// so it remedies one rule at a time. A rehearsal has all tables, and tries its remedies until one passes.

// brokenRule returns why the disclosure rules refuse a network, or "".
func (q *Question) brokenRule(state engine.State) string {
	return cmp.Or(q.refused(state), q.given(state).network().SizeRefusal(state))
}

// adviseOnNetwork adds to a network's answer what its author can do about a refusal, or about patients who were left out.
func (q *Question) adviseOnNetwork(a *Answer, state engine.State) {
	switch {
	case q.network() == nil:
	case a.Refused == "":
		q.noteIncomplete(a, state)
		q.noteSimplification(a, state)
		q.noteMerged(a)
	case q.brokenRule(state) != "":
		a.Refused = q.explainRefusal(state, state[keyMissing]) + q.adviseCall(state)
	}
}

// noteSimplification says what a network has given up. A tolerant one may have lost an input through one hospital's wrong column, which
// only that hospital's own results can show.
func (q *Question) noteSimplification(a *Answer, state engine.State) {
	if q.describeSimplification() == "" {
		return
	}

	unshared := q.unsharedInputs(state)
	if changes := q.describeSimplification(unshared...); changes != "" {
		engine.AddNote(a, "The patients were too few for the whole model, so "+changes+".")
	}
	if unshared != nil {
		engine.AddNote(a, fmt.Sprintf("The hospitals do not share enough of the values that the dictionary allows, so %s %s left out.",
			words.And(unshared), words.Plural(len(unshared), "is", "are")))
	}
	if q.tolerates() && len(q.network().Inputs()) < len(q.approved.Inputs()) {
		engine.AddNote(a, fmt.Sprintf("An input needs usable values at %d hospitals, so ask whether a partner lacks it, or has another "+
			"unit or language for it.", FewestHospitals))
	}
	if stages, flags := q.lostStages(), q.subtractedFlags(); len(stages) > 0 && len(flags) > 0 {
		engine.AddNote(a, fmt.Sprintf("Besides %s, the model lacks %s, which the call subtracts. If --outcome has left out a flag "+
			"because an ordered input determines it, --without %s keeps that flag.", words.And(stages), words.And(flags), strings.Join(stages, ",")))
	}
}

// adviseCall returns the clause of a study's refusal that recommends another call, or "".
func (q *Question) adviseCall(state engine.State) string {
	advised := cmp.Or(q.withSimplification(state), q.amended(state))
	if advised == nil {
		return ""
	}

	advice := fmt.Sprintf("; --ask %s meets this rule", words.Shell(advised.Text))
	if state[engine.KeyRows] != nil && len(advised.network().Inputs()) < len(q.approvedNetwork().Inputs()) {
		advice += ", but it drops inputs by their size and order, whatever they tell"
	}
	// A small group refuses the network before its patients are counted, so nobody knows yet how many units they allow.
	if state[engine.KeyRows] == nil && advised.network().Hidden() != nil && advised.withImputation() != nil {
		advice += `, and with missing = "typical", simplify = TRUE it also gives up any units for which the patients are too few`
	}
	return advice
}

// withSimplification returns the network with simplify = TRUE, if that overcomes the small groups for which it was refused, or else nil.
// Unlike a call without their inputs it has the same patients, and meets the limit on hidden units too.
func (q *Question) withSimplification(state engine.State) *Question {
	if q.network().Missing != table.ImputeTypical || q.variablesOfSmallGroups(state) == nil {
		return nil
	}

	simplifying := q.reread(rcall.WithOption(q.parsed, "simplify", formula.Expr{Kind: formula.Name, Text: "TRUE"}))
	if simplifying == nil || simplifying.refused(simplifying.settled(state)) != "" {
		return nil
	}
	return simplifying
}

// explainRefusal returns the broken rule, with the part that incomplete patients may have in it. leftOut is as for incompleteInputs, or
// nil if the refusal came before that count.
func (q *Question) explainRefusal(state engine.State, leftOut []float64) string {
	why := q.brokenRule(state)
	switch inputs := q.incompleteInputs(leftOut); {
	case q.withImputation() == nil:
	case inputs != nil:
		why += "; " + adviseImputation(inputs)
	case leftOut == nil:
		why += "; if patients lack inputs, which `study show` lists at each hospital, missing = \"typical\" keeps them"
	}
	return why
}

// amended returns the network without the inputs whose groups are too small or, once its patients are counted, with few enough weights.
// It returns nil if there is no such network.
func (q *Question) amended(state engine.State) *Question {
	call := q.parsed
	var without []string
	if state[engine.KeyRows] != nil {
		var hidden []int
		hidden, without = q.given(state).network().Reduce(q.assuredPatients(state))
		call = rcall.WithOption(call, "hidden", rcall.Vector(hidden))
	} else if without = q.variablesOfSmallGroups(state); without == nil {
		return nil
	}

	for _, name := range without {
		for _, variable := range q.reads(name) {
			call = rcall.WithoutVariable(call, variable)
		}
	}

	// No edit of the terms removes the outcome, or a variable that a dot brings into an interaction.
	amended := q.reread(call)
	if amended == nil || slices.ContainsFunc(without, amended.sums) {
		return nil
	}
	return amended
}

// sums reports whether a variable enters the method's sums.
func (q *Question) sums(name string) bool {
	return slices.Contains(q.spec.Needs, name) && !slices.Contains(q.spec.Removed, name)
}

func (q *Question) assuredPatients(state engine.State) float64 {
	return q.network().AssuredPatients(state, cmp.Or(state.Scalar(keyPatients), state.Scalar(engine.KeyRows)))
}

// variablesOfSmallGroups returns variables without which no group would be too small. It returns nil if too few hospitals have patients.
func (q *Question) variablesOfSmallGroups(state engine.State) (names []string) {
	if !q.spec.GroupsCounted(state) || slices.Min(state[engine.KeyHospitals]) < FewestHospitals {
		return nil
	}

	isListed := func(l engine.Level) bool { return slices.Contains(names, l.Variable.Name) }
	for i, g := range q.spec.Groups {
		if !slices.ContainsFunc(g.Levels, isListed) && q.spec.TooSmall(state, i) != "" && !isUnused(state, i) {
			names = words.Add(names, g.Variable().Name)
		}
	}
	return names
}

// withImputation returns the network with missing = "typical", or nil if it fills gaps already or cannot.
func (q *Question) withImputation() *Question {
	if q.spec.Filled != nil {
		return nil
	}
	return q.reread(rcall.WithOption(q.parsed, "missing", formula.Expr{Kind: formula.Text, Text: table.ImputeTypical}))
}

// reread returns a call as a study with this question's settings would read it, or nil if it is invalid.
func (q *Question) reread(call formula.Expr) *Question {
	other, err := Ask(rcall.Format(call), q.context)
	if err != nil {
		return nil
	}

	other.complete = q.complete
	return other
}

// BreaksRule reports whether a disclosure rule has refused any of the questions.
func (t Together) BreaksRule(known Known) bool {
	for i, state := range t.parts(known) {
		if t[i].refused(state) != "" {
			return true
		}
	}
	return false
}

// Remedy is for a person who holds all tables. In the answer of each network that the rules have refused, it replaces the study's advice
// by a call that passes all of them.
func (t Together) Remedy(answers []Answer, known Known, tables []*table.Table) {
	for i, state := range t.parts(known) {
		q := t[i]
		if q.network() == nil || q.trainsPrivately() || q.brokenRule(state) == "" {
			continue
		}

		remedy := "no smaller network was found that passes"
		if passing := q.findPassing(tables); passing != nil {
			remedy = fmt.Sprintf("--ask %s passes", words.Shell(passing.Text))
		}
		answers[i].Refused = q.explainRefusal(state, q.countLeftOut(tables)) + "; " + remedy
	}
}

// findPassing returns a similar network that a study of these tables accepts, or nil. It would rather keep the incomplete patients than
// give up inputs or units.
func (q *Question) findPassing(tables []*table.Table) *Question {
	starts := []*Question{q}
	if q.incompleteInputs(q.countLeftOut(tables)) != nil {
		starts = []*Question{q.withImputation(), q}
	}

	for _, candidate := range starts {
		for tried := 0; candidate != nil && tried < maxAmendments; tried++ {
			state := candidate.checkRules(tables)
			if state == nil {
				break
			}
			if candidate.passes(state) {
				return candidate
			}
			candidate = candidate.amended(state)
		}
	}
	return nil
}

// maxAmendments ends the search. Two are usual, for groups and for weights, but the patients who return when an input goes can bring
// further small groups.
const maxAmendments = 8

// passes reports whether the rules accept a network, whichever patients are drawn for testing.
func (q *Question) passes(state engine.State) bool {
	if q.brokenRule(state) != "" {
		return false
	}
	if q.simplifies() {
		_, without := q.given(state).network().Reduce(q.assuredPatients(state))
		return without == nil
	}
	return q.network().Fits(q.assuredPatients(state))
}

// checkRules takes, in the clear, the sums by which the rules decide. It returns nil if one is unusable.
func (q *Question) checkRules(tables []*table.Table) engine.State {
	known := Known{}
	for known[engine.KeyRows] == nil && q.Next(known) > 0 {
		sum := make([]float64, q.Next(known))
		for _, rows := range tables {
			floats.Add(sum, q.Add(known, rows))
		}

		var err error
		if known, err = q.Take(known, sum); err != nil {
			return nil
		}
	}
	return engine.State(known)
}

// countLeftOut sums [Question.leftOut] over the tables.
func (q *Question) countLeftOut(tables []*table.Table) []float64 {
	sum := make([]float64, len(q.lacking()))
	for _, rows := range tables {
		floats.Add(sum, q.leftOut(rows))
	}
	return sum
}

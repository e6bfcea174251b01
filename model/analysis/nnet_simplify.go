package analysis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/nnet"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/disclosure"
	"consilium/model/fitted"
	"consilium/model/table"
)

// A network with simplify = TRUE gives up the columns and units for which it would be refused. Its patients stay those of the approved
// call, also if an input goes whose invalid values have excluded some. So nothing is counted twice, and the comparison with earlier
// studies holds. Never read the call again without that input, as [Question.amended] does: two counts would differ by those patients.

func (q *Question) simplifies() bool { return q.network() != nil && q.network().Simplifies }

// tolerates reports whether the question is a network with tolerant = TRUE. Most of that option acts while the table is read.
func (q *Question) tolerates() bool { return q.network() != nil && q.network().Tolerant }

// approvedNetwork returns the network as its call describes it, before any simplification.
func (q *Question) approvedNetwork() *nnet.Network { return cmp.Or(q.approved, q.network()) }

// enforcersStep counts the hospitals that apply the rule on groups. One that has lifted it must train the same network as they do.
func (q *Question) enforcersStep() engine.Step {
	if !q.simplifies() {
		return engine.Step{}
	}
	return engine.StoreCounts(keyEnforcers, 1, func(*table.Table) []float64 { return []float64{num.Indicator(!q.unlimited)} })
}

// findUnused returns the indices of the groups to give up, once all sizes are known. It returns nil if no input would remain.
func (q *Question) findUnused(state engine.State) (unused []float64) {
	if !q.simplifies() {
		return nil
	}

	anyRemains := false
	for _, name := range q.network().Inputs() {
		groups, remains := q.simplifyInput(state, name)
		unused = append(unused, groups...)
		anyRemains = anyRemains || remains
	}

	if !anyRemains {
		return nil
	}
	return unused
}

// simplifyInput returns the groups that one input gives up, and whether the input remains. Small levels of the dictionary join a
// large one, if two large ones remain. Any other small group costs the whole input. So does a level without a neighbour that only too few
// hospitals have: its patients may be hundreds, and would change the risk of the level that they join.
func (q *Question) simplifyInput(state engine.State, name string) (unused []float64, remains bool) {
	var all, small, empty []float64
	coding := q.network().Coding(name)
	largeLevels := 0
	canJoin := true
	for i, g := range q.spec.Groups {
		if g.Inner || g.Variable().Name != name {
			continue
		}

		all = append(all, float64(i))
		switch {
		case q.spec.TooSmall(state, i) != "":
			small = append(small, float64(i))
			canJoin = canJoin && !g.IsDerived() && (!mayBeMany(q.spec.Size(state, i)) || g.Levels != nil && coding.Relates(g.Levels[0].Index))
		case g.IsDerived():
		case q.spec.Size(state, i).Hospitals() == 0:
			empty = append(empty, float64(i))
		case !coding.Merges(g.Levels[0].Index):
			largeLevels++
		}
	}

	switch {
	case small == nil && (coding.IsPlain() || largeLevels < 2): // otherwise an empty stage follows its neighbour too
		return nil, true
	case canJoin && largeLevels >= 2: // an empty level goes too: as the reference, it would hold just the small ones
		return slices.Concat(small, empty), true
	}
	return all, false
}

// mayBeMany reports whether a hospital has so many patients of a group that their number is unknown.
func mayBeMany(size disclosure.Size) bool { return size[disclosure.Steps-1] > 0 }

func isUnused(state engine.State, group int) bool {
	return slices.Contains(state[keyUnused], float64(group))
}

// simplified is [Question.given] for a network with simplify = TRUE.
func (q *Question) simplified(state engine.State) *Question {
	own := *q
	own.approved = q.approvedNetwork()
	own.unused = nil
	for i, g := range q.spec.Groups {
		if isUnused(state, i) {
			own.unused = append(own.unused, g)
		}
	}

	network := own.approved
	if network.Tolerant && q.lacksTestPatients(state) {
		network = network.Untested()
	}

	remaining := network.Recoded(own.unused.kept).Inputs()
	network = network.Unmerged(func(input string) bool { return !slices.Contains(remaining, input) })

	spec := *q.spec
	spec.Method = network.Recoded(own.unused.kept).Shrunk(state)
	own.spec = &spec
	return &own
}

// describeSimplification says what a result of simplified has given up, apart from some inputs, or returns "".
func (q *Question) describeSimplification(apart ...string) string {
	if q.approved == nil {
		return ""
	}

	var changes []string
	remaining := q.network().Inputs()
	for _, name := range q.approved.Inputs() {
		if slices.Contains(apart, name) {
			continue
		}
		if !slices.Contains(remaining, name) {
			changes = append(changes, name+" is left out")
		} else if v := q.context.Dictionary.Find(name); v != nil {
			changes = append(changes, q.describeJoining(v)...)
		}
	}

	switch hidden := q.network().Hidden(); {
	case slices.Equal(hidden, q.approved.Hidden()):
	case hidden == nil:
		changes = append(changes, "there is no hidden layer, which leaves a regression")
	default:
		units := func(layers []int) string { return rcall.Format(rcall.Vector(layers)) }
		changes = append(changes, fmt.Sprintf("there are %s hidden units instead of %s", units(hidden), units(q.approved.Hidden())))
	}
	if q.network().IsUntested() {
		changes = append(changes, fmt.Sprintf("it is untested, since fewer than %d hospitals have %d test patients", FewestHospitals, engine.MinRows))
	}
	return strings.Join(changes, "; ")
}

// unsharedInputs returns the inputs that a result of simplified has given up for a group with enough patients, but at too few hospitals.
func (q *Question) unsharedInputs(state engine.State) (names []string) {
	for i, g := range q.spec.Groups {
		if !isUnused(state, i) || slices.Contains(q.network().Inputs(), g.Variable().Name) {
			continue
		}
		size := q.spec.Size(state, i)
		if size.Hospitals() < FewestHospitals && num.Sum(size) >= FewestPatients || size.Shows(false) && mayBeMany(size) {
			names = words.Add(names, g.Variable().Name)
		}
	}
	return names
}

// lostStages returns the ordered inputs that a result of simplified has given up.
func (q *Question) lostStages() []string {
	return slices.DeleteFunc(q.approved.Inputs(), func(name string) bool {
		return q.approved.Coding(name).Order == nil || slices.Contains(q.network().Inputs(), name)
	})
}

// subtractedFlags returns the binary variables that the formula of a result of simplified subtracts.
func (q *Question) subtractedFlags() (flags []string) {
	for _, name := range q.approved.Design.Variables() {
		if v := q.context.Dictionary.Find(name); v != nil && len(v.Levels) == 2 && !slices.Contains(q.approved.Inputs(), name) {
			flags = append(flags, name)
		}
	}
	return flags
}

// describeJoining returns a clause for each level of a remaining input that rare levels have joined.
func (q *Question) describeJoining(v *table.Variable) (clauses []string) {
	kept := q.unused.kept(v)
	joiners := make([][]string, len(v.Levels))
	for level, text := range v.Levels {
		if target := q.network().Coding(v.Name).Joins(level, kept); target != level {
			joiners[target] = append(joiners[target], text)
		}
	}

	where := " in the training, and gets no prediction"
	if q.tolerates() {
		where = ", also in predictions, which are marked"
	}
	for target, texts := range joiners {
		if texts != nil {
			clauses = append(clauses, fmt.Sprintf("%s = %s counts as %s%s", v.Name, words.Or(texts), v.Levels[target], where))
		}
	}
	return clauses
}

// noteMerged names the levels that have enough patients, but no column under the option merged.
func (q *Question) noteMerged(a *Answer) {
	var clauses []string
	for _, v := range q.categoricalInputs() {
		coding := q.network().Coding(v.Name)
		kept := q.unused.kept(v)
		merged := slices.DeleteFunc(slices.Clone(coding.Merged), func(level int) bool { return !kept[level] || !coding.Merges(level) })
		if len(merged) > 0 {
			clauses = append(clauses, fmt.Sprintf("%s = %s from %s", v.Name, words.Or(levelTexts(v, merged)), v.Levels[coding.Reference(kept)]))
		}
	}

	if clauses != nil {
		engine.AddNote(a, "Only other inputs can distinguish "+strings.Join(clauses, "; ")+".")
	}
}

// unusedGroups are the groups that a simplified network does not distinguish.
type unusedGroups []engine.Group

// kept marks the levels of a variable that the network has not given up. A number counts as a single level.
func (u unusedGroups) kept(v *table.Variable) []bool {
	kept := nnet.AllLevels(v)
	for _, g := range u {
		switch {
		case !g.IsOf(v):
		case g.Levels == nil:
			clear(kept)
		default:
			kept[g.Levels[0].Index] = false
		}
	}
	return kept
}

// joinedLevels returns [fitted.Network.Joined] for a model.
func (u unusedGroups) joinedLevels(m *fitted.Model) map[string][]string {
	all := map[string][]string{}
	for _, name := range m.Variables() {
		v := m.Dictionary.Find(name)
		kept := u.kept(v)
		for level, text := range v.Levels {
			if !kept[level] {
				all[name] = append(all[name], text)
			}
		}
	}
	return all
}

// populationInputs returns the variables of the population if the approved network had them all. Its simplified model keeps them, in
// order to recognise the patients for whom it is not meant.
func (q *Question) populationInputs(d *table.Dictionary) []string {
	if q.approved == nil || q.context.Population == nil {
		return nil
	}

	approved := d.Only(q.approved.Inputs())
	names := q.context.Population.Names()
	if slices.ContainsFunc(names, func(name string) bool { return approved.Find(name) == nil }) {
		return nil
	}
	return names
}

package engine

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/model/analysis/internal/num"
	"consilium/model/disclosure"
	"consilium/model/formula"
	"consilium/model/table"
)

// Group is a set of patients that a question's sums distinguish from all others: the patients at one level of a category, at a
// combination of levels, or with an unusual value of a numeric variable.
type Group struct {
	Levels   []Level
	Number   *table.Variable // if not nil, only patients with an unusual value of this variable count
	Clusters bool            // Number identifies clusters, and these are counted instead of patients
	Observed bool            // all patients with a value of Number count, and it may be a category
	Interval *KnotInterval   // if not nil, only patients whose number is in this interval of a spline
	Inner    bool            // the level is that of a condition inside a derived number
	Removed  bool            // the group is there only for a term that the formula subtracts, so no sum distinguishes it
}

// Level is one level of a category.
type Level struct {
	Variable *table.Variable
	Index    int
}

// GroupsOf returns the groups that sums over one variable distinguish.
func GroupsOf(v *table.Variable) (groups []Group) {
	if v.Levels == nil {
		return []Group{{Number: v}}
	}
	for i := range v.Levels {
		groups = append(groups, Group{Levels: []Level{{v, i}}})
	}
	return groups
}

// CrossedGroups returns a group for each combination of levels.
func CrossedGroups(variables ...*table.Variable) (groups []Group) {
	groups = []Group{{}}
	for _, v := range variables {
		var more []Group
		for i := range v.Levels {
			for _, g := range groups {
				more = append(more, Group{Levels: append(slices.Clone(g.Levels), Level{v, i})})
			}
		}
		groups = more
	}

	return groups
}

// Variable returns the variable that a group belongs to, which is left out of a table in which the group is too small.
func (g Group) Variable() *table.Variable {
	if g.Number != nil {
		return g.Number
	}
	return g.Levels[len(g.Levels)-1].Variable
}

// has reports whether a patient is at the group's levels and in its interval.
func (g Group) has(rows *table.Table, row int) bool {
	if g.Interval != nil && !g.Interval.contains(rows.Columns[g.Number.Name][row]) {
		return false
	}
	return !slices.ContainsFunc(g.Levels, func(l Level) bool { return rows.Columns[l.Variable.Name][row] != float64(l.Index) })
}

// Count returns the number of usable patients that a group distinguishes from the others.
func (g Group) Count(usable *table.Table) int {
	n := g.countRows(usable)
	// A patient with several rows counts once. Clusters are counted by their distinct values anyway.
	if usable.Repeats && !g.Clusters {
		return min(n, g.countPatients(usable))
	}
	return n
}

// countPatients counts the patients of a group in a table in which they may have several rows.
func (g Group) countPatients(usable *table.Table) int {
	if g.Number == nil {
		return usable.CountPatients(func(row int) bool { return g.has(usable, row) })
	}

	column := usable.Columns[g.Number.Name]
	in := func(row int) bool { return g.has(usable, row) && !math.IsNaN(column[row]) }
	var known []float64
	for row, x := range column {
		if in(row) {
			known = append(known, x)
		}
	}
	if len(known) == 0 || g.Observed || g.Interval != nil && g.Interval.isInner() {
		return usable.CountPatients(in)
	}

	usual, tolerance := usualValue(g.Number, known)
	return usable.CountPatients(func(row int) bool { return in(row) && math.Abs(column[row]-usual) > tolerance })
}

// usualValue returns the value from which [unusual] counts differences, and the largest difference that it ignores.
func usualValue(v *table.Variable, known []float64) (usual, tolerance float64) {
	slices.Sort(known)

	// A variable with a Value is derived: the question computes it from an expression.
	if v.Value != nil {
		return known[len(known)/2], farFromUsual * (v.Range[1] - v.Range[0])
	}

	longest := 0
	run := 0
	for i, x := range known {
		run++
		if i > 0 && x != known[i-1] {
			run = 1
		}
		if run > longest {
			usual = x
			longest = run
		}
	}
	return usual, 0
}

// countRows is [Group.Count] for a table with one row for each patient.
func (g Group) countRows(usable *table.Table) int {
	var known []float64
	for row := range usable.Rows {
		in := g.has(usable, row)
		x := 0.
		if g.Number != nil {
			x = usable.Columns[g.Number.Name][row]
		}
		if in && !math.IsNaN(x) {
			known = append(known, x)
		}
	}

	switch {
	case g.Number == nil || g.Observed || g.Interval != nil && g.Interval.isInner():
		// Between two knots every patient counts. Beyond the outer ones only unusual values do: see knots.go.
		return len(known)
	case g.Clusters:
		slices.Sort(known)
		return len(slices.Compact(known))
	}
	return unusual(g.Number, known)
}

// IsDerived reports whether a group is anything but a plain level of the dictionary. Such a group can describe one person, so even
// its emptiness must not be revealed: an empty derived group is too small.
func (g Group) IsDerived() bool {
	return !g.Clusters && (len(g.Levels) != 1 || g.Number != nil || g.Levels[0].Variable.Value != nil)
}

// farFromUsual is the share of its range by which a derived number has to differ from the median to count.
// Arithmetic could make one patient's value so large that all others' are nothing beside it.
const farFromUsual = 0.01

// unusual counts the values that differ from the mode, or for a derived number those far from the median. A sum over a variable that
// is constant in all but a few patients would disclose those few.
func unusual(v *table.Variable, known []float64) (n int) {
	if v.Value == nil || len(known) == 0 {
		return disclosure.Uncommon(known)
	}

	median, far := usualValue(v, known)
	for _, x := range known {
		if math.Abs(x-median) > far {
			n++
		}
	}
	return n
}

// reportedSize returns the size of group i in the first sum. Earlier releases did not count the intervals of splines and the inner
// conditions, which come last; in their studies these count as large.
func reportedSize(state State, i int) disclosure.Size {
	if state[KeyGroups] != nil && disclosure.Steps*i >= len(state[KeyGroups]) {
		return slices.Repeat([]float64{max(disclosure.FewestHospitals, state.Scalar(KeyHospitals))}, disclosure.Steps)
	}
	return disclosure.SizeAt(state[KeyGroups], i)
}

// Size returns the size of group i, corrected by the second sum if the group is doubtful or scattered.
func (spec *Spec) Size(state State, i int) disclosure.Size {
	s := reportedSize(state, i)

	// Either list takes a pass over all groups, and every round asks for the size of each. So only a group that can be on one looks.
	if s.Left() >= disclosure.FewestPatients {
		if state[KeyAny] == nil || s.Hospitals() >= disclosure.FewestHospitals {
			return s
		}
		if at := slices.Index(spec.Doubtful(state), i); at >= 0 {
			s = slices.Clone(s)
			s[0] = max(s[0], state[KeyAny][at])
		}
		return s
	}
	if state[KeyScattered] == nil {
		return s
	}

	for at, x := range spec.Scattered(state) {
		if x.Group == i && at < len(state[KeyScattered]) {
			s = slices.Clone(s)

			// Only the total of these patients is known. Assume the worst case, two at each hospital: s[0] counts the hospitals with
			// at least one patient, and s[1] those with at least two.
			s[0] += math.Ceil(state[KeyScattered][at] / disclosure.Places)
			s[1] += math.Floor(state[KeyScattered][at] / disclosure.Places)
		}
	}
	return s
}

// Doubtful returns the derived groups that have enough patients, at too few known hospitals. The first sum does not distinguish a
// hospital with one or two patients of a derived group from a hospital with none.
func (spec *Spec) Doubtful(state State) (groups []int) {
	for i, g := range spec.Groups {
		if !g.IsDerived() {
			continue
		}
		if s := reportedSize(state, i); s.Left() >= disclosure.FewestPatients && s.Hospitals() < disclosure.FewestHospitals {
			groups = append(groups, i)
		}
	}
	return groups
}

// TooSmall returns the reason why sums would disclose group i, with advice, or "".
func (spec *Spec) TooSmall(state State, i int) string {
	g := spec.Groups[i]
	s := spec.Size(state, i)
	shows := s.Shows(g.IsDerived())
	if spec.Tabulates && !g.IsDerived() { // counts are no secret; but they are not to be one hospital's
		shows = s.Hospitals() < disclosure.FewestHospitals && num.Sum(s) >= disclosure.FewestPatients
	}

	// A combination that includes an empty level of the dictionary is known to be empty, so it discloses nothing.
	if !shows || len(g.Levels) > 1 && slices.ContainsFunc(g.Levels, func(l Level) bool { return spec.isEmptyLevel(state, l) }) {
		return ""
	}

	if len(g.Levels) == 1 && spec.isDropped(state, g.Levels[0]) {
		return "" // no sum has a patient of that level
	}
	if g.Clusters {
		return fmt.Sprintf("%s has too few clusters: fewer than %d are left when one hospital's are taken away; ask about more clusters",
			g.Number.Name, disclosure.FewestPatients)
	}

	text := g.String() + " concerns too few patients"
	why := fmt.Sprintf(": fewer than %d are left when one hospital's are taken away", disclosure.FewestPatients)
	if s.Left() >= disclosure.FewestPatients {
		text = g.String() + " concerns patients of too few hospitals"
		why = fmt.Sprintf(": %d must have any, so that no total shows those of one", disclosure.FewestHospitals)
	}
	return text + why + spec.advice(state, i)
}

// SizeAtLevels returns the size of the group at a combination of levels.
func (spec *Spec) SizeAtLevels(state State, levels ...Level) disclosure.Size {
	return spec.Size(state, spec.GroupIndex(levels...))
}

// GroupIndex finds the group of all patients at some levels; -1 if there is none.
func (spec *Spec) GroupIndex(levels ...Level) int {
	return slices.IndexFunc(spec.Groups, func(g Group) bool { return g.Number == nil && slices.Equal(g.Levels, levels) })
}

// isEmptyLevel reports whether a plain level of the dictionary has no patients.
func (spec *Spec) isEmptyLevel(state State, l Level) bool {
	i := spec.GroupIndex(l)
	return i >= 0 && l.Variable.Value == nil && spec.Size(state, i).Hospitals() == 0
}

// advice suggests how to enlarge group i, if possible by merging a level with its smaller neighbour.
func (spec *Spec) advice(state State, i int) string {
	g := spec.Groups[i]
	if g.Interval != nil {
		return "; " + KnotAdvice
	}
	if g.Number != nil || len(g.Levels) == 0 {
		return "; leave the variable out"
	}

	if advise := spec.Advice[g.Variable().Name]; advise != nil && len(g.Levels) == 1 {
		return "; " + advise(g.Levels[0].Index)
	}

	for _, l := range slices.Backward(g.Levels) {
		if len(l.Variable.Levels) < 3 || spec.Advice[l.Variable.Name] != nil {
			continue
		}

		of := func(index int) float64 { // the size of the group with the level of this index in place of l
			other := slices.Clone(g.Levels)
			other[slices.Index(g.Levels, l)].Index = index
			at := spec.GroupIndex(other...)
			if index < 0 || index >= len(l.Variable.Levels) || at < 0 {
				return math.Inf(1)
			}
			return spec.Size(state, at).Left()
		}

		with := l.Index - 1
		if of(l.Index+1) < of(l.Index-1) {
			with = l.Index + 1
		}
		return fmt.Sprintf("; join %s = %s with %s in the dictionary", l.Variable.Name, l.Variable.Levels[l.Index], l.Variable.Levels[with])
	}

	return "; leave the variable out, or ask about more patients"
}

// String returns the condition that defines the group, as it appears in a refusal.
func (g Group) String() string {
	var all []string
	for _, l := range g.Levels {
		text := l.String()
		if len(g.Levels) > 1 && strings.Contains(text, " or ") {
			text = "(" + text + ")"
		}
		all = append(all, text)
	}

	text := strings.Join(all, " and ")
	switch {
	case g.Number == nil:
		return text
	case g.Observed:
		return "a recorded value of " + g.Number.Name
	case text != "":
		text = " where " + text
	}

	if g.Interval != nil {
		return g.Interval.String() + text
	}
	if g.Number.Value != nil {
		return fmt.Sprintf("%s%s further than %v of its range from the median", g.Number.Name, text, farFromUsual)
	}
	return g.Number.Name + text + " other than its commonest value"
}

// Conditions are the operators with a logical value.
var Conditions = []string{"==", "!=", "<", "<=", ">", ">=", "and", "or", "not"}

// String returns "variable = level", or for a logical variable the condition itself or its negation.
func (l Level) String() string {
	v := l.Variable
	if v.Value != nil && v.Value.Kind == formula.Name {
		return v.Value.String() + " = " + v.Levels[l.Index]
	}
	if v.Value == nil || len(v.Levels) != 2 || v.Value.Kind != formula.Operator || !slices.Contains(Conditions, v.Value.Text) {
		return v.Name + " = " + v.Levels[l.Index]
	}
	if l.Index == 0 {
		return "not " + v.Value.String()
	}

	return strings.TrimSuffix(strings.TrimPrefix(v.Value.String(), "("), ")")
}

// Ungrouped returns the reason why a Table 1 has only its overall column, or "": one of its groups is too small. If the groups are
// derived, the question is refused instead.
func (spec *Spec) Ungrouped(state State) string {
	for i, g := range spec.Groups {
		if spec.By == nil || !spec.GroupsCounted(state) {
			break
		}
		if len(g.Levels) == 1 && g.Number == nil && g.Levels[0].Variable == spec.By {
			if why := spec.TooSmall(state, i); why != "" {
				return why
			}
		}
	}
	return ""
}

// GroupsCounted reports whether the state holds the sizes of the groups. Unlimited questions and studies that release 0.1.0 began lack them.
func (spec *Spec) GroupsCounted(state State) bool {
	if len(state[KeyGroups]) == disclosure.Steps*len(spec.Groups) {
		return true
	}

	// Release 0.4.0 counted no inner conditions, and release 0.2.0 no intervals of splines either.
	upTo040 := slices.DeleteFunc(slices.Clone(spec.Groups), func(g Group) bool { return g.Inner })
	upTo020, _ := SplitIntervals(upTo040)
	return slices.ContainsFunc([][]Group{upTo040, upTo020}, func(counted []Group) bool {
		return len(state[KeyGroups]) == disclosure.Steps*len(counted)
	})
}

// innerCounted reports whether a study has counted its inner conditions, as those since release 0.5.0 do.
func (spec *Spec) innerCounted(state State) bool {
	return len(state[KeyGroups]) == disclosure.Steps*len(spec.Groups)
}

// Members returns a hash that identifies the patients at the group's levels, together with their values of g.Number.
func (g Group) Members(rows *table.Table) []byte {
	all := sha256.New()
	for row := range rows.Rows {
		if !g.has(rows, row) {
			continue
		}
		cells := binary.BigEndian.AppendUint64(nil, uint64(row))
		if rows.Patients != nil {
			cells = binary.BigEndian.AppendUint64(nil, rows.Patients[row])
		}
		if g.Number != nil {
			cells = binary.BigEndian.AppendUint64(cells, table.ValueBits(rows.Columns[g.Number.Name][row]))
		}
		all.Write(cells)
	}

	return all.Sum(nil)
}

// IsEverybody reports whether the group is all patients.
func (g Group) IsEverybody() bool { return g.Levels == nil && g.Number == nil }

// IsOf reports whether the group belongs to a variable.
func (g Group) IsOf(v *table.Variable) bool { return !g.IsEverybody() && g.Variable().Name == v.Name }

package analysis

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/disclosure"
	"consilium/model/table"
)

// Two answers that sum the same variable can be subtracted, which gives its total over the patients who are in only one of them. This
// file therefore judges those patients as a group. If the group is too small, and narrowing does not remove it, both questions are
// refused: an answer to either would stand in the way of the corrected study, which would differ from it by the same few patients.

// sample is a set of patients over whom a question sums.
type sample struct {
	question  int
	recorded  string        // only those with a value of this variable, unless it is ""
	condition *engine.Level // only those who meet it, unless it is nil
}

// difference is the group of patients who are in just one of two samples.
type difference struct {
	samples [2]sample
	// isDerived says that conditions set the samples apart, and not missing values. See [engine.Group.IsDerived].
	isDerived bool
}

// differences returns the groups by which the questions can differ. They follow from the calls alone.
func (t Together) differences() (all []difference) {
	for j, second := range t {
		for i, first := range t[:j+1] {
			shared := intersection(first.summed(), second.summed())
			if len(shared) == 0 || !first.isCompared() || !second.isCompared() {
				continue
			}

			// A variable that may be missing is summed over its own patients. All others are summed over the same.
			var variables []string
			for _, name := range shared {
				if !first.mayLack(name) && !second.mayLack(name) {
					name = ""
				}
				variables = engine.Union(variables, []string{name})
			}
			for _, name := range variables {
				if first.selection(name) != second.selection(name) {
					all = append(all, difference{[2]sample{{i, name, nil}, {j, name, nil}}, first.subsetText() != second.subsetText()})
				}
			}
			all = append(all, t.conditionDifferences(i, j)...)
		}
	}
	return all
}

// conditionDifferences pairs the conditions of two questions, or of one, that divide a variable differently, as age > 60 and age >= 60 do.
func (t Together) conditionDifferences(i, j int) (all []difference) {
	for _, a := range t[i].conditions() {
		for _, b := range t[j].conditions() {
			first, second := a.Variable.Name, b.Variable.Name
			if (first < second || i != j && first != second) && len(intersection(t[i].reads(first), t[j].reads(second))) > 0 {
				all = append(all, difference{[2]sample{{i, "", &a}, {j, "", &b}}, true})
			}
		}
	}
	return all
}

func intersection(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(name string) bool { return !slices.Contains(b, name) })
}

// isCompared reports whether the question has exact sums that the disclosure rules judge.
func (q *Question) isCompared() bool { return !q.context.Private && !q.isBaseline() }

// summed returns the dictionary's variables that enter the question's sums, and do not merely select its patients.
func (q *Question) summed() (variables []string) {
	for _, name := range slices.Concat(q.spec.Needs, q.spec.Optional, q.spec.Imputed) {
		if !slices.Contains(q.spec.Removed, name) {
			variables = engine.Union(variables, q.reads(name))
		}
	}
	return variables
}

// mayLack reports whether the question can keep a patient who has no value of a variable.
func (q *Question) mayLack(variable string) bool {
	return slices.ContainsFunc(slices.Concat(q.spec.Optional, q.spec.Imputed, q.spec.Filled), func(name string) bool {
		return slices.Contains(q.reads(name), variable)
	})
}

// conditions returns the levels of the question's derived categories, but for each first level, which is the complement of the others.
func (q *Question) conditions() (levels []engine.Level) {
	for _, g := range q.spec.Groups {
		if len(g.Levels) == 1 && g.Number == nil && g.Levels[0].Index > 0 && g.Levels[0].Variable.Value != nil {
			levels = append(levels, g.Levels[0])
		}
	}
	return levels
}

// selection describes how the question selects those of its patients who have a value of a variable, or all for "". Equal
// descriptions mean equal patients.
func (q *Question) selection(recorded string) string {
	var parts []string
	for _, name := range q.required() {
		if q.fillsGaps(name) {
			name = "a valid " + name
		}
		parts = append(parts, name)
	}
	if recorded != "" {
		parts = engine.Union(parts, []string{recorded})
	}

	slices.Sort(parts)
	invalid := slices.Sorted(maps.Keys(q.spec.Invalid))
	return fmt.Sprintf("%q %q %q %q %q", parts, invalid, q.scope.Positive, q.spec.Weight, q.subsetText())
}

func (q *Question) subsetText() string {
	if q.subset == nil {
		return ""
	}
	return q.subset.Value.String()
}

// members reports for each row whether it is in a sample.
func (t Together) members(s sample, rows *table.Table) []bool {
	q := t[s.question]
	in := make([]bool, rows.Rows)
	if q.absent {
		return in
	}

	keep := func(values []float64, holds func(x float64) bool) {
		for row, x := range values {
			in[row] = in[row] && holds(x)
		}
	}
	for row, lacks := range q.incomplete(rows) {
		in[row] = !lacks
	}
	if q.subset != nil {
		keep(q.subset.Evaluate(rows), func(x float64) bool { return x == 1 })
	}
	if s.recorded != "" {
		keep(rows.Columns[s.recorded], func(x float64) bool { return !math.IsNaN(x) })
	}
	if s.condition != nil {
		keep(q.column(rows, s.condition.Variable.Name), func(x float64) bool { return x == float64(s.condition.Index) })
	}
	return in
}

// countDifference returns this hospital's patients in a difference, and in either of its samples.
func (t Together) countDifference(d difference, rows *table.Table) (differing, sampled int) {
	first, second := t.members(d.samples[0], rows), t.members(d.samples[1], rows)
	differing = rows.CountPatients(func(row int) bool { return first[row] != second[row] })
	return differing, rows.CountPatients(func(row int) bool { return first[row] || second[row] })
}

// differencesStep returns the part of the first sum that has the sizes of the differences, after the number of hospitals that apply
// the rule on groups. Its length is 0 in any other sum, and in a study on shares: see [Together.SparseDifferences].
func (t Together) differencesStep(parts []engine.State) (all []difference, length int) {
	isCounted := func(own engine.State) bool { return own[engine.KeyHospitals] != nil }
	if len(t) == 0 || t[0].context.Coefficients || slices.ContainsFunc(parts, isCounted) || slices.ContainsFunc(parts, awaitsObjections) {
		return nil, 0
	}
	if all = t.narrowed(parts).differences(); all == nil {
		return nil, 0
	}
	return all, 1 + disclosure.Steps*len(all)
}

// differenceSizes returns this hospital's part of that step.
func (t Together) differenceSizes(all []difference, rows *table.Table) []float64 {
	part := []float64{num.Indicator(!t[0].unlimited)}
	for _, d := range all {
		n, sampled := t.countDifference(d, rows)

		// A condition that few patients meet could describe one of them: see [Question.reportedCount].
		if q := t[d.samples[0].question]; sampled < FewestPatients && (q.subset != nil || q.context.Population != nil) {
			n = 0
		}
		part = append(part, disclosure.SizeOf(n, d.isDerived)...)
	}
	return part
}

// judgeDifferences applies that step's sum to the states that the rest of the first sum has given.
func (t Together) judgeDifferences(all []difference, sum []float64, parts []engine.State) error {
	if err := engine.CheckCounts(sum); err != nil {
		return err
	}

	small := revealing(all, func(at int) bool { return sum[0] > 0 && disclosure.SizeAt(sum[1:], at).Shows(all[at].isDerived) },
		func(i int) bool {
			return t[i].refused(parts[i]) == "" || t[i].given(parts[i]).needsSmallGroupCheck(parts[i])
		})
	if !t.narrow(small, parts) {
		refuseBoth(small, parts)
	}
	return nil
}

// SparseDifferences is [Question.Sparse] for the groups by which the questions of a study on shares differ.
func (t Together) SparseDifferences(rows *table.Table) (list []Sparse) {
	for _, d := range t.differences() {
		n, _ := t.countDifference(d, rows)
		if t[0].unlimited {
			list = append(list, Sparse{Needed: 1})
		} else {
			list = append(list, sparseOf(n, d.isDerived))
		}
	}
	return list
}

// CheckedDifferences returns the state after the check of those groups, which follows the checks of the questions.
func (t Together) CheckedDifferences(known Known, few []bool) Known {
	parts := t.parts(known)
	mayPass := func(i int) bool { return t[i].tooFew(parts[i][keyFew]) == "" }
	refuseBoth(revealing(t.differences(), func(at int) bool { return few[at] }, mayPass), parts)
	return t.joined(known, parts)
}

// revealing returns the small differences whose questions may both be answered. A question without an answer cannot be subtracted.
func revealing(all []difference, isSmall func(at int) bool, mayPass func(question int) bool) (small []difference) {
	for at, d := range all {
		if isSmall(at) && mayPass(d.samples[0].question) && mayPass(d.samples[1].question) {
			small = append(small, d)
		}
	}
	return small
}

// refuseBoth refuses both questions of each difference.
func refuseBoth(small []difference, parts []engine.State) {
	for _, d := range small {
		i, j := d.samples[0].question, d.samples[1].question
		parts[i] = parts[i].With(keyNear, float64(j), num.Indicator(d.isDerived))
		parts[j] = parts[j].With(keyNear, float64(i), num.Indicator(d.isDerived))
	}
}

// describeNear returns why a question is refused for its difference from another one, which it calls by a name.
func describeNear(near []float64, other string) string {
	advice := "give all questions the same patients with complete = true (--complete), or leave one out"
	if near[1] != 0 {
		advice = "write the same condition in both, or conditions that differ by more patients"
	}
	return fmt.Sprintf("its patients differ from those of %s by too few: subtracting the answers would reveal them, unless %d hospitals "+
		"have any and %d are left when one hospital's are taken away; %s", other, FewestHospitals, FewestPatients, advice)
}

// name returns what readers call the question.
func (q *Question) name() string { return cmp.Or(q.Title, q.Text) }

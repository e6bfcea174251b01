package model

import (
	"fmt"
	"slices"
	"strings"

	"consilium/model/disclosure"
)

// SmallestGroup is the least number of patients that a study between institutions may ask about. It is a custom of official
// statistics, not a proof.
const SmallestGroup = 10

// RareError ends a study about a group so small that its next sum would nearly show the rows of that group. It is the same at
// every hospital.
type RareError struct {
	Groups   []string // for people
	Smallest int      // the plan's SmallestGroup
}

func (e *RareError) Error() string {
	return fmt.Sprintf("%s: whichever hospital's are taken away, %d must be left, at %d others at least",
		strings.Join(e.Groups, ", "), e.Smallest, disclosure.FewestHospitals-1)
}

// Unlimited returns the same program without limits on small groups, for a caller who holds all tables anyway.
func (p *Program) Unlimited() *Program {
	q := *p
	q.plan.SmallestGroup = 0
	return &q
}

// group is a set of patients whom later sums distinguish from others. Round 0 counts each group (package disclosure), and a small
// one ends the study.
type group struct {
	name    string // ends in "in" or "of"; a number of patients follows
	derived bool   // defined by the task's label rule, which could describe one person; see disclosure.SizeOf
	from    int    // its first column in the data set; the label counts as the column after the features
	level   int    // index of the category's level, or uncommon
	levels  int    // number of the category's levels; each but the first has a one-hot column
}

// uncommon is the level of the group of patients whose value of a numeric column is not the commonest one.
const uncommon = -1

// groupsOf returns the groups of a task. These are the patients of each level of a category, including the first, and both
// classes of a binary label. For a number, they are the patients without its commonest value.
func groupsOf(t *Task) (groups []group) {
	column := 0
	number := func(name string) {
		groups = append(groups, group{fmt.Sprintf("%q differs from its commonest value in", name), false, column, uncommon, 0})
		column++
	}
	for _, f := range t.Features {
		if f.Kind == Number {
			number(f.Column)
			continue
		}
		for i, level := range f.Levels {
			groups = append(groups, group{fmt.Sprintf("%q is %q in", f.Column, level), false, column, i, len(f.Levels)})
		}
		column += len(f.Levels) - 1
	}
	if t.Label.Binary() {
		return append(groups, group{fmt.Sprintf("%q is false of", t.Label.Rule), true, column, 0, 2},
			group{fmt.Sprintf("%q is true of", t.Label.Rule), true, column, 1, 2})
	}
	number(t.Label.Column)
	return groups
}

// count returns how many rows of these columns are in the group.
func (g group) count(column func(int) []float64) int {
	if g.level == uncommon {
		return disclosure.Uncommon(column(g.from))
	}
	at := func(level int) (rows int) {
		for _, x := range column(g.from + level - 1) {
			rows += int(x)
		}
		return rows
	}
	if g.level > 0 {
		return at(g.level)
	}

	// The first level has no column: its patients are those of no other level.
	first := len(column(g.from))
	for level := 1; level < g.levels; level++ {
		first -= at(level)
	}
	return first
}

// groupSizes returns this hospital's part of the counts. It includes test patients, since no other hospital knows who they are.
// Their number comes after the groups.
func (p *Program) groupSizes(train, test *Dataset) (sizes []float64) {
	if p.groups == nil {
		return nil
	}
	both := func(column int) []float64 { return slices.Concat(train.column(column), test.column(column)) }
	for _, g := range p.groups {
		sizes = append(sizes, disclosure.SizeOf(g.count(both), g.derived)...)
	}
	return append(sizes, disclosure.SizeOf(test.Rows(), false)...)
}

// sizesLength returns the length of groupSizes.
func (p *Program) sizesLength() int { return len(p.groupSizes(nil, nil)) }

// checkGroups returns an error if the sum of round 0 shows a group so small that later sums would show its patients.
func (p *Program) checkGroups(sum []float64) error {
	if p.plan.SmallestGroup == 0 {
		return nil
	}

	// The sizes follow the count and the two moments of each feature. The last size is that of the test patients.
	rare := &RareError{Smallest: p.plan.SmallestGroup}
	sizes := sum[1+2*len(p.features):]
	for i, g := range append(p.groups[:len(p.groups):len(p.groups)], group{name: "models are tested on"}) {
		size := disclosure.SizeAt(sizes, i)
		for _, hospitals := range size {
			if _, err := countOf(hospitals); err != nil {
				return fmt.Errorf("apply sum: round 0: %s %w", g.name, err)
			}
		}
		if size.Shows(g.derived) {
			rare.Groups = append(rare.Groups, g.name+" too few patients")
		}
	}
	if len(rare.Groups) == 0 {
		return nil
	}
	return rare
}

// hasOneLabel reports from the sum of round 0 whether the label is constant: no hospital counts a patient in one of its groups.
func (p *Program) hasOneLabel(sum []float64) bool {
	for i, g := range p.groups {
		if g.from == len(p.features) && disclosure.SizeAt(sum[1+2*len(p.features):], i).Hospitals() == 0 {
			return true
		}
	}
	return false
}

// checkEnough refuses to contribute no rows, or too few. The limits count the hospitals in a sum, and a hospital that adds
// nothing hides no other. A task could otherwise define missing values so that the rows of a single hospital, or of a single
// patient, remain.
func (p *Program) checkEnough(train, test *Dataset) error {
	switch least := p.plan.SmallestGroup; {
	case least == 0:
		return nil
	case train.Rows() < least:
		return fmt.Errorf("this hospital has %d rows to train on without missing values, and needs at least %d to be in a sum",
			train.Rows(), least)
	case p.plan.Evaluate && test.Rows() == 0:
		return fmt.Errorf("this hospital has no row to test on, so it would not help to hide the other hospitals' results in the " +
			"evaluation: raise test_fraction, or set it to 0")
	}
	return nil
}

// checkLate refuses the rows of a hospital that missed round 0, if a column that was constant there varies in them. Later sums over that
// column would be this hospital's alone.
func (p *Program) checkLate(s State, train *Dataset) error {
	if p.plan.SmallestGroup == 0 || s.Standardiser == nil {
		return nil
	}
	constant := s.Standardiser.Constant()
	if s.OneLabel {
		constant = append(constant, len(p.features))
	}
	for _, column := range constant {
		// Round 0 counted no group of these patients, so nothing has checked that later sums would hide them.
		if few := disclosure.Uncommon(train.column(column)); few > 0 {
			name := "the label"
			if column < len(p.features) {
				name = p.features[column]
			}
			return fmt.Errorf("%s did not vary in the first sum, which this hospital missed, but it varies in %v of this "+
				"hospital's rows", name, few)
		}
	}
	return nil
}

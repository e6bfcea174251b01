package describe

import (
	"fmt"
	"slices"
	"strings"

	"consilium/model/analysis/internal/engine"
	"consilium/model/disclosure"
	"consilium/model/table"
)

// A small group does not make a Table 1 fail as a whole. The disclosure rules leave out a variable, merge its levels, or show it for all
// patients only, and the answer says so.

// disclosedGroups returns the groups of patients that a variable's cells distinguish, beyond its levels and those of By.
func (t Table1) disclosedGroups(v *table.Variable) (groups []engine.Group) {
	switch {
	case t.By == nil:
		return nil
	case v.Levels != nil:
		return engine.CrossedGroups(t.By, v)
	}

	// The mean of a numeric variable is shown in each group.
	for i := range t.By.Levels {
		groups = append(groups, engine.Group{Levels: []engine.Level{{Variable: t.By, Index: i}}, Number: v})
	}
	return groups
}

// isAtEnoughHospitals reports whether enough hospitals have values of the question's variable i. The mean of a variable that a single
// hospital measures would be that hospital's own.
func isAtEnoughHospitals(state engine.State, i int) bool {
	return engine.HospitalsWithOptional(state, i) >= disclosure.FewestHospitals
}

// disclosable returns the table as it may be shown. Each of its categorical variables is a copy whose levels are the table's rows.
func (t Table1) disclosable(state engine.State) Table1 {
	shown := t
	shown.Variables = nil
	shown.mergedLevels = map[string][][]int{}
	shown.overallOnly = map[string]bool{}
	if t.spec.Ungrouped(state) != "" {
		shown.By = nil
	}

	for i, v := range t.Variables {
		if !isAtEnoughHospitals(state, i) {
			continue
		}
		if v.Levels == nil {
			shown.Variables = append(shown.Variables, v)
			continue
		}

		// If the groups leave fewer than two rows, try the overall column alone.
		merged := t.mergeLevels(state, v, shown.By)
		if len(merged) < 2 {
			merged = t.mergeLevels(state, v, nil)
			shown.overallOnly[v.Name] = shown.By != nil
		}
		if len(merged) < 2 {
			continue
		}

		shown.mergedLevels[v.Name] = merged
		shown.Variables = append(shown.Variables, withMergedLevels(v, merged))
	}

	return shown
}

// mergeLevels merges neighbouring levels of v until each row of the table has enough patients in each group of by, or overall if by is
// nil. It returns the levels of each row.
func (t Table1) mergeLevels(state engine.State, v, by *table.Variable) [][]int {
	if !t.spec.GroupsCounted(state) { // in unlimited questions, and in studies that release 0.1.0 began
		return disclosure.Lots(len(v.Levels), func(int) []disclosure.Size { return nil })
	}

	// The function returns the sizes of a level that have to be large enough, or nil if the level may stand alone.
	return disclosure.Lots(len(v.Levels), func(i int) []disclosure.Size {
		level := engine.Level{Variable: v, Index: i}
		overall := t.spec.SizeAtLevels(state, level)
		switch {
		case v.Value == nil && overall.Hospitals() == 0:
			// A level of the dictionary without patients discloses nobody, and need not be merged. A derived one may hide a few.
			return nil
		case by == nil:
			return []disclosure.Size{overall}
		}

		var sizes []disclosure.Size
		for g := range by.Levels {
			// For the same reason an empty group of the dictionary is skipped.
			group := engine.Level{Variable: by, Index: g}
			if by.Value != nil || t.spec.SizeAtLevels(state, group).Hospitals() > 0 {
				sizes = append(sizes, t.spec.SizeAtLevels(state, group, level))
			}
		}
		return sizes
	})
}

// withMergedLevels returns a copy of a variable that has one level, such as "mild or severe", for each set of merged levels.
func withMergedLevels(v *table.Variable, merged [][]int) *table.Variable {
	shown := *v
	if len(merged) == len(v.Levels) {
		return &shown
	}

	shown.Levels = nil
	for _, levels := range merged {
		var names []string
		for _, level := range levels {
			names = append(names, v.Levels[level])
		}
		shown.Levels = append(shown.Levels, strings.Join(names, " or "))
	}
	return &shown
}

// rowOf returns the row of the table in which a level of a categorical variable is counted.
func (t Table1) rowOf(v *table.Variable, level int) int {
	return slices.IndexFunc(t.mergedLevels[v.Name], func(levels []int) bool { return slices.Contains(levels, level) })
}

// disclosureNote says how the table that is shown differs from the one that was asked for, and why.
func (t Table1) disclosureNote(state engine.State, shown Table1) string {
	var note string
	for i, v := range t.Variables {
		if !isAtEnoughHospitals(state, i) {
			note += fmt.Sprintf("%s is left out: fewer than %d hospitals have it in %d patients, or too few patients differ in it. ",
				v.Name, disclosure.FewestHospitals, engine.MinRows)
		}
	}

	if why := t.spec.Ungrouped(state); why != "" {
		note += "There is one column for all patients: " + why + ". "
	}

	for i, v := range t.Variables {
		if v.Levels == nil || !isAtEnoughHospitals(state, i) {
			continue
		}

		switch rows := len(shown.mergedLevels[v.Name]); {
		case shown.overallOnly[v.Name] && rows > 1:
			note += fmt.Sprintf("%s is shown for all patients only: in one of the groups fewer than %d are left when one hospital's "+
				"are taken away. ", v.Name, disclosure.FewestPatients)
		case rows == len(v.Levels):
			// It is shown as asked.
		case rows < 2:
			note += fmt.Sprintf("%s is left out: its levels have fewer than %d patients when one hospital's are taken away. ", v.Name,
				disclosure.FewestPatients)
		default:
			note += fmt.Sprintf("Levels of %s are merged, so that no group has fewer than %d patients when one hospital's "+
				"are taken away. ", v.Name, disclosure.FewestPatients)
		}
	}

	return strings.TrimSpace(note)
}

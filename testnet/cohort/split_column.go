package cohort

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/protocol"
)

// maxSites is the number of values up to which a column is taken to name hospitals, unless the user confirms a larger one. It catches
// a column such as age, whose ALPHA was forgotten.
const maxSites = 30

// namesColumn reports whether a split is a bare column, whose values are the hospitals.
func namesColumn(split string) bool { return split != "" && !strings.Contains(split, ":") }

// assignByColumn makes a hospital of each value of the column about.Split. hospitals is the number that the user expects, or 0.
func (c *Cohort) assignByColumn(ctx context.Context, file string, about Asked, hospitals int) (*assignment, error) {
	column, err := readSites(ctx, file, about)
	if err != nil {
		return nil, err
	}
	if len(column.rows) != c.Tables[0].Rows {
		return nil, fmt.Errorf("split: the rows of %s depend on the columns that are read: give each hospital a table of its own", file)
	}

	values := slices.Compact(slices.SortedFunc(slices.Values(column.rows), compareSites))
	switch count := len(values); {
	case count < 2:
		return nil, fmt.Errorf("split: all patients have the same value of %s: name a column in which they differ", about.Split)
	case hospitals != 0 && hospitals != count:
		return nil, fmt.Errorf("split: %s has %d values, one for each hospital, but --hospitals is %d: leave --hospitals out",
			about.Split, count, hospitals)
	case count > protocol.MaxParties:
		return nil, fmt.Errorf("split: %s has %d values, and a federation at most %d hospitals: for label skew, write COLUMN:ALPHA",
			about.Split, count, protocol.MaxParties)
	case count > maxSites && hospitals == 0:
		return nil, fmt.Errorf("split: %s has %d values: if each is a hospital, add --hospitals %[2]d; for label skew, write COLUMN:ALPHA",
			about.Split, count)
	}

	a := &assignment{}
	if a.names, err = column.hospitalNames(values); err != nil {
		return nil, err
	}
	sizes := make([]int, len(values))
	for _, value := range column.rows {
		owner, _ := slices.BinarySearchFunc(values, value, compareSites)
		a.owners = append(a.owners, owner)
		sizes[owner]++
	}

	clusters, _ := clustersOf(about.Questions)
	if !keepsTogether(groupRows(c.Tables[0], column.patient != "", clusters), a.owners) {
		return nil, c.sharedGroupError(clusters, column.patient, about.Split)
	}

	var parts []string
	for h, name := range a.names {
		parts = append(parts, fmt.Sprintf("%s (%s)", name, words.Count(sizes[h], "row")))
	}
	a.note = fmt.Sprintf("Split by %s, the hospitals are %s.", about.Split, words.And(parts))
	return a, nil
}

// sharedGroupError explains that a cluster, or else a patient, has rows at several sites. patient and site are the names of columns.
func (c *Cohort) sharedGroupError(clusters []string, patient, site string) error {
	group, column := "patient", patient
	if at := slices.IndexFunc(clusters, func(name string) bool { return c.Tables[0].Columns[name] != nil }); at >= 0 {
		group, column = "cluster", clusters[at]
	}
	return fmt.Errorf("split: rows with the same value of %[1]s have different values of %[2]s, but hospitals share neither patients "+
		"nor clusters. If each site numbers its own %[3]ss, put the site in front of each value of %[1]s, or give each hospital a table "+
		"of its own. If a %[3]s really was at several sites, keep the rows of one", column, site, group)
}

// keepsTogether reports whether all rows of each group have the same owner.
func keepsTogether(groups, owners []int) bool {
	ownerOfGroup := map[int]int{}
	for row, group := range groups {
		if owner, seen := ownerOfGroup[group]; seen && owner != owners[row] {
			return false
		}
		ownerOfGroup[group] = owners[row]
	}
	return true
}

// DropSite removes the column that names the hospitals from the dictionary, so that it is no input of y ~ . or of a program. It stays if
// it is among the variables that a study names. The result has the column if it was removed.
func (c *Cohort) DropSite(column string, named []string) []table.LeftOut {
	site := c.Dictionary.Called(column)
	if site == nil || slices.ContainsFunc(named, func(name string) bool { return c.Dictionary.Called(name) == site }) {
		return nil
	}

	name := site.Name
	c.Dictionary.Variables = slices.DeleteFunc(c.Dictionary.Variables, func(v table.Variable) bool { return v.Name == name })
	if c.Drafted != "" {
		c.Drafted = Describe(c.Dictionary)
	}
	return []table.LeftOut{{Column: name, Why: "it names the hospitals"}}
}

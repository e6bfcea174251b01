package job

import (
	"fmt"
	"maps"
	"slices"

	"consilium/internal/node/mappings"
	"consilium/model/table"
	"consilium/node/policy"
)

// checkRefusedVariables returns a *policy.LimitError if the study reads something that this hospital refuses. It goes by the names
// alone if the table could not be read.
func (j *Job) checkRefusedVariables() error {
	if j.Helps() || j.Together || j.invented() {
		return nil
	}
	rules, err := policy.Of(j.Home)
	if err != nil || len(rules.RefusedVariables) == 0 { // applyDisclosureRules reports a faulty file
		return nil
	}

	// The other hospitals learn the reason, so it has the study's names and none of this hospital's columns.
	if j.FindsData() {
		return rules.Reads("its program finds its data by itself, and so could read a variable that is refused here")
	}
	refused := j.withMappedColumns(rules.RefusedVariables)
	isRefused := func(name string) bool {
		return slices.ContainsFunc(refused, func(r string) bool { return mappings.SameName(r, name) })
	}
	for _, name := range j.namesRead() {
		if isRefused(name) || slices.ContainsFunc(j.columnsOf(name), isRefused) {
			return rules.Reads(fmt.Sprintf("it reads %s, which is refused here", name))
		}
	}
	return nil
}

// namesRead returns the variables that the study reads, and the bare columns in their definitions and in that of its population.
func (j *Job) namesRead() []string {
	d, _ := j.Study.Reads()
	names := j.Study.VariablesRead()
	for _, v := range d.Only(names).Variables {
		if v.Value != nil {
			names = append(names, v.Value.Names()...)
		}
	}
	for _, p := range d.Populations {
		if p.Name == j.Study.Population {
			names = append(names, p.Condition.Names()...)
		}
	}
	return names
}

func (j *Job) columnsOf(name string) []string {
	if j.Fit == nil {
		return nil
	}
	return j.Fit.ColumnsOf(name)
}

// withMappedColumns adds the column of each refused variable that table.toml takes from a single one. A study could otherwise read
// that column under its own header.
func (j *Job) withMappedColumns(refused []string) []string {
	m, err := j.Table.Mapping()
	if j.Fit == nil || err != nil {
		return refused
	}

	all := slices.Clone(refused)
	for _, variable := range slices.Sorted(maps.Keys(m.Column)) {
		if slices.ContainsFunc(refused, func(r string) bool { return mappings.SameName(r, variable) }) {
			all = append(all, soleColumn(m, variable))
		}
	}
	return all
}

// soleColumn returns the only name in a variable's entry in table.toml, or else the entry itself, which may be a header.
func soleColumn(m *table.Mapping, variable string) string {
	if inputs := mappings.Inputs(m, variable, nil); len(inputs) == 1 {
		return inputs[0]
	}
	return m.Column[variable]
}

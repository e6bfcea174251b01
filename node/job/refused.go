package job

import (
	"fmt"
	"slices"

	"consilium/model/table"
	"consilium/node/policy"
	"consilium/node/tables/mappings"
)

// checkRefusedVariables returns a *policy.LimitError if the study reads something that this hospital refuses. It goes by the names
// alone if the table could not be read.
func (j *Job) checkRefusedVariables() error {
	if j.Helps() || j.invented() {
		return nil
	}
	rules, err := policy.Of(j.Home)
	if err != nil || len(rules.Refuse.Variables) == 0 { // applyDisclosureRules reports a faulty file
		return nil
	}

	// The other hospitals learn the reason, so it has the study's names and none of this hospital's columns.
	if j.FindsData() {
		return rules.Reads("its program finds its data by itself, and so could read a variable that is refused here")
	}
	isRefused := mappings.Refuses(j.mappingRead(), rules.Refuse.Variables)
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

// mappingRead returns the mapping of the table, or an empty one if the table could not be read.
func (j *Job) mappingRead() *table.Mapping {
	m, err := j.Table.Mapping()
	if j.Fit == nil || err != nil {
		return &table.Mapping{}
	}
	return m
}

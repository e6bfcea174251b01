package job

import (
	"math"
	"slices"

	"consilium/model"
	"consilium/model/table"
	"consilium/node/record"
	"consilium/node/rounds"
	"consilium/node/study"
)

// countQuestioned narrows Used to the rows that enter at least one question. A question leaves out the rows outside its subset and
// those that lack a value, and all rows where a disclosure rule makes this hospital abstain.
func (j *Job) countQuestioned() {
	if j.Patients == nil || !j.Study.Asks() {
		return
	}

	asked := j.Study.Questions()
	switch w := j.Work.(type) {
	case rounds.Questions:
		asked = w.Ask
	case rounds.PrivateNetwork:
		asked = w.Network.Questions()
	}

	// Equal rows have the same identity, so a copy is numbered instead.
	numbered := *j.Patients
	numbered.Patients = make([]uint64, numbered.Rows)
	for row := range numbered.Patients {
		numbered.Patients[row] = uint64(row)
	}

	isUsed := make([]bool, numbered.Rows)
	for _, groups := range asked.Used(&numbered) {
		for _, g := range groups {
			for _, row := range g.Patients {
				isUsed[row] = true
			}
		}
	}
	j.setUsed(j.Patients, func(row int) bool { return isUsed[row] })
}

// countExamples sets Used to the rows that have all features of a task.
func (j *Job) countExamples(rows *table.Table, features []model.Feature) {
	j.setUsed(rows, func(row int) bool {
		return !slices.ContainsFunc(features, func(f model.Feature) bool { return math.IsNaN(rows.Columns[f.Column][row]) })
	})
}

// setUsed counts the rows that the study uses, and their patients.
func (j *Job) setUsed(rows *table.Table, isUsed func(row int) bool) {
	j.Used = 0
	for row := range rows.Rows {
		if isUsed(row) {
			j.Used++
		}
	}
	j.Counts.Used = rows.CountPatients(isUsed)
}

func everyRow(int) bool { return true }

// recordedCounts returns what the record keeps of Counts.
func (j *Job) recordedCounts() *record.Counts {
	counts := j.Counts
	counts.Program = j.Study.Kind() == study.Program && !j.Helps()
	return &counts
}

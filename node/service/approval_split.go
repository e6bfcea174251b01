package service

import (
	"consilium/model/holdout"
	"consilium/model/table"
	"consilium/node/job"
	"consilium/node/rounds"
)

// describeEqualRows warns of a network or a task whose test patients are no fair sample of this hospital's table.
func describeEqualRows(j *job.Job) []string {
	var rows *table.Table
	switch w := j.Work.(type) {
	case rounds.Training:
		if warning := holdout.TaskWarning(w.Train, w.Test); warning != "" {
			return []string{warning}
		}
	case rounds.Questions:
		rows = w.Rows
	case rounds.PrivateNetwork:
		rows = w.Rows
	}
	if rows == nil || rows.HeldBack == nil || !j.Study.Questions().HoldsOut() {
		return nil
	}

	if warning := holdout.Warning(rows, func(row int) bool { return rows.HeldBack[row] }); warning != "" {
		return []string{warning}
	}
	return nil
}

package analysis

import (
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// The flow is the count of patients that a CONSORT or STROBE flow diagram shows: how many rows of the tables were outside the
// population, how many had missing values, and how many were analysed. It is summed beside the first count of patients.

// flowLength returns how many values the flow adds to the sum that counts the patients. Studies on shares reveal no flow.
func (q *Question) flowLength() int {
	switch {
	case q.context.Coefficients:
		return 0
	case q.context.Population == nil && q.subset == nil:
		// Nobody can be outside the population, so only the first of flowPart's three values is summed.
		return 1
	}
	return 3
}

// flowPart returns this hospital's incomplete patients, its patients outside the population, and 1 if it withholds that number.
func (q *Question) flowPart(rows, usable *table.Table) []float64 {
	chosen := q.chosen(rows)
	outside := rows.Excluded + rows.Rows - chosen.Rows
	withheld := 0.0
	patients := outside
	if rows.Repeats {
		patients = max(rows.ExcludedPatients, patientsWithFewerRows(rows, chosen))
	}
	// A condition could exclude one described patient, so a hospital reports too few excluded patients as none: see [result.Flow.AtLeast].
	// A hospital without any rows has nothing to withhold.
	if hasTable := chosen.Rows+outside > 0; hasTable && patients < result.MinCount {
		outside = 0
		withheld = 1
	}
	return []float64{float64(chosen.Rows - usable.Rows), float64(outside), withheld}[:q.flowLength()]
}

// patientsWithFewerRows counts the patients of a table of whom a selection lacks at least one row.
func patientsWithFewerRows(all, selected *table.Table) (patients int) {
	lacking := map[uint64]int{}
	for _, patient := range all.Subjects {
		lacking[patient]++
	}
	for _, patient := range selected.Subjects {
		lacking[patient]--
	}

	for _, rows := range lacking {
		patients += min(rows, 1)
	}
	return patients
}

// flowOf reads the summed flow from the state. It returns nil for a study on shares, and for one that an earlier release computed.
func flowOf(state engine.State) *Flow {
	sum := state[keyFlow]
	if len(sum) == 0 {
		return nil
	}

	f := &Flow{Incomplete: Count(sum[0])}
	if len(sum) == 3 {
		f.Outside = Count(sum[1])
		f.AtLeast = sum[2] > 0
	}
	f.Tables = f.Outside + f.Incomplete + Count(state.Scalar(engine.KeyRows))
	return f
}

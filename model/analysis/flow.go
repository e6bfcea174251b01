package analysis

import "consilium/model/table"

// Flow accounts for the patients who are in the hospitals' tables and not in an answer, as the flow diagram of a paper does:
// Tables = Outside + Incomplete + [Rows.Used].
type Flow struct {
	Tables     Count `json:"in_tables"`
	Outside    Count `json:"outside_population"`
	Incomplete Count `json:"incomplete"` // in the population, and lacking a value that the question needs
	// AtLeast says that Tables and Outside are lower bounds, because a hospital with fewer than 5 patients outside the population
	// does not count them. Otherwise a population that excludes one described patient would show whether that patient exists.
	AtLeast bool `json:"at_least,omitempty"`
}

// flowLength returns how many values the flow adds to the sum that counts the patients. Studies on shares reveal no flow.
func (q *Question) flowLength() int {
	switch {
	case q.context.Coefficients:
		return 0
	case q.context.Population == nil && q.subset == nil:
		return 1
	}
	return 3
}

// flowPart returns this hospital's incomplete patients, its patients outside the population, and 1 if it withholds that number.
func (q *Question) flowPart(rows, usable *table.Table) []float64 {
	chosen := q.chosen(rows)
	outside, withheld := rows.Excluded+rows.Rows-chosen.Rows, 0.0
	patients := outside
	if rows.Repeats {
		patients = max(rows.ExcludedPatients, patientsWithFewerRows(rows, chosen))
	}
	if hasTable := chosen.Rows+outside > 0; hasTable && patients < minCount && !q.together {
		outside, withheld = 0, 1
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

// flowOf returns nil for a study on shares, and for one that an earlier release computed.
func flowOf(state State) *Flow {
	sum := state["flow"]
	if len(sum) == 0 {
		return nil
	}

	f := &Flow{Incomplete: Count(sum[0])}
	if len(sum) == 3 {
		f.Outside, f.AtLeast = Count(sum[1]), sum[2] > 0
	}
	f.Tables = f.Outside + f.Incomplete + Count(state.scalar("rows"))
	return f
}

// protected hides counts below 5, and the total from which they would follow.
func (f *Flow) protected() *Flow {
	if f == nil {
		return nil
	}

	shown := Flow{Tables: f.Tables, Outside: f.Outside.protected(), Incomplete: f.Incomplete.protected(), AtLeast: f.AtLeast}
	if shown.Outside < 0 || shown.Incomplete < 0 {
		shown.Tables = withheld
	}
	return &shown
}

// Missing returns in how many patients a variable is missing. In a protected answer a count below 5 is hidden.
func (r Rows) Missing(variable string) Count {
	if r.Hides {
		return Count(r.LeftOut[variable]).protected()
	}
	return Count(r.LeftOut[variable])
}

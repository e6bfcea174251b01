package analysis

import (
	"slices"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/table"
)

// distinctPatientsStep counts the patients to whom the usable rows belong. It follows the count of the rows, and stores its own
// only if that is smaller.
func (q *Question) distinctPatientsStep() engine.Step {
	return engine.Step{
		Len:   1,
		Local: func(rows *table.Table) []float64 { return []float64{float64(engine.CountPatients(q.usable(rows)))} },
		Apply: func(state engine.State, sum []float64) (engine.State, error) {
			if sum[0] < state.Scalar(engine.KeyRows) {
				state = state.With(keyPatients, sum[0])
			}
			return state, engine.CheckCounts(sum)
		},
	}
}

// noteRepeatedRows warns that an answer treats the rows of one patient as independent, unless the question accounts for them.
func (q *Question) noteRepeatedRows(a *Answer) {
	clustered := a.Errors != nil && a.Errors.Clusters > 0 || a.Kind == "lmer" || a.Kind == "glmer"
	if a.Refused != "" || a.Rows == nil || a.Rows.Patients == 0 || clustered || q.network() != nil {
		return
	}

	advice := `Choose one row for each patient with row = "first" in table.toml, or ask a regression with cluster = id`
	if kind, _ := registry.LookUp(a.Kind); slices.Contains(kind.Modes[q.context.Mode()], rcall.OptionCluster) {
		advice = "Add cluster = id"
	}
	engine.AddNote(a, "Some patients have several rows, which are counted as if they were independent, so standard errors and p values "+
		"can be too small. "+advice+", where the dictionary declares the patients' column as id = { identifier = true }.")
}

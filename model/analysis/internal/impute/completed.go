package impute

import (
	"encoding/binary"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"sync"

	"consilium/internal/base/cores"
	"consilium/model/analysis/internal/engine"
	"consilium/model/disclosure"
	"consilium/model/table"
)

// completedData are this hospital's m imputations after some steps. They follow from the shared state and the hospital's secrets, so
// they are the same after a restart.
type completedData struct {
	rows        int
	values      [][][]float64 // by imputation and covariate, on the models' scale; complete covariates are shared
	missingRows [][]int       // rows without a value, by covariate
	secrets     disclosure.Secrets
	last        []float64 // the coefficients of the latest step
	steps       int
}

// completedCache keeps the imputations of the latest round, so that the next round need not repeat all steps.
type completedCache struct {
	sync.Mutex
	patients map[string]*completedData // by their secrets: hospitals of a testnet share a question
}

// random returns the generator for a purpose, a step and an imputation. No draw is used twice: otherwise the difference of two sums
// would disclose patients.
func (p *completedData) random(purpose string, step, table int) *rand.Rand {
	return rand.New(rand.NewChaCha8(p.secrets.Draw(purpose, uint64(step)<<32|uint64(table))))
}

// secrets derives the hospital's key for this question and exactly these patients.
func (a ChainedEquations) secrets(rows *table.Table) disclosure.Secrets {
	text := []byte(a.text)
	for _, patient := range rows.Patients {
		text = binary.BigEndian.AppendUint64(text, patient)
	}
	seed := rows.Secrets.Draw(string(text), uint64(rows.Rows))
	return disclosure.Secrets{Key: seed[:]}
}

// impute returns the imputations after all models fitted so far. It continues from the cache, or replays the draws from the start.
func (a ChainedEquations) impute(state engine.State, rows *table.Table) *completedData {
	secrets := a.secrets(rows)
	a.memory.Lock()
	p := a.memory.patients[string(secrets.Key)]
	delete(a.memory.patients, string(secrets.Key)) // no other round changes them meanwhile
	a.memory.Unlock()

	// Start again if the cached imputations are ahead of this state, or were drawn from other coefficients.
	if p == nil || p.steps > FittedModels(state) || p.steps > 0 && !slices.Equal(p.last, state[ModelKey(p.steps-1)]) {
		p = a.start(state, rows, secrets)
	}

	for ; p.steps < FittedModels(state); p.steps++ {
		e := a.modelAt(state, p.steps)
		p.last = state[ModelKey(p.steps)]
		cores.Each(a.M, func(k int) { e.draw(p, k, p.last[k*e.coefficients():(k+1)*e.coefficients()]) })
	}

	a.memory.Lock()
	if a.memory.patients == nil {
		a.memory.patients = map[string]*completedData{}
	}

	a.memory.patients[string(secrets.Key)] = p
	a.memory.Unlock()
	return p
}

// start draws each missing value from the variable's marginal distribution.
func (a ChainedEquations) start(state engine.State, rows *table.Table, secrets disclosure.Secrets) *completedData {
	p := &completedData{rows: rows.Rows, secrets: secrets, missingRows: make([][]int, len(a.covariates)), values: make([][][]float64, a.M)}
	locations := a.Locations(state)
	columns := make([][]float64, len(a.covariates))
	for j, i := range a.covariates {
		columns[j] = i.values(rows)
		for row, x := range columns[j] {
			if math.IsNaN(x) {
				p.missingRows[j] = append(p.missingRows[j], row)
			} else if i.levels == 0 {
				columns[j][row] = locations[j].Scale.Standardise(x)
			}
		}
	}

	for k := range p.values {
		p.values[k] = slices.Clone(columns)
		for j, missingRows := range p.missingRows {
			if missingRows == nil {
				continue
			}
			random := p.random("start", j, k)
			column := slices.Clone(columns[j])
			for _, row := range missingRows {
				if a.covariates[j].levels == 0 {
					column[row] = meanDeviation * random.NormFloat64()
				} else {
					// pick gives the first level the probability that the others leave.
					column[row] = float64(pick(random, locations[j].shares[1:]))
				}
			}
			p.values[k][j] = column
		}
	}

	return p
}

// meanDeviation is the standard deviation of a normal distribution, in units of its mean absolute deviation, by which numbers are
// standardised.
var meanDeviation = math.Sqrt(math.Pi / 2)

// values returns a copy of the variable's column, on the scale of the imputation models.
func (i covariate) values(rows *table.Table) []float64 {
	if i.compute != nil {
		return slices.Clone(i.compute(rows))
	}
	values := slices.Clone(rows.Columns[i.name])
	for row, x := range values {
		if i.levels == 0 {
			values[row] = i.to(x)
		}
	}
	return values
}

// completedTable returns this hospital's table in imputation k.
func (a ChainedEquations) completedTable(state engine.State, p *completedData, rows *table.Table, k int) *table.Table {
	filled := *rows
	filled.Columns = maps.Clone(rows.Columns)
	locations := a.Locations(state)
	for j, missingRows := range p.missingRows {
		if missingRows == nil {
			continue
		}
		i := a.covariates[j]
		column := slices.Clone(rows.Columns[i.name])
		for _, row := range missingRows {
			column[row] = p.values[k][j][row]
			if i.levels == 0 {
				column[row] = i.from(locations[j].Center + column[row]*locations[j].Spread)
			}
		}
		filled.Columns[i.name] = column
	}

	// The resampling cancels only over several tables, and a single one has no imputed values to hide.
	if a.imputations(state) > 1 {
		a.mix(state, p, &filled, k)
	}
	return &filled
}

// If the sums of two imputations differed only in the imputed values of a few patients, those patients' values could be computed. So
// each hospital resamples for each imputation: it leaves out a few patients and counts as many others twice. A patient who is left
// out of one imputation counts twice in the one before, so that on average each counts about once.

// replaced returns how many patients each of so many hospitals replaces. Whichever hospital's are taken away, the others still
// replace disclosure.FewestPatients of a group that a result shows.
func replaced(hospitals float64) int {
	// Each replacement involves two patients: one is left out, and one counts twice.
	return int(math.Ceil(disclosure.FewestPatients / 2 / max(1, hospitals-1)))
}

// jitter is the noise added to each number, as a share of its spread. It costs no relevant precision, and keeps the sums of many
// imputations from being solved for single patients.
const jitter = 0.01

// mix perturbs completed table k in place: it overwrites a few patients with those that table k+1 leaves out, and adds jitter to the
// continuous covariates.
func (a ChainedEquations) mix(state engine.State, p *completedData, t *table.Table, k int) {
	some := func(k int) []int {
		order := p.random("mix", 0, k).Perm(p.rows)
		return order[:min(replaced(state.Scalar(engine.KeyStrata)), len(order))]
	}

	out := some(k)
	in := some((k + 1) % a.M)
	random := p.random("blur", 0, k)
	for name, values := range t.Columns {
		column := slices.Clone(values)
		for i, row := range out {
			column[row] = values[in[i]]
		}
		t.Columns[name] = column
	}

	for j, i := range a.covariates {
		if i.levels > 0 || i.compute != nil || i.whole {
			continue
		}
		column := t.Columns[i.name]
		for row, x := range column {
			column[row] = i.from(i.to(x) + jitter*a.Locations(state)[j].Spread*random.NormFloat64())
		}
	}
}

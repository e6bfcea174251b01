package cox

import (
	"math"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// A [Piecewise] model does not know the order of exits within an interval, and gives its baseline hazard the shape of the hazard of all
// patients, which falls as those at high risk leave. For a patient with a cumulative hazard h in the interval, about h²/12 of the
// information of the event is lost. In simulations that loss is the variance of an estimate's error, and the estimate shrinks in
// proportion to it. The factors below are calibrated on such simulations: they give a likely error, and no proof.

// maxError is the likely error, in standard errors, up to which a model is answered.
const maxError = 0.5

// maxPatientsError is the limit of [patientsError]. One or two intervals also miss the shape of the baseline hazard, so that the error
// can be twice the likely one.
func maxPatientsError(intervals int) float64 { return min(maxError, 0.2*float64(intervals)) }

// lostShare returns the share of an event's information that is lost at a cumulative hazard h in its interval: h²/12, which grows only
// linearly beyond h = 1.
func lostShare(hazard float64) float64 { return hazard * min(1, hazard) / 12 }

// averageError returns the likely error, in standard errors, if all patients had the average hazard. It is large in a small study in which
// most patients have the event, since each interval then has a high cumulative hazard.
func (p Piecewise) averageError(state engine.State, terms []result.Term) float64 {
	if p.pooledTable().OnCalendar(state) {
		return 0
	}

	loss := 0.
	for s := range p.pooledTable().Groups() {
		for _, periods := range p.in(s).intervals(state) {
			var hazard, events float64
			for _, t := range periods {
				hazard += p.hazard(state, t)
				events += p.events(t)
			}
			loss += events / state.Scalar(fit.KeyEvents) * lostShare(hazard)
		}
	}

	// The first term is the random error, and the second the shrinkage of the largest estimate.
	return 2.5*math.Sqrt(loss) + largestStatistic(terms)*loss/2
}

// patientsError returns the likely error by the patients' own hazards. With a skewed marker, a few patients have both a high hazard and
// much influence. It is 0 in a study of release 0.4.0, which did not sum the losses.
func patientsError(state engine.State, terms []result.Term) (largest float64) {
	if state[keyLosses] == nil {
		return 0
	}

	for j, t := range terms {
		// As in averageError, a random error is added to a shrinkage in proportion to the estimate.
		l := informationLossOf(state, j)
		if likely := 2*math.Sqrt(l.order) + math.Abs(float64(t.Statistic))*(l.order+l.pull)/6; likely > largest { // NaN without an estimate
			largest = likely
		}
	}
	return largest
}

// maxPatientLoss limits what one patient adds to a loss, and so what the sum reveals of an outlier. It suffices for a refusal.
const maxPatientLoss = 0.5

// informationLoss holds two sums for a coefficient over the patients with an event, weighted by their shares of its information. They
// are stored under keyLosses, one coefficient after the other.
type informationLoss struct {
	order float64 // lost because the order of exits within an interval is unknown
	// pull is the square of the events that a patient is expected to have before the actual one, in its interval. A patient who should
	// have had it far earlier pulls the estimate down, whereas the partial likelihood sees only the order.
	pull float64
}

func informationLossOf(state engine.State, coefficient int) informationLoss {
	values := state[keyLosses][2*coefficient:]
	return informationLoss{order: values[0], pull: values[1]}
}

// lossStep sums the [informationLoss] of each coefficient.
func (p Piecewise) lossStep(state engine.State) engine.Step {
	// The losses are summed once, if there are estimates. A study that an earlier release began lacks keyChecksError, and has no such sum.
	if state[keyChecksError] == nil || state[keyLosses] != nil || !fit.HasEstimates(state) || p.diverges(state) != "" {
		return engine.Step{}
	}

	columns := len(p.Design.Columns)
	return engine.Store(keyLosses, 2*columns, func(rows *table.Table) (part []float64) {
		weights := state[fit.KeyWeights]
		hazards := p.intervalHazards(state)
		influences := influenceRows(state, columns)
		losses := make([]informationLoss, columns)
		for _, own := range p.Patients(state, weights, rows) {
			if own.Event < 0 || hazards[own.Event] == 0 || own.weight == 0 {
				continue
			}

			hazard := hazards[own.Event] * math.Exp(weights[own.Event]+own.score)
			expected := 0.
			for _, s := range own.Expected {
				if s.Interval == own.Event {
					expected = s.Expected / own.weight
				}
			}

			for j, row := range influences {
				// The event moves coefficient j by so many standard errors: the row times the interval's indicator and the columns.
				influence := row[own.Event] + cholesky.Dot(row[len(hazards):], own.x)
				share := own.weight * influence * influence
				losses[j].order += min(maxPatientLoss, share*lostShare(hazard))
				losses[j].pull += min(maxPatientLoss, share*expected*expected/4)
			}
		}

		for _, l := range losses {
			part = append(part, l.order, l.pull)
		}
		return part
	})
}

// intervalHazards returns the cumulative hazard of the life table in each interval of each stratum.
func (p Piecewise) intervalHazards(state engine.State) (hazards []float64) {
	for s := range p.pooledTable().Groups() {
		shape := p.in(s).baseline(state)
		before := 0.
		for _, periods := range p.in(s).intervals(state) {
			total := shape.interpolate(shape.hazard, periods[len(periods)-1].Time)
			hazards = append(hazards, total-before)
			before = total
		}
	}
	return hazards
}

// influenceRows returns the rows of the inverse Hessian that belong to the columns, each divided by its standard error.
func influenceRows(state engine.State, columns int) (rows [][]float64) {
	order := len(state[fit.KeyWeights])
	factors := fit.Factorise(state[fit.KeyHessian], order)
	for j := order - columns; j < order; j++ {
		unit := make([]float64, order)
		unit[j] = 1

		row := factors.Solve(factors.Forward(unit))
		if stdError := math.Sqrt(row[j]); stdError > 0 { // a collinear column has none
			for i := range row {
				row[i] /= stdError
			}
		}
		rows = append(rows, row)
	}
	return rows
}

package cox

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"consilium/model"
	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/cholesky"
	"consilium/model/table"
)

// cohort is one stratum of the partial likelihood: the patients of one hospital and of one level of any further strata, ordered by
// descending exit time.
type cohort struct {
	from    []float64 // from when on they are observed; nil: from the beginning
	time    []float64
	died    []bool
	weight  []float64 // case weights
	x       [][]float64
	breslow bool // ties are handled by Breslow's method instead of Efron's

	// In Fine and Gray's model, patients with another event stay at risk with a weight: see [cohort.subdistribution].
	other     []bool
	censoring func(time float64) float64
}

// death is one event with its risk set.
type death struct {
	time   float64
	weight float64         // the mean weight of the tied events
	atRisk fit.Derivatives // sums of risk, risk·x and risk·x·xᵀ, the risk being exp(score)
	dying  fit.Derivatives // the same sums over the tied events
	// share is the fraction of the tied events that has left the risk set (Efron 1977, Journal of the American Statistical Association
	// 72, 557).
	share float64
}

// deaths yields the events of a cohort, the latest first, so that the risk set grows as it goes.
func (c cohort) deaths(scores []float64) iter.Seq[death] {
	return func(yield func(death) bool) {
		k := len(c.x[0])

		// riskSet sums the patients at risk, and stay those whose competing event is earlier than the current time. A Derivatives serves
		// as the container: Loss is Σ risk, Gradient Σ risk·x, and Hessian Σ risk·x·xᵀ.
		riskSet := fit.NewDerivatives(k)
		stay := c.staying(scores)
		entries := c.latestFirst()
		d := death{atRisk: riskSet, dying: fit.NewDerivatives(k)}
		for _, day := range c.days() {
			deaths := 0
			weight := 0.
			d.time = c.time[day.from]
			d.dying.Reset()
			for i := day.from; i < day.to; i++ {
				risk := c.weight[i] * math.Exp(scores[i])
				riskSet.AddRisk(risk, c.x[i])
				switch {
				case c.died[i]:
					deaths++
					weight += c.weight[i]
					d.dying.AddRisk(risk, c.x[i])
				case stay != nil && c.other[i]:
					stay.AddRisk(-risk/c.censoring(d.time), c.x[i])
				}
			}

			// Going backwards in time, patients leave the risk set when their entry is passed.
			for ; len(entries) > 0 && c.from[entries[0]] >= d.time; entries = entries[1:] {
				i := entries[0]
				riskSet.AddRisk(-c.weight[i]*math.Exp(scores[i]), c.x[i])
			}
			if deaths == 0 {
				continue
			}
			d.atRisk = riskSet
			if stay != nil {
				d.atRisk = riskSet.Plus(c.censoring(d.time), *stay)
			}

			d.weight = weight / float64(deaths)
			for l := range deaths {
				d.share = 0
				if !c.breslow {
					d.share = float64(l) / float64(deaths)
				}
				if !yield(d) {
					return
				}
			}
		}
	}
}

// latestFirst returns the patients by descending entry time. It is nil without delayed entry.
func (c cohort) latestFirst() []int {
	if c.from == nil {
		return nil
	}
	return model.Descending(c.from)
}

// scores returns weights times columns. They are relative to the largest, so that no risk overflows.
func (c cohort) scores(weights []float64) []float64 {
	scores := make([]float64, len(c.x))
	for i := range c.x {
		scores[i] = cholesky.Dot(weights, c.x[i])
	}
	largest := slices.Max(scores)
	for i := range scores {
		scores[i] -= largest
	}
	return scores
}

// risk returns the total relative risk of the risk set.
func (d death) risk() float64 { return d.atRisk.Loss - d.share*d.dying.Loss }

// mean returns the risk-weighted mean of the columns in the risk set.
func (d death) mean(mean []float64) []float64 {
	for j := range mean {
		mean[j] = (d.atRisk.Gradient[j] - d.share*d.dying.Gradient[j]) / d.risk()
	}
	return mean
}

// variance adds a multiple of the risk-weighted covariance of the columns to a Hessian.
func (d death) variance(factor float64, mean []float64, to fit.Derivatives) {
	scale := factor / d.risk()
	for i := range to.Hessian {
		to.Hessian[i] += scale * (d.atRisk.Hessian[i] - d.share*d.dying.Hessian[i])
	}
	to.AddOuter(-factor, mean)
}

// cohorts returns the patients of this hospital, in an order in which each cohort is together. Their scaled columns are taken
// less their means in the cohort, which changes no result.
func (p Model) cohorts(state engine.State, rows *table.Table) (sorted *table.Table, list []cohort) {
	sorted, sizes := p.inOrder(rows)
	x := p.Design.Matrix(sorted, len(p.Design.Columns))
	weights := engine.WeightsOf(sorted)
	from := 0
	for _, n := range sizes {
		c := cohort{
			time:    sorted.Columns[p.Exit.Name][from : from+n],
			died:    make([]bool, n),
			weight:  weights[from : from+n],
			x:       x[from : from+n],
			breslow: p.breslow,
		}

		if p.Entry != nil {
			c.from = sorted.Columns[p.Entry.Name][from : from+n]
		}

		for i := range c.died {
			c.died[i] = sorted.Columns[p.Event.Name][from+i] == 1
		}
		if p.outcome != nil {
			other := make([]bool, n)
			for i := range other {
				other[i] = !c.died[i] && sorted.Columns[p.outcome.Name][from+i] != 0
			}
			c.subdistribution(other)
		}
		c.center(p.scales(state))
		list = append(list, c)
		from += n
	}

	return sorted, list
}

// center standardises the columns and subtracts their means in the cohort, in place. The partial likelihood is invariant under that
// shift, and the sums over risk sets lose fewer digits.
func (c cohort) center(scales []design.Scale) {
	x := c.x
	for j, s := range scales {
		mean := 0.0
		for i := range x {
			x[i][j] = s.Standardise(x[i][j])
			mean += x[i][j] / float64(len(x))
		}
		for i := range x {
			x[i][j] -= mean
		}
	}
}

// inOrder sorts the patients by stratum and then by descending exit time, and returns the size of each stratum that has any.
func (p Model) inOrder(rows *table.Table) (sorted *table.Table, sizes []int) {
	type sortKey struct {
		stratum int
		time    float64
		row     int
	}

	order := make([]sortKey, rows.Rows)
	for i, time := range rows.Columns[p.Exit.Name] {
		order[i] = sortKey{time: time, row: i}
		for _, v := range p.Design.Strata {
			order[i].stratum = order[i].stratum*len(v.Levels) + int(rows.Columns[v.Name][i])
		}
	}

	slices.SortFunc(order, func(a, b sortKey) int {
		if a.stratum != b.stratum {
			return a.stratum - b.stratum
		}
		return cmp.Compare(b.time, a.time)
	})

	sorted = &table.Table{Dictionary: rows.Dictionary, Rows: rows.Rows, Columns: map[string][]float64{}}
	for name, values := range rows.Columns {
		column := make([]float64, len(order))
		for i, at := range order {
			column[i] = values[at.row]
		}
		sorted.Columns[name] = column
	}

	for i, at := range order {
		if i == 0 || at.stratum != order[i-1].stratum {
			sizes = append(sizes, 0)
		}
		sizes[len(sizes)-1]++
	}
	return sorted, sizes
}

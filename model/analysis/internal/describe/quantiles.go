package describe

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"consilium/model"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// QuantileSearch finds order statistics from histograms: a variable's range is split into 16 bins, and the bin that holds the order
// statistic is split again.
type QuantileSearch struct {
	Searches []OrderStatistic
	// ValuesOf returns, for a hospital's table, the values that each search ranks.
	ValuesOf func(rows *table.Table) func(r OrderStatistic) []float64
	Exact    bool
}

// OrderStatistic identifies the k-th smallest value of a variable in a group.
type OrderStatistic struct {
	Variable *table.Variable
	Group    int
	Place    float64 // from 0
}

const (
	Splits = 16
	// MinHeld is the least number of patients in an interval that a search narrows down to, unless quantiles are exact.
	MinHeld = 10
)

// places7 returns the two order statistics between which a quartile of R's type 7 lies, and the weight of the upper one.
func places7(n float64, quarter int) (lower, upper, share float64) {
	at := float64((n-1)*float64(quarter)) / 4
	lower = math.Floor(at)
	return lower, math.Ceil(at), at - lower
}

// swapped returns a table in which values are permuted within runs of at least MinRows neighbours (data swapping: Dalenius, Reiss
// 1982, Journal of Statistical Planning and Inference 6, 73). Otherwise the histograms would reveal the group of a patient who is
// alone in a bin. The overall quartiles do not change, and the quartiles of groups hardly do.
func swapped(rows *table.Table, name string) *table.Table {
	values, order := slices.Clone(rows.Columns[name]), []int(nil)
	for i, x := range values {
		if x == x {
			order = append(order, i)
		}
	}

	slices.SortStableFunc(order, func(i, j int) int { return cmp.Compare(rows.Columns[name][i], rows.Columns[name][j]) })
	for len(order) > 0 {
		// The last run takes all that remain, so that none is shorter than MinRows.
		run := order
		if len(order) >= 2*engine.MinRows {
			run = order[:engine.MinRows]
		}
		shuffled := slices.Clone(run)
		slices.SortFunc(shuffled, func(i, j int) int { return cmp.Compare(shuffleKey(rows, i), shuffleKey(rows, j)) })
		for k, i := range run {
			values[shuffled[k]] = rows.Columns[name][i]
		}
		order = order[len(run):]
	}

	same := *rows
	same.Columns = maps.Clone(rows.Columns)
	same.Columns[name] = values
	return &same
}

// shuffleKey returns a pseudorandom key of a patient that does not depend on the other rows.
func shuffleKey(rows *table.Table, row int) uint64 {
	if rows.Patients != nil {
		row = int(rows.Patients[row])
	}
	return model.SplitMix64(0, uint64(row))
}

// Finest is the number of positions in the range of a continuous variable: 16¹³.
const Finest = 1 << 52

// positions returns the number of positions in a variable's range: one for each possible value if quantiles are exact, and else
// Finest, which a search never gets down to.
func (q QuantileSearch) positions(v *table.Variable) float64 {
	if q.Exact && v.Step > 0 {
		return math.Round((v.Range[1]-v.Range[0])/v.Step) + 1
	}
	return Finest
}

// position maps a value to its integer position in the variable's range. Searches work on positions, so that bins have exact edges.
func (q QuantileSearch) position(v *table.Variable, x float64) float64 {
	share := (x - v.Range[0]) / (v.Range[1] - v.Range[0])
	if q.Exact && v.Step > 0 {
		return math.Round(share * (q.positions(v) - 1))
	}
	return min(math.Floor(share*Finest), Finest-1)
}

// ValueAt estimates an order statistic from its final interval, as if the patients there were evenly spaced. It is NaN if the search
// never narrowed the declared range.
func (q QuantileSearch) ValueAt(r OrderStatistic, in Interval) float64 {
	v, length := r.Variable, r.Variable.Range[1]-r.Variable.Range[0]
	if q.Exact && v.Step > 0 {
		return v.Range[0] + length*in.First/(q.positions(v)-1)
	}

	width := math.Abs(in.Width)
	if width == Finest {
		return math.NaN()
	}

	// The interval is divided evenly among its patients, and the order statistic lies in the middle of its own part.
	share := (r.Place - in.before + 0.5) / in.Held
	if v.Step == 0 {
		return v.Range[0] + length*(in.First+float64(width*share))/Finest
	}

	// A variable with a step has only some values in the interval. Each is taken to have the same number of patients.
	const rounding = 1e-9
	low := math.Ceil(length*in.First/Finest/v.Step - rounding)
	values := math.Ceil(length*(in.First+width)/Finest/v.Step-rounding) - low
	return v.Range[0] + float64(v.Step*(low+math.Floor(share*max(1, values))))
}

// narrow reports whether an interval holds one value of a number with a step.
func (q QuantileSearch) narrow(v *table.Variable, width float64) bool {
	return !q.Exact && v.Step > 0 && float64(width/Finest)*(v.Range[1]-v.Range[0]) < v.Step
}

// Interval is the state of one search. A negative width marks a search that has ended before reaching a single position.
type Interval struct {
	First  float64
	Width  float64 // number of positions from First on
	before float64 // patients below the interval
	Held   float64 // patients in the interval
}

// IntervalOf returns the current interval of a search.
func IntervalOf(state engine.State, search int) Interval {
	at := state[keyIntervals][4*search:]
	return Interval{at[0], at[1], at[2], at[3]}
}

func (in Interval) values() []float64 { return []float64{in.First, in.Width, in.before, in.Held} }

// Start begins each search with the whole range.
func (q QuantileSearch) Start(state engine.State) engine.State {
	var intervals []float64
	for _, r := range q.Searches {
		// The width is a power of 16, so that every split is exact. An empty group has a negative Place, and its search ends at once.
		width := 1.0
		for width < q.positions(r.Variable) && r.Place >= 0 {
			width *= Splits
		}
		intervals = append(intervals, Interval{Width: width}.values()...)
	}
	return state.With(keyIntervals, intervals...)
}

// Step sums a histogram of 16 bins for each search that has not ended.
func (q QuantileSearch) Step(state engine.State) engine.Step {
	s := engine.Step{Local: func(rows *table.Table) []float64 { return q.histograms(state, rows) }, Apply: q.refine}
	for i := range q.Searches {
		if IntervalOf(state, i).Width > 1 {
			s.Len += Splits
		}
	}
	return s
}

// histograms returns this hospital's counts.
func (q QuantileSearch) histograms(state engine.State, rows *table.Table) (part []float64) {
	values := q.ValuesOf(rows)
	for i, r := range q.Searches {
		in := IntervalOf(state, i)
		if in.Width <= 1 {
			continue
		}
		held := make([]float64, Splits)
		for _, x := range values(r) {
			if at := math.Floor((q.position(r.Variable, x) - in.First) / (in.Width / Splits)); at >= 0 && at < Splits {
				held[int(at)]++
			}
		}
		part = append(part, held...)
	}

	return part
}

// refine narrows each search to the bin that holds its order statistic. If that bin has too few patients, the search ends with the
// shortest run of bins around it that has enough.
func (q QuantileSearch) refine(state engine.State, sum []float64) (engine.State, error) {
	var intervals []float64
	for i, r := range q.Searches {
		in := IntervalOf(state, i)
		if in.Width <= 1 {
			intervals = append(intervals, in.values()...)
			continue
		}

		held := sum[:Splits]
		sum = sum[Splits:]
		if err := engine.CheckCounts(held); err != nil {
			return nil, err
		}

		from, before := 0, in.before
		for from < Splits-1 && before+held[from] <= r.Place {
			before += held[from]
			from++
		}

		to, ended := from+1, false
		if !q.Exact && held[from] < MinHeld {
			from, to = around(held, from)
			ended = true
		}

		part := in.Width / Splits
		in = Interval{
			in.First + float64(float64(from)*part),
			float64(to-from) * part,
			in.before + num.Sum(held[:from]),
			num.Sum(held[from:to]),
		}

		if ended || q.narrow(r.Variable, in.Width) {
			in.Width = -in.Width
		}
		intervals = append(intervals, in.values()...)
	}

	return state.With(keyIntervals, intervals...), nil
}

// around returns the shortest run of bins that includes bin at and holds MinHeld patients. Of several such runs it takes the fullest.
// It returns all bins if there is none.
func around(held []float64, at int) (from, to int) {
	for parts := 1; parts < len(held); parts++ {
		fullest := 0.0
		for first := max(0, at-parts+1); first <= min(at, len(held)-parts); first++ {
			if n := num.Sum(held[first : first+parts]); n >= MinHeld && n > fullest {
				from, to, fullest = first, first+parts, n
			}
		}
		if fullest > 0 {
			return from, to
		}
	}
	return 0, len(held)
}

// values returns the three quartiles of n patients, from the six searches that begin at from.
func (q QuantileSearch) values(state engine.State, from int, n float64) (quartile [3]result.Number) {
	for i := range quartile {
		if n == 0 {
			quartile[i] = engine.Undefined
			continue
		}
		_, _, share := places7(n, i+1)
		var between [2]float64
		for j := range between {
			at := from + 2*i + j
			between[j] = q.ValueAt(q.Searches[at], IntervalOf(state, at))
		}
		quartile[i] = result.Number(num.Tidy(between[0] + share*(between[1]-between[0])))
	}
	return quartile
}

package describe

import (
	"math"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// Sums of products are written float64(a*b) + c. The conversion stops the compiler from emitting a fused multiply-add, which only some
// processors have and which rounds differently: all hospitals must compute the same bits.

// QuantileSearch finds order statistics from histograms: a variable's range is split into 16 bins, and the bin that holds the order
// statistic is split again.
type QuantileSearch struct {
	Searches []OrderStatistic
	// ValuesOf returns, for a hospital's table, the values that each search ranks.
	ValuesOf func(rows *table.Table) func(o OrderStatistic) []float64
}

// OrderStatistic identifies the k-th smallest value of a variable in a group.
type OrderStatistic struct {
	Variable *table.Variable
	Group    int
	Rank     float64 // k, from 0
}

const (
	// BinsPerRound is the number of bins into which a round splits an interval.
	BinsPerRound = 16
	// MinPatients is the least number of patients in an interval that a search narrows down to.
	MinPatients = 10
)

// MaxPositions is the number of positions in the range of a variable: 16¹³.
const MaxPositions = 1 << 52

// position maps a value to its integer position in the variable's range. Searches work on positions, so that bins have exact edges.
func position(v *table.Variable, x float64) float64 {
	share := (x - v.Range[0]) / (v.Range[1] - v.Range[0])
	return min(math.Floor(share*MaxPositions), MaxPositions-1)
}

// Value estimates the order statistic of a search from its final interval, as if the patients there were evenly spaced. It is NaN
// if the search never narrowed the declared range.
func (q QuantileSearch) Value(state engine.State, search int) float64 {
	o := q.Searches[search]
	in := IntervalOf(state, search)
	v := o.Variable
	length := v.Range[1] - v.Range[0]
	if in.Width == MaxPositions {
		return math.NaN()
	}

	// The interval is divided evenly among its patients, and the order statistic lies in the middle of its own part.
	share := (o.Rank - in.below + 0.5) / in.Patients
	if v.Step == 0 {
		return v.Range[0] + length*(in.First+float64(in.Width*share))/MaxPositions
	}

	// A variable with a step has only some values in the interval. Each is taken to have the same number of patients.
	const rounding = 1e-9
	low := math.Ceil(length*in.First/MaxPositions/v.Step - rounding)
	values := math.Ceil(length*(in.First+in.Width)/MaxPositions/v.Step-rounding) - low
	return v.Range[0] + float64(v.Step*(low+math.Floor(share*max(1, values))))
}

// isSingleValue reports whether an interval holds one value of a number with a step.
func isSingleValue(v *table.Variable, width float64) bool {
	return v.Step > 0 && float64(width/MaxPositions)*(v.Range[1]-v.Range[0]) < v.Step
}

// Interval is the state of one search: the positions among which its order statistic lies.
type Interval struct {
	First    float64
	Width    float64 // number of positions from First on
	below    float64 // patients below the interval
	Patients float64 // in the interval
	stopped  bool    // a narrower interval would have too few patients, or would say no more
}

// isOpen reports whether the search takes another round.
func (in Interval) isOpen() bool { return !in.stopped && in.Width > 1 }

// An Interval is stored as four values, in the order of its fields. The stored width of a stopped search is negative.
const storedIntervalLength = 4

// IntervalOf returns the current interval of a search.
func IntervalOf(state engine.State, search int) Interval {
	v := state[keyIntervals][storedIntervalLength*search:]
	return Interval{First: v[0], Width: math.Abs(v[1]), below: v[2], Patients: v[3], stopped: v[1] < 0}
}

// withIntervals stores the interval of each search.
func withIntervals(state engine.State, intervals []Interval) engine.State {
	var values []float64
	for _, in := range intervals {
		width := in.Width
		if in.stopped {
			width = -width
		}
		values = append(values, in.First, width, in.below, in.Patients)
	}
	return state.With(keyIntervals, values...)
}

// Start begins each search with the whole range.
func (q QuantileSearch) Start(state engine.State) engine.State {
	var intervals []Interval
	for _, o := range q.Searches {
		// The width is a power of 16, so that every split is exact. An empty group has a negative Rank, and its search ends at once.
		width := 1.0
		if o.Rank >= 0 {
			width = MaxPositions
		}
		intervals = append(intervals, Interval{Width: width})
	}
	return withIntervals(state, intervals)
}

// Step sums a histogram of 16 bins for each search that has not ended.
func (q QuantileSearch) Step(state engine.State) engine.Step {
	s := engine.Step{Local: func(rows *table.Table) []float64 { return q.histograms(state, rows) }, Apply: q.refine}
	for i := range q.Searches {
		if IntervalOf(state, i).isOpen() {
			s.Len += BinsPerRound
		}
	}
	return s
}

// histograms returns this hospital's counts.
func (q QuantileSearch) histograms(state engine.State, rows *table.Table) (part []float64) {
	values := q.ValuesOf(rows)
	for i, o := range q.Searches {
		in := IntervalOf(state, i)
		if !in.isOpen() {
			continue
		}
		counts := make([]float64, BinsPerRound)
		for _, x := range values(o) {
			if at := math.Floor((position(o.Variable, x) - in.First) / (in.Width / BinsPerRound)); at >= 0 && at < BinsPerRound {
				counts[int(at)]++
			}
		}
		part = append(part, counts...)
	}

	return part
}

// refine narrows each open search by its summed histogram.
func (q QuantileSearch) refine(state engine.State, sum []float64) (engine.State, error) {
	if err := engine.CheckCounts(sum); err != nil {
		return nil, err
	}

	var intervals []Interval
	for i, o := range q.Searches {
		in := IntervalOf(state, i)
		if in.isOpen() {
			in = q.narrowed(o, in, sum[:BinsPerRound])
			sum = sum[BinsPerRound:]
		}
		intervals = append(intervals, in)
	}

	return withIntervals(state, intervals), nil
}

// narrowed returns the bin of an interval that holds an order statistic. If that bin has too few patients, the search stops at the
// shortest run of bins around it that has enough.
func (q QuantileSearch) narrowed(o OrderStatistic, in Interval, counts []float64) Interval {
	bin := 0
	for below := in.below; bin < BinsPerRound-1 && below+counts[bin] <= o.Rank; bin++ {
		below += counts[bin]
	}

	from, to := bin, bin+1
	tooFew := counts[bin] < MinPatients
	if tooFew {
		from, to = binsAround(counts, bin)
	}

	binWidth := in.Width / BinsPerRound
	width := float64(to-from) * binWidth
	return Interval{
		First:    in.First + float64(float64(from)*binWidth),
		Width:    width,
		below:    in.below + num.Sum(counts[:from]),
		Patients: num.Sum(counts[from:to]),
		stopped:  tooFew || isSingleValue(o.Variable, width),
	}
}

// binsAround returns the shortest run of bins that includes bin at and holds MinPatients patients. Of several such runs it takes the
// fullest. It returns all bins if there is none.
func binsAround(counts []float64, at int) (from, to int) {
	for length := 1; length < len(counts); length++ {
		fullest := 0.0
		for first := max(0, at-length+1); first <= min(at, len(counts)-length); first++ {
			if n := num.Sum(counts[first : first+length]); n >= MinPatients && n > fullest {
				from = first
				to = first + length
				fullest = n
			}
		}
		if fullest > 0 {
			return from, to
		}
	}
	return 0, len(counts)
}

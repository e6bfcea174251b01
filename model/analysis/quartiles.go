package analysis

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"consilium/model"
	"consilium/model/table"
)

// quantileSearch are found by counting. A number's range is split into 16 intervals, and then the one that holds the patient in
// question is split again.
type quantileSearch struct {
	searches []orderStatistic
	// valuesOf returns, for a hospital's table, the values that each search ranks.
	valuesOf func(rows *table.Table) func(r orderStatistic) []float64
	exact    bool
}

// orderStatistic is the patient at some place when all are ordered by a variable.
type orderStatistic struct {
	variable *table.Variable
	group    int
	place    float64 // from 0
}

const (
	splits = 16
	// minHeld is how many patients an interval holds before its place is shown, unless quartiles are exact.
	minHeld = 10
)

// places7 returns quartile places of R's type 7: a place between two patients, and the share of the difference there.
func places7(n float64, quarter int) (lower, upper, share float64) {
	at := float64((n-1)*float64(quarter)) / 4
	lower = math.Floor(at)
	return lower, math.Ceil(at), at - lower
}

// quartiles searches for those of all numbers, in each group and in all patients, by two patients each.
func (b tableOne) quartiles(state State) quantileSearch {
	q := quantileSearch{
		exact: b.exact,
		valuesOf: func(rows *table.Table) func(orderStatistic) []float64 {
			alike := map[string]*table.Table{}
			return func(r orderStatistic) []float64 {
				if b.exact {
					return b.patients(rows, r.variable, r.group)
				}

				name := r.variable.Name
				if alike[name] == nil {
					alike[name] = swapped(rows, name)
				}
				return b.patients(alike[name], r.variable, r.group)
			}
		},
	}
	for i, v := range b.variables {
		if v.Levels != nil {
			continue
		}
		all := 0.0
		for g := range b.groups() + 1 {
			n := all
			if g < b.groups() {
				n = b.sums(state, i, g)[0]
				all += n
			}
			for quarter := 1; quarter <= 3; quarter++ {
				lower, upper, _ := places7(n, quarter)
				q.searches = append(q.searches, orderStatistic{v, g, lower}, orderStatistic{v, g, upper})
			}
		}
	}
	return q
}

// swapped returns a table in which neighbours have exchanged values, in lots of minRows patients or more (data swapping:
// Dalenius, Reiss 1982, Journal of Statistical Planning and Inference 6, 73). Otherwise a patient who is alone in a part of the
// range would show his group. Quartiles of all patients stay the same, and those of groups nearly.
func swapped(rows *table.Table, name string) *table.Table {
	values, order := slices.Clone(rows.Columns[name]), []int(nil)
	for i, x := range values {
		if x == x {
			order = append(order, i)
		}
	}
	slices.SortStableFunc(order, func(i, j int) int { return cmp.Compare(rows.Columns[name][i], rows.Columns[name][j]) })
	for len(order) > 0 {
		run := order
		if len(order) >= 2*minRows {
			run = order[:minRows]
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

// shuffleKey returns a number of a patient that is independent of his place among others.
func shuffleKey(rows *table.Table, row int) uint64 {
	if rows.Patients != nil {
		row = int(rows.Patients[row])
	}
	return model.SplitMix64(0, uint64(row))
}

// finest is into how many places a range is split where values have no step: 16¹³.
const finest = 1 << 52

// positions returns how many places a number's range has. Exact quartiles have one for each value. Others have finest equal
// intervals, and end long before they reach single ones.
func (q quantileSearch) positions(v *table.Variable) float64 {
	if q.exact && v.Step > 0 {
		return math.Round((v.Range[1]-v.Range[0])/v.Step) + 1
	}
	return finest
}

func (q quantileSearch) position(v *table.Variable, x float64) float64 {
	share := (x - v.Range[0]) / (v.Range[1] - v.Range[0])
	if q.exact && v.Step > 0 {
		return math.Round(share * (q.positions(v) - 1))
	}
	return min(math.Floor(share*finest), finest-1)
}

// valueAt estimates the value of a patient in an interval, as if its patients lay evenly in it. It is undefined where only the
// range is known.
func (q quantileSearch) valueAt(r orderStatistic, in interval) float64 {
	v, length := r.variable, r.variable.Range[1]-r.variable.Range[0]
	if q.exact && v.Step > 0 {
		return v.Range[0] + length*in.first/(q.positions(v)-1)
	}
	width := math.Abs(in.width)
	if width == finest {
		return math.NaN()
	}
	share := (r.place - in.before + 0.5) / in.held
	if v.Step == 0 {
		return v.Range[0] + length*(in.first+float64(width*share))/finest
	}
	// Of the values that lie in it, each has the same number of patients.
	const rounding = 1e-9
	low := math.Ceil(length*in.first/finest/v.Step - rounding)
	values := math.Ceil(length*(in.first+width)/finest/v.Step-rounding) - low
	return v.Range[0] + float64(v.Step*(low+math.Floor(share*max(1, values))))
}

// narrow reports whether an interval holds one value of a number with a step.
func (q quantileSearch) narrow(v *table.Variable, width float64) bool {
	return !q.exact && v.Step > 0 && float64(width/finest)*(v.Range[1]-v.Range[0]) < v.Step
}

// interval is where a search is. One that has ended before single places has its width as a negative number.
type interval struct {
	first  float64
	width  float64 // its first position, and how many it has
	before float64
	held   float64 // patients who stand before it, and in it
}

func intervalOf(state State, search int) interval {
	at := state["intervals"][4*search:]
	return interval{at[0], at[1], at[2], at[3]}
}

func (in interval) values() []float64 { return []float64{in.first, in.width, in.before, in.held} }

// start begins each search with the whole range.
func (q quantileSearch) start(state State) State {
	var intervals []float64
	for _, r := range q.searches {
		width := 1.0
		for width < q.positions(r.variable) && r.place >= 0 {
			width *= splits
		}
		intervals = append(intervals, interval{width: width}.values()...)
	}
	return state.with("intervals", intervals...)
}

// Step sums a histogram of 16 bins for each search that has not ended.
func (q quantileSearch) Step(state State) Step {
	s := Step{Local: func(rows *table.Table) []float64 { return q.histograms(state, rows) }, Apply: q.refine}
	for i := range q.searches {
		if intervalOf(state, i).width > 1 {
			s.Len += splits
		}
	}
	return s
}

// histograms returns this hospital's counts.
func (q quantileSearch) histograms(state State, rows *table.Table) (part []float64) {
	values := q.valuesOf(rows)
	for i, r := range q.searches {
		in := intervalOf(state, i)
		if in.width <= 1 {
			continue
		}
		held := make([]float64, splits)
		for _, x := range values(r) {
			if at := math.Floor((q.position(r.variable, x) - in.first) / (in.width / splits)); at >= 0 && at < splits {
				held[int(at)]++
			}
		}
		part = append(part, held...)
	}
	return part
}

// refine goes on in the part that holds the patient. It enters no part that holds too few: the search ends with as few parts
// around it as hold enough.
func (q quantileSearch) refine(state State, sum []float64) (State, error) {
	var intervals []float64
	for i, r := range q.searches {
		in := intervalOf(state, i)
		if in.width <= 1 {
			intervals = append(intervals, in.values()...)
			continue
		}
		held := sum[:splits]
		sum = sum[splits:]
		if err := checkCounts(held); err != nil {
			return nil, err
		}
		from, before := 0, in.before
		for from < splits-1 && before+held[from] <= r.place {
			before += held[from]
			from++
		}
		to, ended := from+1, false
		if !q.exact && held[from] < minHeld {
			from, to = around(held, from)
			ended = true
		}
		part := in.width / splits
		in = interval{in.first + float64(float64(from)*part), float64(to-from) * part, in.before + sumOf(held[:from]), sumOf(held[from:to])}
		if ended || q.narrow(r.variable, in.width) {
			in.width = -in.width
		}
		intervals = append(intervals, in.values()...)
	}
	return state.with("intervals", intervals...), nil
}

// around returns the fewest parts, this one among them, that hold enough patients. Of several such runs it takes the fullest.
// It returns all parts if they do not hold enough.
func around(held []float64, at int) (from, to int) {
	for parts := 1; parts < len(held); parts++ {
		fullest := 0.0
		for first := max(0, at-parts+1); first <= min(at, len(held)-parts); first++ {
			if n := sumOf(held[first : first+parts]); n >= minHeld && n > fullest {
				from, to, fullest = first, first+parts, n
			}
		}
		if fullest > 0 {
			return from, to
		}
	}
	return 0, len(held)
}

// values returns those of a number and group, found by the searches from this one on.
func (q quantileSearch) values(state State, from int, n float64) (quartile [3]Number) {
	for i := range quartile {
		if n == 0 {
			quartile[i] = notDefined
			continue
		}
		_, _, share := places7(n, i+1)
		var between [2]float64
		for j := range between {
			at := from + 2*i + j
			between[j] = q.valueAt(q.searches[at], intervalOf(state, at))
		}
		quartile[i] = Number(tidy(between[0] + share*(between[1]-between[0])))
	}
	return quartile
}

package describe

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/model/analysis/internal/design"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/analysis/result"
	"consilium/model/cholesky"
	"consilium/model/disclosure"
	"consilium/model/formula"
	"consilium/model/table"
)

// Table1 is the first table of most papers: the patients' characteristics, by group.
type Table1 struct {
	Variables     []*table.Variable
	By            *table.Variable // nil: all patients are one group
	exact         bool
	sparseRows    []string                                                         // variables whose levels without patients are left out
	sparse        bool                                                             // groups without patients are left out
	groupsCounted func(state engine.State) bool                                    // the state has the sizes of the groups
	ungrouped     func(state engine.State) string                                  // why all patients are shown together
	sizes         func(state engine.State, levels ...engine.Level) disclosure.Size // of the patients at all of them
	mergedLevels  map[string][][]int                                               // by category, the levels that make up each row
	overall       map[string]bool                                                  // categories that are shown for all patients only
}

var Table1Kind = rcall.Kind{
	Name:     "table1",
	Examples: []string{"table1(age + sex ~ arm)"},
	Answers: "mean (SD), median and quartiles, n (%), missing values; tests of means, ranks and proportions between groups, " +
		"and standardised mean differences",
	InR:     "`oneway.test`, `kruskal.test`, `chisq.test`",
	Exact:   "means, SD, counts, tests",
	Near:    "quartiles, from intervals of 10 patients; the rank test, to about 1 % of χ²",
	Refused: "groups are made by a condition that fewer than 10 patients meet",
	Results: []string{"group sizes", "averages"},
	Read:    table1,
	Modes: rcall.Modes{
		rcall.ModeSums:         rcall.WeightOptions,
		rcall.ModeNoise:        nil,
		rcall.ModeCoefficients: rcall.WeightOptions,
		rcall.ModeAnswer:       rcall.WeightOptions,
	},
}

// table1 reads table1(a + b ~ group), or table1(a + b) for all patients together.
func table1(c rcall.Call) (*engine.Spec, error) {
	const example = "table1(age + sex + hba1c ~ arm)"
	if len(c.Args) == 0 {
		return nil, c.Errorf("table1 is asked as in %s", example)
	}

	for _, a := range c.Args[1:] {
		if a.Text != "=" || a.Args[0].Text != "weights" {
			return nil, c.Errorf("table1 is asked as in %s", example)
		}
	}

	o := rcall.Options{Call: c, Example: example}
	weighted := o.Has("weights")
	if o.Err != nil {
		return nil, o.Err
	}

	b := Table1{exact: c.Exact}
	spec := &engine.Spec{}
	left := c.Args[0]
	if left.Kind == formula.Operator && left.Text == "~" {
		var err error
		if b.By, err = c.Category(left.Args[1]); err != nil {
			return nil, err
		}
		spec.Needs, b.sparse = []string{b.By.Name}, c.IsSparse(b.By)
		c.GroupedBy = b.By
		left = left.Args[0]
	}

	for _, e := range rcall.Summands(left) {
		v, err := c.Variable(e)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(b.Variables, v) {
			b.Variables, spec.Optional = append(b.Variables, v), append(spec.Optional, v.Name)
			if c.IsSparse(v) {
				b.sparseRows = append(b.sparseRows, v.Name)
			}
			switch {
			case b.By == nil:
			case v.Levels != nil:
				spec.Groups = append(spec.Groups, engine.CrossedGroups(b.By, v)...)
			default: // its mean is shown at each level
				for i := range b.By.Levels {
					spec.Groups = append(spec.Groups, engine.Group{Levels: []engine.Level{{Variable: b.By, Index: i}}, Number: v})
				}
			}
		}
	}

	// Only groups of the dictionary fall back to one overall column if one is small. Derived ones refuse the question.
	if b.By != nil && b.By.Value == nil {
		spec.By = b.By
	}

	b.sizes, b.groupsCounted, b.ungrouped = spec.SizeAtLevels, spec.GroupsCounted, spec.Ungrouped
	if spec.Method = b; weighted {
		spec.Method = balanced{b, spec, c.Exact}
	}
	return spec, nil
}

// disclosable returns the table with the variables that enough hospitals have. The mean of one that a single hospital measures would
// be that hospital's own. Levels that would show a few patients are joined with neighbours.
func (b Table1) disclosable(state engine.State) Table1 {
	all := b.Variables
	if b.ungrouped(state) != "" {
		b.By = nil
	}

	b.Variables, b.mergedLevels, b.overall = nil, map[string][][]int{}, map[string]bool{}
	for i, v := range all {
		// Entry 1+i counts the hospitals that have enough values of variable i.
		if state[engine.KeyHospitals][1+i] < disclosure.FewestHospitals {
			continue
		}
		if v.Levels != nil {
			// A lot is a row of merged levels. If the groups leave fewer than two rows, try the overall column alone.
			lots := b.mergeLevels(state, v, b.By)
			if len(lots) < 2 {
				lots, b.overall[v.Name] = b.mergeLevels(state, v, nil), b.By != nil
			}
			if len(lots) < 2 {
				continue
			}

			// The table gets a copy of the variable whose levels are the rows.
			own := *v
			if own.Levels = nil; len(lots) == len(v.Levels) {
				own.Levels = v.Levels
			} else {
				for _, lot := range lots {
					var names []string
					for _, l := range lot {
						names = append(names, v.Levels[l])
					}
					own.Levels = append(own.Levels, strings.Join(names, " or "))
				}
			}
			b.mergedLevels[v.Name], v = lots, &own
		}
		b.Variables = append(b.Variables, v)
	}

	return b
}

// mergeLevels merges neighbouring levels until each row of the table has enough patients in each group.
func (b Table1) mergeLevels(state engine.State, v, by *table.Variable) [][]int {
	if !b.groupsCounted(state) { // in demonstrations, and in studies that release 0.1.0 began
		return disclosure.Lots(len(v.Levels), func(int) []disclosure.Size { return nil })
	}
	return disclosure.Lots(len(v.Levels), func(i int) []disclosure.Size {
		all := b.sizes(state, engine.Level{Variable: v, Index: i})
		switch {
		case v.Value == nil && all.Hospitals() == 0:
			// A level of the dictionary without patients discloses nobody, and need not be merged. A derived one may hide a few.
			return nil
		case by == nil:
			return []disclosure.Size{all}
		}

		var sizes []disclosure.Size
		for g := range by.Levels {
			// For the same reason an empty group of the dictionary is skipped.
			if by.Value != nil || b.sizes(state, engine.Level{Variable: by, Index: g}).Hospitals() > 0 {
				sizes = append(sizes, b.sizes(state, engine.Level{Variable: by, Index: g}, engine.Level{Variable: v, Index: i}))
			}
		}
		return sizes
	})
}

// Groups returns the number of columns besides the overall one.
func (b Table1) Groups() int {
	if b.By == nil {
		return 1
	}
	return len(b.By.Levels)
}

// patients returns the observed values of a variable in a group. The index after the last group stands for all patients.
func (b Table1) patients(rows *table.Table, v *table.Variable, group int) (values []float64) {
	for i, x := range rows.Columns[v.Name] {
		if x == x && (b.By == nil || group == b.Groups() || rows.Columns[b.By.Name][i] == float64(group)) {
			values = append(values, x)
		}
	}
	return values
}

// SumsPerCell returns the length of a variable's first sums in one group: a count for each level, or the count and the two moments
// of a numeric variable.
func SumsPerCell(v *table.Variable) int {
	if v.Levels == nil {
		return 3
	}
	return len(v.Levels)
}

// first returns this hospital's first sums of a variable in a group: see [SumsPerCell].
func (b Table1) first(rows *table.Table, v *table.Variable, group int) []float64 {
	if b.overall[v.Name] { // all patients are stored under the first group
		if group > 0 {
			return make([]float64, SumsPerCell(v))
		}
		group = b.Groups()
	}

	values := b.patients(rows, v, group)
	if v.Levels == nil {
		return append([]float64{float64(len(values))},
			design.Moments([]design.Span{design.SpanOf(v.Range[0], v.Range[1])}, design.AsColumn(values))...)
	}

	sums := make([]float64, len(v.Levels))
	for _, x := range values {
		sums[slices.IndexFunc(b.mergedLevels[v.Name], func(lot []int) bool { return slices.Contains(lot, int(x)) })]++
	}
	return sums
}

// Step sums counts and moments, then the squared deviations beside the first histograms of the quartiles, and last the ranks.
func (b Table1) Step(state engine.State) engine.Step {
	b = b.disclosable(state)
	if state[keySums] == nil {
		return b.firstStep()
	}

	quartiles := b.Quartiles(state).Step(state)
	switch {
	case state[keySquares] == nil:
		squares := engine.Store(keySquares, len(b.Variables)*b.Groups(), func(rows *table.Table) []float64 {
			return b.squaredDeviations(state, rows)
		})
		return engine.Concat(squares, quartiles)
	case quartiles.Len > 0:
		return quartiles
	}

	return b.ranks().Step(state)
}

// firstStep sums the size of each group, and each variable's counts or moments in it.
func (b Table1) firstStep() engine.Step {
	s := engine.Step{Len: b.Groups()}
	for _, v := range b.Variables {
		s.Len += SumsPerCell(v) * b.Groups()
	}

	s.Local = func(rows *table.Table) (part []float64) {
		for g := range b.Groups() {
			part = append(part, float64(b.size(rows, g)))
		}
		for _, v := range b.Variables {
			for g := range b.Groups() {
				part = append(part, b.first(rows, v, g)...)
			}
		}
		return part
	}
	s.Apply = func(state engine.State, sum []float64) (engine.State, error) {
		state = state.With(keySums, sum...)
		return b.Quartiles(state).Start(state), b.check(state)
	}

	return s
}

func (b Table1) size(rows *table.Table, group int) (n int) {
	if b.By == nil {
		return rows.Rows
	}
	for _, x := range rows.Columns[b.By.Name] {
		if x == float64(group) {
			n++
		}
	}
	return n
}

// squaredDeviations returns Σ(x − mean)² of scaled numbers.
func (b Table1) squaredDeviations(state engine.State, rows *table.Table) []float64 {
	part := make([]float64, len(b.Variables)*b.Groups())
	for i, v := range b.Variables {
		for g := range b.Groups() {
			if v.Levels != nil {
				continue
			}
			scale := b.scale(state, i, g)
			for _, x := range b.patients(rows, v, g) {
				part[i*b.Groups()+g] += scale.Standardise(x) * scale.Standardise(x)
			}
		}
	}

	return part
}

// sums returns the first sums of a variable in a group.
func (b Table1) sums(state engine.State, variable, group int) []float64 {
	at := b.Groups()
	for _, v := range b.Variables[:variable] {
		at += SumsPerCell(v) * b.Groups()
	}
	w := SumsPerCell(b.Variables[variable])
	return state[keySums][at+group*w : at+(group+1)*w]
}

// scale returns the mean and the rough spread of a numeric variable in a group.
func (b Table1) scale(state engine.State, variable, group int) design.Scale {
	s, v := b.sums(state, variable, group), b.Variables[variable]
	return design.Scales([]design.Span{design.SpanOf(v.Range[0], v.Range[1])}, s[1:], s[0])[0]
}

// check returns an error if a count in the first sum is negative or fractional, which no honest hospitals can cause.
func (b Table1) check(state engine.State) error {
	for i, v := range b.Variables {
		for g := range b.Groups() {
			s := b.sums(state, i, g)
			if v.Levels == nil {
				s = s[:1]
			}
			if err := engine.CheckCounts(s); err != nil {
				return err
			}
		}
	}
	return engine.CheckCounts(state[keySums][:b.Groups()])
}

func (b Table1) Reveals() string {
	const text = "For each group: how many patients, their averages and the spread. "
	if b.exact {
		return text + "Quartiles are single patients' values."
	}
	return text + "Quartiles are rounded to ranges of ten patients."
}

// SampleMoments is a number in a group.
type SampleMoments struct{ N, Mean, Variance float64 }

// Result returns a line for each variable and level, and a test for each variable.
func (b Table1) Result(state engine.State) result.Answer {
	a, search := result.Answer{}, 0
	for i, v := range b.Variables {
		if state[engine.KeyHospitals][1+i] < disclosure.FewestHospitals {
			a.Note += fmt.Sprintf("%s is left out: fewer than %d hospitals have it in %d patients, or too few patients differ in it. ",
				v.Name, disclosure.FewestHospitals, engine.MinRows)
		}
	}

	if why := b.ungrouped(state); why != "" {
		a.Note += "There is one column for all patients: " + why + ". "
	}

	all := b.Variables
	b = b.disclosable(state)
	for i, v := range all {
		switch lots := b.mergedLevels[v.Name]; {
		case v.Levels == nil || state[engine.KeyHospitals][1+i] < disclosure.FewestHospitals:
		case b.overall[v.Name] && len(lots) > 1:
			a.Note += fmt.Sprintf("%s is shown for all patients only: in one of the groups fewer than %d are left when one hospital's "+
				"are taken away. ", v.Name, disclosure.FewestPatients)
		case len(lots) == len(v.Levels):
		case len(lots) < 2:
			a.Note += fmt.Sprintf("%s is left out: its levels have fewer than %d patients when one hospital's are taken away. ", v.Name,
				disclosure.FewestPatients)
		default:
			a.Note += fmt.Sprintf("Levels of %s are merged, so that no group has fewer than %d patients when one hospital's "+
				"are taken away. ", v.Name, disclosure.FewestPatients)
		}
	}

	a.Note = strings.TrimSpace(a.Note)
	for i, v := range b.Variables {
		if v.Levels != nil {
			b.addCategorical(&a, state, i)
			continue
		}
		b.addNumeric(&a, state, i, search)
		search += 6 * (b.Groups() + 1)
	}

	// Drop the empty groups and levels of sparse variables.
	for g, size := range state[keySums][:b.Groups()] {
		if b.sparse && b.By != nil && size == 0 {
			a.Table = slices.DeleteFunc(a.Table, func(c result.Cell) bool { return c.Group == b.group(g) })
		}
	}

	for _, c := range slices.Clone(a.Table) {
		if c.Group == "" && c.Level != "" && c.N == 0 && slices.Contains(b.sparseRows, c.Variable) {
			a.Table = slices.DeleteFunc(a.Table, func(other result.Cell) bool {
				return other.Variable == c.Variable && other.Level == c.Level
			})
		}
	}
	return a
}

func (b Table1) group(g int) string {
	if b.By == nil || g == b.Groups() {
		return ""
	}
	return b.By.Levels[g]
}

// addNumeric adds the lines and tests of a numeric variable. search is the index of its first quantile search; each group has six.
func (b Table1) addNumeric(a *result.Answer, state engine.State, variable, search int) {
	v := b.Variables[variable]
	samples, sizes := b.samples(state, variable), state[keySums][:b.Groups()]
	all, everybody := pooledMoments(samples), num.Sum(sizes)
	// Without groups the only sample equals the overall line, so it is skipped.
	lines, first := append(samples[:len(samples):len(samples)], all), 0
	if b.By == nil {
		first = 1
	}

	for g := first; g < len(lines); g++ {
		s, size := lines[g], everybody
		if g < b.Groups() {
			size = sizes[g]
		}

		q := b.Quartiles(state).values(state, search+6*g, s.N)
		mean, sd := result.Number(s.Mean), result.Number(math.Sqrt(s.Variance))
		if s.N == 0 {
			mean = engine.Undefined
		}

		a.Table = append(a.Table, result.Cell{
			Variable: v.Name,
			Group:    b.group(g),
			N:        result.Count(s.N),
			Missing:  result.Count(size - s.N),
			Mean:     &mean,
			SD:       &sd,
			Q1:       &q[0],
			Median:   &q[1],
			Q3:       &q[2],
		})
	}

	if b.By == nil {
		return
	}

	samples = withPatients(samples)
	equal, welch := anova(samples)
	c := result.Comparison{Variable: v.Name, ANOVA: &equal, Welch: &welch}
	if r := b.ranks(); state[keyRanks] != nil {
		test := r.test(state, slices.Index(r.numbers, variable))
		c.Kruskal, c.Ranks = &test.PValue, &test.Statistic
	}

	if len(samples) == 2 {
		smd := result.Number((samples[1].Mean - samples[0].Mean) / math.Sqrt((samples[0].Variance+samples[1].Variance)/2))
		c.SMD = &smd
	}
	a.Tests = append(a.Tests, c)
}

// samples returns the size, mean and variance of each group.
func (b Table1) samples(state engine.State, variable int) (samples []SampleMoments) {
	for g := range b.Groups() {
		n, scale := b.sums(state, variable, g)[0], b.scale(state, variable, g)
		s := SampleMoments{N: n, Variance: state[keySquares][variable*b.Groups()+g] * scale.Spread * scale.Spread / (n - 1)}
		if n > 0 {
			s.Mean = scale.Center
		}
		samples = append(samples, s)
	}
	return samples
}

// pooledMoments returns the sample of all groups together.
func pooledMoments(samples []SampleMoments) (all SampleMoments) {
	squares := 0.0
	for _, s := range samples {
		all.N += s.N
		all.Mean += s.N * s.Mean
	}

	all.Mean /= all.N
	for _, s := range samples {
		if s.N > 1 {
			squares += (s.N - 1) * s.Variance
		}
		squares += s.N * (s.Mean - all.Mean) * (s.Mean - all.Mean)
	}
	all.Variance = squares / (all.N - 1)
	return all
}

// anova returns the p values of the one-way analysis of variance, with equal and with unequal variances (Welch 1951, Biometrika 38,
// 330; R's oneway.test). Both are undefined if a group has fewer than two patients.
func anova(samples []SampleMoments) (equal, welch result.Number) {
	var between, within, weights, mean float64
	all, k := pooledMoments(samples), float64(len(samples))
	for _, s := range samples {
		if s.N < 2 {
			return engine.Undefined, engine.Undefined
		}
		between += s.N * (s.Mean - all.Mean) * (s.Mean - all.Mean)
		within += (s.N - 1) * s.Variance
		weights += s.N / s.Variance
		mean += s.N / s.Variance * s.Mean
	}

	equal = fit.FTail(between/(k-1)/(within/(all.N-k)), k-1, all.N-k)

	// Welch's test weights each group by n/variance. correction is his Λ/(k² − 1), with Λ = Σ (1 − w/Σw)²/(n − 1).
	mean /= weights
	var f, correction float64
	for _, s := range samples {
		w := s.N / s.Variance
		f += w * (s.Mean - mean) * (s.Mean - mean) / (k - 1)
		correction += (1 - w/weights) * (1 - w/weights) / (s.N - 1) / (k*k - 1)
	}

	return equal, fit.FTail(f/(1+2*(k-2)*correction), k-1, 1/(3*correction))
}

// addCategorical adds the lines of a categorical variable, its χ² test and, for two groups, its standardised difference.
func (b Table1) addCategorical(a *result.Answer, state engine.State, variable int) {
	v := b.Variables[variable]
	cells, sizes := []float64{}, state[keySums][:b.Groups()]
	for g := range b.Groups() {
		cells = append(cells, b.sums(state, variable, g)[:len(v.Levels)]...)
	}

	for level, name := range v.Levels {
		all, missing, n := 0.0, 0.0, 0.0
		for g := range b.Groups() {
			there := num.Sum(b.sums(state, variable, g))
			count := cells[g*len(v.Levels)+level]
			if b.By != nil {
				cell := result.Cell{Variable: v.Name, Level: name, Group: b.group(g), N: result.Withheld, Missing: result.Withheld}
				if !b.overall[v.Name] { // else one of the groups is too small
					percent := result.Number(100 * count / there)
					cell.N, cell.Missing, cell.Percent = result.Count(count), result.Count(sizes[g]-there), &percent
				}
				a.Table = append(a.Table, cell)
			}
			all, missing, n = all+count, missing+sizes[g]-there, n+there
		}

		percent := result.Number(100 * all / n)
		a.Table = append(a.Table, result.Cell{
			Variable: v.Name,
			Level:    name,
			N:        result.Count(all),
			Missing:  result.Count(missing),
			Percent:  &percent,
		})
	}

	if b.By == nil || b.overall[v.Name] {
		return
	}

	_, _, statistic, df := PearsonTest(cells, len(v.Levels))
	p := fit.ChiSquaredTail(statistic, df)
	c := result.Comparison{Variable: v.Name, ChiSq: &p}
	if b.Groups() == 2 {
		smd := StandardisedDifference(cells[:len(v.Levels)], cells[len(v.Levels):], v)
		c.SMD = &smd
	}
	a.Tests = append(a.Tests, c)
}

// StandardisedDifference returns the standardised difference of a category between two groups with the counts a and b: the Mahalanobis
// distance between their proportions, without the first level, under the mean of their multinomial covariances (Yang, Dalton 2012, SAS
// Global Forum 335).
func StandardisedDifference(a, b []float64, v *table.Variable) result.Number {
	k := len(v.Levels) - 1
	shares := make([]float64, k)
	var covariance []float64
	for i := range k {
		p, q := a[i+1]/num.Sum(a), b[i+1]/num.Sum(b)
		shares[i] = q - p
		covariance = append(covariance, (p*(1-p)+q*(1-q))/2)
		for j := i + 1; j < k; j++ {
			covariance = append(covariance, -(p*a[j+1]/num.Sum(a)+q*b[j+1]/num.Sum(b))/2)
		}
	}
	u := fit.Factorise(covariance, k).Forward(shares)
	return result.Number(math.Sqrt(cholesky.Dot(u, u)))
}

// Quartiles returns the searches for all numeric variables, in each group and overall: two order statistics for each quartile.
func (b Table1) Quartiles(state engine.State) QuantileSearch {
	q := QuantileSearch{
		Exact: b.exact,
		ValuesOf: func(rows *table.Table) func(OrderStatistic) []float64 {
			// In a study the histograms are of swapped values, which are computed once for each variable.
			alike := map[string]*table.Table{}
			return func(r OrderStatistic) []float64 {
				if b.exact {
					return b.patients(rows, r.Variable, r.Group)
				}

				name := r.Variable.Name
				if alike[name] == nil {
					alike[name] = swapped(rows, name)
				}
				return b.patients(alike[name], r.Variable, r.Group)
			}
		},
	}

	for i, v := range b.Variables {
		if v.Levels != nil {
			continue
		}

		all := 0.0
		for g := range b.Groups() + 1 {
			n := all
			if g < b.Groups() {
				n = b.sums(state, i, g)[0]
				all += n
			}
			for quarter := 1; quarter <= 3; quarter++ {
				lower, upper, _ := places7(n, quarter)
				q.Searches = append(q.Searches, OrderStatistic{v, g, lower}, OrderStatistic{v, g, upper})
			}
		}
	}

	return q
}

// ranks returns the rank tests of the numeric variables. There are none without groups.
func (b Table1) ranks() rankTest {
	r := rankTest{Table1: b}
	for i, v := range b.Variables {
		if b.By != nil && v.Levels == nil {
			r.numbers = append(r.numbers, i)
		}
	}
	return r
}

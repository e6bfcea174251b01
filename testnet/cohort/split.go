package cohort

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat/distuv"

	"consilium/internal/base/strict"
	"consilium/internal/base/words"
	"consilium/model/table"
)

const (
	maxNumericClasses = 10 // a number with more values is cut at its deciles
	minPatients       = 30 // of a hospital, so that 10 remain to train on; at most half of an equal share
	missingClass      = -1

	// Outside this range of α the result no longer changes, and the draws overflow.
	minAlpha = 1e-6
	maxAlpha = 1e9
)

// split is a non-IID partition by label skew: the patients of each class of a column are divided among the hospitals in proportions
// that are drawn from a symmetric Dirichlet distribution. A small α leaves each class at few hospitals, and a large α deals evenly.
type split struct {
	column string
	alpha  float64
	random *rand.Rand
}

// parseSplit parses COLUMN:ALPHA. The column's name may contain colons.
func parseSplit(text string, seed uint64) (*split, error) {
	colon := strings.LastIndex(text, ":")
	if colon < 1 {
		return nil, fmt.Errorf("split %q: write COLUMN:ALPHA, such as readmitted:0.3", text)
	}

	alpha, err := strconv.ParseFloat(strings.TrimSpace(text[colon+1:]), 64)
	if err != nil || !(alpha > 0) || math.IsInf(alpha, 0) {
		return nil, fmt.Errorf("split %q: ALPHA must be a number above 0; 0.1 gives very unequal hospitals, and 100 nearly equal ones", text)
	}
	return &split{
		column: strings.TrimSpace(text[:colon]),
		alpha:  min(max(alpha, minAlpha), maxAlpha),
		random: rand.New(rand.NewPCG(seed, 0)),
	}, nil
}

// variable returns the variable to split by. left has the columns that a drafted dictionary lacks.
func (s *split) variable(d *table.Dictionary, left []table.LeftOut) (*table.Variable, error) {
	usable := func(v *table.Variable) bool { return !v.Identifier && v.File == nil }
	if v := d.Called(s.column); v != nil && usable(v) {
		return v, nil
	} else if v != nil {
		return nil, fmt.Errorf("split: %s has identifiers, files or free text: name a category or a number", s.column)
	}

	for _, l := range left {
		if strings.EqualFold(l.Column, s.column) {
			return nil, fmt.Errorf("split: column %q cannot be used as a variable: %s", l.Column, l.Why)
		}
	}

	var known []string
	for _, v := range d.Variables {
		if usable(&v) {
			known = append(known, v.Name)
		}
	}
	return nil, fmt.Errorf("split: there is no variable %q; the table has %s%s", s.column, strings.Join(known, ", "),
		strict.DidYouMean(s.column, known))
}

// owners returns the hospital of each group of rows, and a sentence that describes the result. groups has the group of each row,
// numbered from 0 in order of appearance.
func (s *split) owners(v *table.Variable, column []float64, groups []int, hospitals int) (owners []int, note string, err error) {
	classes, binned := classesOf(v, firstValues(column, groups))
	members := map[int][]int{}
	for group, class := range classes {
		members[class] = append(members[class], group)
	}

	switch {
	case hospitals < 2:
		return nil, "", fmt.Errorf("split: at least 2 hospitals are needed, got %d", hospitals)
	case len(classes) < 2*hospitals:
		return nil, "", fmt.Errorf("split: %s are too few for %d hospitals: use fewer hospitals",
			words.Count(len(classes), "patient"), hospitals)
	case len(members) < 2:
		return nil, "", fmt.Errorf("split: all patients have the same value of %s: name a column in which they differ", v.Name)
	}

	dealt := make([][]int, hospitals)
	for _, class := range slices.Sorted(maps.Keys(members)) {
		s.deal(members[class], dealt)
	}
	least := min(minPatients, len(classes)/hospitals/2)
	moved := s.fillUp(dealt, least)

	owners = make([]int, len(classes))
	var sizes []string
	for h, own := range dealt {
		for _, group := range own {
			owners[group] = h
		}
		sizes = append(sizes, strconv.Itoa(len(own)))
	}

	by := v.Name
	if binned {
		by = "the deciles of " + by
	}
	note = fmt.Sprintf("Split by %s with a Dirichlet α of %g, the hospitals have %s patients.", by, s.alpha, words.And(sizes))
	if moved > 0 {
		note += fmt.Sprintf(" To give each at least %d, %d were moved from the largest.", least, moved)
	}
	return owners, note, nil
}

// firstValues returns the first value of each group that is not missing, or NaN.
func firstValues(column []float64, groups []int) (values []float64) {
	for row, group := range groups {
		if group == len(values) {
			values = append(values, math.NaN())
		}
		if math.IsNaN(values[group]) {
			values[group] = column[row]
		}
	}
	return values
}

// classesOf returns the class of each value. Missing values form a class of their own. binned reports that the variable is
// continuous, so that its classes are deciles.
func classesOf(v *table.Variable, values []float64) (classes []int, binned bool) {
	sorted := slices.DeleteFunc(slices.Clone(values), math.IsNaN)
	slices.Sort(sorted)

	// Class k has the values above bounds[k−1], up to bounds[k].
	bounds := slices.Compact(slices.Clone(sorted))
	if binned = v.Levels == nil && len(bounds) > maxNumericClasses; binned {
		bounds = nil
		for k := 1; k < maxNumericClasses; k++ {
			bounds = append(bounds, sorted[k*len(sorted)/maxNumericClasses-1])
		}
	}

	for _, x := range values {
		class := missingClass
		if !math.IsNaN(x) {
			class, _ = slices.BinarySearch(bounds, x)
		}
		classes = append(classes, class)
	}
	return classes, binned
}

// deal adds the groups of one class to the hospitals, in random order and in freshly drawn proportions.
func (s *split) deal(groups []int, hospitals [][]int) {
	s.random.Shuffle(len(groups), func(i, j int) { groups[i], groups[j] = groups[j], groups[i] })

	// Systematic sampling with a random offset rounds the proportions without favouring any hospital, also in a class of one.
	cumulative := floats.CumSum(make([]float64, len(hospitals)), s.proportions(len(hospitals)))
	offset := s.random.Float64()
	for i, group := range groups {
		h, _ := slices.BinarySearch(cumulative[:len(cumulative)-1], (float64(i)+offset)/float64(len(groups)))
		hospitals[h] = append(hospitals[h], group)
	}
}

// proportions draws from Dirichlet(α, …, α), by normalising Gamma(α) variates. For a small α these underflow, so it works with their
// logarithms, using that Gamma(α) is distributed as Gamma(α+1)·U^(1/α).
func (s *split) proportions(n int) []float64 {
	gamma := distuv.Gamma{Alpha: s.alpha + 1, Beta: 1, Src: s.random}
	p := make([]float64, n)
	for i := range p {
		p[i] = math.Log(gamma.Rand()) - s.random.ExpFloat64()/s.alpha
	}

	total := floats.LogSumExp(p)
	for i := range p {
		p[i] = math.Exp(p[i] - total)
	}
	return p
}

// fillUp moves random groups from the largest hospital to each one that has too few, and returns how many it has moved. Drawing
// again instead would never end with many hospitals and few classes.
func (s *split) fillUp(hospitals [][]int, least int) (moved int) {
	for h := range hospitals {
		for ; len(hospitals[h]) < least; moved++ {
			largest := 0
			for other := range hospitals {
				if len(hospitals[other]) > len(hospitals[largest]) {
					largest = other
				}
			}

			i := s.random.IntN(len(hospitals[largest]))
			hospitals[h] = append(hospitals[h], hospitals[largest][i])
			hospitals[largest] = slices.Delete(hospitals[largest], i, i+1)
		}
	}
	return moved
}

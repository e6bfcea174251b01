package model

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"consilium/model/disclosure"
)

// Dataset holds the encoded rows of one hospital, or of a part of them.
type Dataset struct {
	Features []string  // names of the d columns; see [Task.FeatureNames]
	X        []float64 // rows×d values, row by row, in the columns' own units; one-hot columns hold 0 or 1
	Y        []float64 // one label per row: 0 or 1 when Binary, else a number in its own unit
	Binary   bool      // the label is a binary outcome
	Patients []uint64  // identify the rows' patients: [disclosure.Patient]; nil for rows that come from no table
}

// Rows returns the number of rows. It is 0 for a nil data set.
func (d *Dataset) Rows() int {
	if d == nil {
		return 0
	}
	return len(d.Y)
}

// column returns the values of feature j, or the labels if j is the number of features. It returns none for a nil data set.
func (d *Dataset) column(j int) (values []float64) {
	for i := range d.Rows() {
		if j == len(d.Features) {
			return d.Y
		}
		values = append(values, d.Row(i)[j])
	}
	return values
}

// Row returns the d values of row i, from 0. It is a view, not a copy.
func (d *Dataset) Row(i int) []float64 {
	return d.X[i*len(d.Features) : (i+1)*len(d.Features)]
}

// Select returns a copy of the given rows in the given order.
func (d *Dataset) Select(rows []int) *Dataset {
	selected := &Dataset{Features: d.Features, Binary: d.Binary}
	for _, i := range rows {
		selected.X = append(selected.X, d.Row(i)...)
		selected.Y = append(selected.Y, d.Y[i])
		if d.Patients != nil {
			selected.Patients = append(selected.Patients, d.Patients[i])
		}
	}
	return selected
}

// Pool joins the rows of several hospitals. No hospital can do that in a real study: it serves comparisons.
func Pool(datasets ...*Dataset) (*Dataset, error) {
	if len(datasets) == 0 {
		return nil, errors.New("pool data sets: none given")
	}
	first := datasets[0]
	pooled := &Dataset{Features: first.Features, Binary: first.Binary}
	for i, d := range datasets {
		if !slices.Equal(d.Features, first.Features) || d.Binary != first.Binary {
			return nil, fmt.Errorf("pool data sets: the columns of data set %d differ from those of the first", i+1)
		}
		pooled.X = append(pooled.X, d.X...)
		pooled.Y = append(pooled.Y, d.Y...)
		pooled.Patients = append(pooled.Patients, d.Patients...)
	}
	return pooled, nil
}

// These are the streams of the PCG generator. Each use of a seed has its own, so that two uses do not draw the same numbers. Synthetic
// hospital i uses streamSynthetic+i.
const (
	streamSplit uint64 = iota + 1
	streamDeal
	streamSynthetic
)

// seeded returns reproducible pseudo-random numbers for splits and synthetic patients. They protect nothing: whoever knows the
// seed can compute them.
func seeded(seed, stream uint64) *rand.Rand {
	return rand.New(rand.NewPCG(seed, stream))
}

// Split divides the rows at random into a training and a test part. The test part gets the given fraction, rounded, of the
// positive and of the negative rows each (stratified), or of all rows when the label is a number. The fraction is in [0, 1); 0
// gives no test rows. Rows keep their order, and the same seed gives the same split.
func (d *Dataset) Split(fraction float64, seed uint64) (train, test *Dataset, err error) {
	if !(fraction >= 0 && fraction < 1) {
		return nil, nil, fmt.Errorf("split rows: the test fraction is %v; it must be at least 0 and below 1", fraction)
	}

	random := seeded(seed, streamSplit)
	isTest := make([]bool, d.Rows())
	for _, stratum := range d.strata() {
		random.Shuffle(len(stratum), func(i, j int) { stratum[i], stratum[j] = stratum[j], stratum[i] })
		for _, row := range stratum[:int(math.Round(fraction*float64(len(stratum))))] {
			isTest[row] = true
		}
	}
	train, test = d.divide(func(row int) bool { return isTest[row] })
	return train, test, nil
}

func (d *Dataset) divide(isTest func(row int) bool) (train, test *Dataset) {
	var parts [2][]int
	for row := range d.Rows() {
		part := 0
		if isTest(row) {
			part = 1
		}
		parts[part] = append(parts[part], row)
	}
	return d.Select(parts[0]), d.Select(parts[1])
}

// HoldBack splits the rows by the hospital's own secret draw, whatever fraction and seed a study names. A study that chose the test
// rows could ask once with a patient and once without. Rows are sorted by patient, so that their order reveals nothing and is the same
// in all studies, and equal sums have equal bits.
func (d *Dataset) HoldBack(s disclosure.Secrets) (train, test *Dataset) {
	order := make([]int, d.Rows())
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(d.Patients[a], d.Patients[b]) })
	sorted := d.Select(order)
	return sorted.divide(func(row int) bool { return s.HeldBack(sorted.Patients[row]) })
}

// SplitAlone is the split for differentially private studies. Unlike [Dataset.Split], it decides each row independently, with the given
// probability, by a hash of the seed and the row's values. So adding or removing a patient moves no other row.
func (d *Dataset) SplitAlone(fraction float64, seed uint64) (train, test *Dataset, err error) {
	if !(fraction >= 0 && fraction < 1) {
		return nil, nil, fmt.Errorf("split rows: the test fraction is %v; it must be at least 0 and below 1", fraction)
	}
	train, test = d.divide(func(row int) bool {
		mixed := SplitMix64(seed, math.Float64bits(d.Y[row]))
		for _, x := range d.Row(row) {
			mixed = SplitMix64(mixed, math.Float64bits(x))
		}
		return float64(mixed>>11)*0x1p-53 < fraction // the top 53 bits, as a uniform number in [0, 1)
	})
	return train, test, nil
}

// strata returns the row numbers of each class: negatives, then positives.
func (d *Dataset) strata() [2][]int {
	var strata [2][]int
	for row, y := range d.Y {
		class := 0
		if d.Binary && y == 1 {
			class = 1
		}
		strata[class] = append(strata[class], row)
	}
	return strata
}

// dealRows divides rows at random into parts whose sizes differ by at most one. It returns the row numbers of each part,
// ascending.
func dealRows(rows, parts int, seed uint64) [][]int {
	order := seeded(seed, streamDeal).Perm(rows)
	dealt := make([][]int, parts)
	for i := range dealt {
		dealt[i] = order[i*rows/parts : (i+1)*rows/parts]
		slices.Sort(dealt[i])
	}
	return dealt
}

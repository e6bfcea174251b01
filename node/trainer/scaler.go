package trainer

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/model"
	"consilium/model/analysis"
	"consilium/protocol"
)

// consilium.StandardScaler standardises columns that the program has made itself, so each hospital learns their moments from a trial
// (scaler_inputs.go). Three sums follow those of consilium.pooled, and likewise need one set of hospitals: the sizes for the disclosure
// rules (scaler_rules.go), the means, and the squares about these means. The figures then become part of the preprocessing.

// sectionScalerMeans has each column's count and mean, between the second sum and the third.
const sectionScalerMeans = "scaler means"

// scaledColumn has the moments of a column's values other than NaN.
type scaledColumn struct {
	Name     string  `json:"name,omitempty"` // an array's column has none
	Count    int64   `json:"count"`
	Mean     float64 `json:"mean"`
	Variance float64 `json:"variance"` // with the divisor n
}

// scalerColumns has the names of the columns for each call of a scaler's fit, in the program's order.
type scalerColumns [][]string

const maxScaledColumns = 5000

// countsColumn is the name of each column of consilium.counts, which sums the indicators of its classes as a scaler would.
const countsColumn = "consilium.counts"

// labels describes the columns of all scalers for a message.
func (c scalerColumns) labels() (labels []string) {
	for scaler, names := range c {
		for i, name := range names {
			label := fmt.Sprintf("%.60q", name)
			switch name {
			case "":
				label = fmt.Sprintf("X[:, %d]", i)
			case countsColumn:
				label = fmt.Sprintf("class %d of %s", i, countsColumn)
			}
			if len(c) > 1 && name != countsColumn {
				label += fmt.Sprintf(" of scaler %d", scaler+1)
			}
			labels = append(labels, label)
		}
	}
	return labels
}

func (c scalerColumns) check() error {
	if len(slices.Concat(c...)) > maxScaledColumns || slices.ContainsFunc(c, func(names []string) bool { return len(names) == 0 }) {
		return fmt.Errorf("each scaler needs a column, and all may have %d: run `hospital-node program check` again", maxScaledColumns)
	}
	return nil
}

func (c scalerColumns) encode(out *bytes.Buffer) {
	var lists []string
	for _, names := range c {
		var quoted []string
		for _, name := range names {
			quoted = append(quoted, quote(name))
		}
		lists = append(lists, "["+strings.Join(quoted, ", ")+"]")
	}
	if lists != nil {
		fmt.Fprintf(out, "scalers = [%s]\n", strings.Join(lists, ", "))
	}
}

// match reports whether the figures belong to these columns.
func (c scalerColumns) match(figures [][]scaledColumn) bool {
	return slices.EqualFunc(c, figures, func(names []string, columns []scaledColumn) bool {
		return slices.EqualFunc(names, columns, func(name string, column scaledColumn) bool { return name == column.Name })
	})
}

var errNoScalers = errors.New("the program uses consilium.StandardScaler or counts, and the model's file has no figures for them: use the " +
	"model of a study with this program, or write the figures with which it was trained into the program")

// fitsScalers reports whether the figures of the program's scalers are still to be summed.
func (p *Plan) fitsScalers(s state) bool {
	return len(p.options.Scalers) > 0 && s.step() == 0 && decodePreprocessing(s.section(sectionPreprocessing)).Scalers == nil
}

// scalerBlock is the whole of the next of the three sums.
func (p *Plan) scalerBlock(s state) block {
	columns := p.options.Scalers
	if s.section(sectionPoolingSet) == nil {
		return p.overPoolingSet(s, p.options.sizesBlock(p.Parties > 1)) // a hospital by itself reveals nothing
	}
	if means := s.sectionFloats(sectionScalerMeans); means != nil {
		return p.overPoolingSet(s, columns.variancesBlock(means))
	}
	return p.overPoolingSet(s, columns.meansBlock())
}

// columnsBlock gives each column width words.
func (c scalerColumns) columnsBlock(width int, encode func(i int, own ownColumn, v protocol.Vector),
	apply func(next state, sums []protocol.Vector) error) block {
	return block{
		length: width * len(slices.Concat(c...)),
		encode: func(t *update, v protocol.Vector) error {
			for i, own := range t.scaled {
				encode(i, own, v[width*i:][:width])
			}
			return nil
		},
		apply: func(next state, sum protocol.Vector) error {
			return apply(next, slices.Collect(slices.Chunk(sum, width)))
		},
	}
}

func (c scalerColumns) meansBlock() block {
	encode := func(_ int, own ownColumn, v protocol.Vector) {
		v[0] = own.Count
		encodeWide(v[1:], float64(own.Count)*own.Mean)
	}
	return c.columnsBlock(1+wideWords, encode, func(next state, sums []protocol.Vector) error {
		var means []float64
		for _, sum := range sums {
			count := float64(sum[0])
			mean := decodeWide(sum[1:]) / max(count, 1)
			if count < 0 || count > analysis.Limit || math.Abs(mean) > maxScaledValue {
				return model.ErrFalseUpdate
			}
			means = append(means, count, mean)
		}
		next.setSectionFloats(sectionScalerMeans, means...)
		return nil
	})
}

func (c scalerColumns) variancesBlock(means []float64) block {
	encode := func(i int, own ownColumn, v protocol.Vector) {
		offset := own.Mean - means[2*i+1]
		encodeWide(v, float64(own.Count)*(own.Variance+float64(offset*offset)))
	}
	return c.columnsBlock(wideWords, encode, func(next state, sums []protocol.Vector) error {
		if slices.ContainsFunc(sums, func(sum protocol.Vector) bool { return decodeWide(sum) < 0 }) {
			return model.ErrFalseUpdate
		}
		next.setScalers(c, func(i int, name string) scaledColumn {
			count, mean := means[2*i], means[2*i+1]
			variance := decodeWide(sums[i]) / max(count, 1)
			if math.Sqrt(variance) < 1e-14*math.Abs(mean) { // only the rounding of a constant's mean
				variance = 0
			}
			return scaledColumn{name, int64(count), mean, variance}
		})
		next.setSection(sectionScalerMeans, nil)
		next.setSection(sectionPoolingSet, nil)
		return nil
	})
}

// setScalers completes the preprocessing. figures gets the number of a column among those of all scalers.
func (s state) setScalers(c scalerColumns, figures func(i int, name string) scaledColumn) {
	prepared := decodePreprocessing(s.section(sectionPreprocessing))
	prepared.Scalers = make([][]scaledColumn, len(c))
	i := 0
	for scaler, names := range c {
		for _, name := range names {
			prepared.Scalers[scaler] = append(prepared.Scalers[scaler], figures(i, name))
			i++
		}
	}
	s.setSection(sectionPreprocessing, prepared.encode())
}

// No dictionary bounds a scaler's columns, so their totals take six digits to the base analysis.Limit, of which two are fractional.
// That spans 10⁻²⁹ to 10⁵⁹.
const (
	wideWords      = 6
	wideTop        = float64(analysis.Limit * analysis.Limit * analysis.Limit) // the first digit's unit
	maxScaledValue = 1e21
)

func encodeWide(v protocol.Vector, x float64) {
	x /= wideTop
	for i := range wideWords {
		digit := math.RoundToEven(x)
		v[i] = int64(digit)
		x = (x - digit) * analysis.Limit
	}
}

func decodeWide(sum protocol.Vector) (x float64) {
	unit := wideTop
	for _, digit := range sum {
		x += float64(float64(digit) * unit)
		unit /= analysis.Limit
	}
	return x
}

package trainer

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/protocol"
)

// With differential privacy, a scaler's bounds take the place of a dictionary's ranges, and its figures share the noisy sum of the count
// as those of consilium.pooled do. A scaler does not know whose rows it has, so such a study protects examples.

// bounds returns those of all columns, or nil unless each has some.
func (in scalerInputs) bounds() (all [][2]float64) {
	for _, c := range in.columns() {
		if c.Bounds == nil {
			return nil
		}
		all = append(all, *c.Bounds)
	}
	return all
}

func (in scalerInputs) columns() (all []ownColumn) {
	for _, fit := range in {
		all = append(all, fit.Columns...)
	}
	return all
}

func (o options) checkScalerBounds() error {
	isInvalid := func(b [2]float64) bool { return !(b[0] < b[1] && b[1]-b[0] <= maxScaledValue) }
	if o.ScalerBounds != nil && (len(o.ScalerBounds) != len(slices.Concat(o.Scalers...)) || slices.ContainsFunc(o.ScalerBounds, isInvalid)) {
		return errors.New("scaler_bounds needs a low and a higher bound for each column of the scalers: run `hospital-node program check` again")
	}
	return nil
}

// checkPrivateScalers refuses scalers whose figures cannot be summed with noise.
func (b *Bundle) checkPrivateScalers() error {
	switch {
	case len(b.options.Scalers) == 0:
	case b.options.ScalerBounds == nil:
		return errors.New("with [privacy], consilium.StandardScaler needs the lowest and the highest plausible value of each column: write " +
			"them as in StandardScaler(bounds=([18, 30], [100, 150])), from clinical knowledge and not from your data")
	case len(b.Pooled) > 0:
		return errors.New("with [privacy], consilium.StandardScaler and counts cannot be combined with consilium.pooled, since one noisy " +
			"sum precedes the training: use only these, or only consilium.pooled")
	case b.PerPatient == canClip && !b.options.PerExample:
		return errors.New("a program with consilium.StandardScaler needs per_example: run `hospital-node program check` again")
	}
	return nil
}

// checkBounds refuses a launch whose scalers would add more to the noisy sum than the packed bounds allow.
func (o options) checkBounds(in scalerInputs) error {
	isExcessive := func(c ownColumn) bool {
		return !(max(math.Abs(c.Bounded[1]), math.Abs(c.Bounded[2])) <= c.Bounded[0]*(1+1e-9))
	}
	if !slices.Equal(in.bounds(), o.ScalerBounds) || slices.ContainsFunc(in.columns(), isExcessive) {
		return errors.New("its consilium.StandardScaler has other bounds than when it was packed: write them as fixed numbers, and use " +
			"the Python library of this node")
	}
	return nil
}

// poolScalers returns the noisy sum of a program's scalers, whose variables are named by the columns' numbers.
func (m *dpsgd) poolScalers(bounds [][2]float64) (_ *pooling, err error) {
	var d table.Dictionary
	var names []string
	for i, b := range bounds {
		names = append(names, strconv.Itoa(i))
		d.Variables = append(d.Variables, table.Variable{Name: names[i], Range: b})
	}

	found := &pooling{}
	if found.Pooling, err = analysis.NewPooling(&d, names); err == nil {
		found.noisy, err = found.NoisyScale(m.SGD)
	}
	if err != nil {
		return nil, fmt.Errorf("consilium.StandardScaler: %w", err)
	}
	return found, nil
}

// noisyScalerBlock replaces noisyCountBlock. Its first word is the count, and the others give the scalers' figures.
func (p *Plan) noisyScalerBlock() block {
	scale := p.dp.scalers.noisy
	return block{
		length: scale.Length,
		encode: func(t *update, v protocol.Vector) error {
			part := []float64{float64(t.examples)}
			for _, c := range t.scaled {
				part = append(part, c.Bounded[:]...)
			}
			p.encodeSaturating(v, scale, part)
			return nil
		},
		apply: func(next state, sum protocol.Vector) error {
			hospitals := next.sectionInt(sectionHospitals)
			next.setHead(headExamples, uint64(scale.Count(sum[0], hospitals)))

			all := p.dp.scalers.NoisyStatistics(scale, sum, hospitals)
			next.setScalers(p.options.Scalers, func(i int, name string) scaledColumn {
				found := all[strconv.Itoa(i)]
				return scaledColumn{name, int64(math.Round(found.Count)), found.Mean, found.SD * found.SD}
			})
			return nil
		},
	}
}

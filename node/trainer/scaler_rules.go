package trainer

import (
	"cmp"
	"fmt"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/disclosure"
	"consilium/protocol"
)

// The first sum of the scalers has only flags and capped sizes. It ends the study before any total is revealed if the columns differ
// between hospitals, or if a total would describe a few patients.

// The words of a column in that sum. A size takes disclosure.Steps words, and a flag counts the hospitals that set it.
const (
	wordUncommon = 0 // size: as for a number of consilium.pooled, the patients who differ from the commonest value
	wordDiffers  = wordUncommon + disclosure.Steps
	wordNonZero  = wordDiffers + 1

	// Only a pack with checks_scalers has the following, and the last two only if it has several scalers.
	wordDominated = wordNonZero + 1
	wordNearCopy  = wordDominated + 1 // the column is that of an earlier scaler, but for some rows
	wordDiffering = wordNearCopy + 1  // size: the patients of these rows
)

func (o options) sizesWidth() int {
	switch {
	case !o.ChecksScalers:
		return wordDominated
	case len(o.Scalers) == 1:
		return wordNearCopy
	}
	return wordDiffering + disclosure.Steps
}

func (c ownColumn) encodeSizes(v protocol.Vector) {
	all := make(protocol.Vector, wordDiffering+disclosure.Steps)
	setSize := func(word int, size disclosure.Size) {
		for i, x := range size {
			all[word+i] = int64(x)
		}
	}
	setFlag := func(word int, isSet bool) {
		if isSet {
			all[word] = 1
		}
	}

	setSize(wordUncommon, disclosure.SizeOf(c.Uncommon, true))
	setFlag(wordDiffers, c.differs)
	setFlag(wordNonZero, c.isNonZero())
	setFlag(wordDominated, c.IsDominated)

	// A column that resembles no earlier one differs by all its rows. A small hospital's one or two test rows count, unlike those of a
	// derived group, or a scaler of all rows could not stand beside one of a split.
	differing := *cmp.Or(c.Differing, new(disclosure.Steps))
	setFlag(wordNearCopy, c.Differing != nil && differing > 0)
	setSize(wordDiffering, disclosure.SizeOf(differing, false))
	copy(v, all)
}

func (c ownColumn) isNonZero() bool { return c.Mean != 0 || c.Variance != 0 }

func sizeIn(sum protocol.Vector, word int) (size disclosure.Size) {
	for _, hospitals := range sum[word:][:disclosure.Steps] {
		size = append(size, float64(hospitals))
	}
	return size
}

// scalerRules are tried in this order, so that a column which breaks several gets the most specific advice.
var scalerRules = []struct {
	refuses func(sum protocol.Vector) bool
	reason  string
}{{
	// A column of zeros passes, as a level without patients does.
	func(sum protocol.Vector) bool { return sum[wordNonZero] != 0 && sizeIn(sum, wordUncommon).Shows(true) },
	fmt.Sprintf("too few patients differ from the commonest value (%d must be left without any one hospital's, %d hospitals must have "+
		"several, and copies of a row may count once). Merge a rare level with another, since the totals of the other levels would reveal its "+
		"count. Leave any other such column unscaled", disclosure.FewestPatients, disclosure.FewestHospitals),
}, {
	func(sum protocol.Vector) bool { return len(sum) > wordDominated && sum[wordDominated] != 0 },
	"one patient's value is nearly a hospital's whole total, as after a division by almost 0. Clip such values or replace them by NaN, " +
		"or take their logarithm",
}, {
	func(sum protocol.Vector) bool {
		return len(sum) > wordNearCopy && sum[wordNearCopy] != 0 && sizeIn(sum, wordDiffering).Shows(false)
	},
	"an earlier scaler has the same values but for a few patients, whom the difference of the totals would reveal. Fit only one scaler " +
		"to these columns, and drop or clip outliers beforehand, by fixed limits",
}}

// rareClass is the reason for a column of consilium.counts, whichever rule it breaks.
var rareClass = fmt.Sprintf("a class needs %d patients without any one hospital's, and %d hospitals that have several, and two "+
	"calls must not differ by a few patients. Merge a rare class with another, or write the weights as fixed numbers",
	disclosure.FewestPatients, disclosure.FewestHospitals)

// sizesBlock is the first sum.
func (o options) sizesBlock(appliesRules bool) block {
	encode := func(_ int, own ownColumn, v protocol.Vector) { own.encodeSizes(v) }
	return o.Scalers.columnsBlock(o.sizesWidth(), encode, func(_ state, sums []protocol.Vector) error {
		labels := o.Scalers.labels()
		if i := slices.IndexFunc(sums, func(sum protocol.Vector) bool { return sum[wordDiffers] != 0 }); i >= 0 {
			return otherColumnsError{i, labels[i]}
		}

		names := slices.Concat(o.Scalers...)
		for _, rule := range scalerRules {
			var refused, classes []string
			for i, sum := range sums {
				switch {
				case !appliesRules || !rule.refuses(sum):
				case names[i] == countsColumn:
					classes = append(classes, labels[i])
				default:
					refused = append(refused, labels[i])
				}
			}
			if classes != nil {
				return fmt.Errorf("the disclosure rules refuse %s: %s", listColumns(classes), rareClass)
			}
			if refused != nil {
				return fmt.Errorf("the disclosure rules refuse consilium.StandardScaler for %s: %s", listColumns(refused), rule.reason)
			}
		}
		return nil
	})
}

func listColumns(labels []string) string {
	const maxListed = 10
	if len(labels) > maxListed {
		labels = append(labels[:maxListed], fmt.Sprint(len(labels)-maxListed, " more"))
	}
	return words.And(labels)
}

// byPatient returns the columns of all scalers with their groups in patients instead of rows. Copies count as patients unless
// countsCopiesOnce is set.
func (in scalerInputs) byPatient(l tableLayout, countsCopiesOnce bool) (columns []ownColumn) {
	for _, fit := range in {
		patients, distinctPatients := l.patientCounter(fit.Rows), l.patientCounter(fit.Rows-fit.Copies)
		for _, c := range fit.Columns {
			distinct := distinctPatients(c.Uncommon - c.Copies)
			c.Uncommon = patients(c.Uncommon)
			if countsCopiesOnce {
				c.Uncommon = min(c.Uncommon, distinct)
			}
			if patients(int(c.Count)) < disclosure.FewestPatients {
				c.Uncommon = 0
			}
			if c.Differing != nil {
				c.Differing = new(patients(*c.Differing))
			}
			columns = append(columns, c)
		}
	}
	return columns
}

// RareColumns returns the scalers' columns in which few of the author's patients differ from the commonest value, unless all are 0. cfg is
// that of Inspect.
func (b *Bundle) RareColumns(cfg Config) (rare []RareColumn) {
	const minSharing = 5 // as for the levels of a drafted dictionary

	var unnamed scalerColumns
	for _, names := range b.scalerInputs.names() {
		unnamed = append(unnamed, make([]string, len(names)))
	}
	places := unnamed.labels()
	for i, c := range b.scalerInputs.byPatient(cfg.layout, true) {
		if c.Name != countsColumn && c.isNonZero() && c.Uncommon < minSharing {
			rare = append(rare, RareColumn{Name: c.Name, Place: places[i]})
		}
	}
	return rare
}

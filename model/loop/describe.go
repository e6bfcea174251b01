package loop

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/optimiser"
)

var torchNames = map[string]string{
	optimiser.Average:  "SGD",
	optimiser.Momentum: "SGD",
	optimiser.Nesterov: "Nesterov's SGD",
	optimiser.Adam:     "Adam",
	optimiser.AMSGrad:  "Adam",
	optimiser.RMSprop:  "RMSprop",
	optimiser.Adadelta: "Adadelta",
}

// Describe says, in up to three lines for the script's author, what was read.
func (l *Loop) Describe() string {
	length := "no epochs (--rounds applies)"
	if l.Epochs > 0 {
		length = words.Count(l.Epochs, "epoch")
	}
	parts := []string{length, l.describeBatches(), l.describeOptimiser()}
	if l.Sampler != nil {
		parts = append(parts, l.Sampler.describe())
	}
	if l.MaxGradNorm > 0 {
		parts = append(parts, fmt.Sprintf("gradients clipped to a norm of %g", l.MaxGradNorm))
	}

	text := "Read from the script: " + strings.Join(parts, "; ") + "."
	if l.Groups != nil {
		text += "\n" + l.describeRates() + "."
	}
	return text + l.describeBest()
}

// MinShare is the fewest examples that a hospital contributes to a batch: MIN_SHARE of the library.
const MinShare = 10

// DescribeAmong is Describe for so many hospitals, whose smallest shares may add up to more than the script's batch.
func (l *Loop) DescribeAmong(hospitals int) string {
	least := MinShare * hospitals
	if l.FullBatch || l.Batch == 0 || l.Batch >= least {
		return l.Describe()
	}
	return l.Describe() + "\n" + DescribeLargerBatch(fmt.Sprint("at least ", least), l.Batch, float64(least)/float64(l.Batch))
}

// LargerBatch begins the sentence of DescribeLargerBatch.
const LargerBatch = "Each hospital contributes ten examples or more"

// DescribeLargerBatch gives the real size of a batch, beside the one that was asked for.
func DescribeLargerBatch(size string, asked int, passes float64) string {
	return fmt.Sprintf("%s, so a batch has %s in place of %s, and an epoch makes %.1f passes over the examples.", LargerBatch, size,
		words.Thousands(asked), passes)
}

func (l *Loop) describeBatches() string {
	switch {
	case l.FullBatch:
		return "all examples in each batch"
	case l.Batch == 0:
		return "no batch size (--batch applies)"
	}
	return fmt.Sprintf("batches of %s over all hospitals", words.Thousands(l.Batch))
}

func (l *Loop) describeOptimiser() string {
	if l.Groups == nil {
		return "no optimiser (--optimiser and --rate apply)"
	}

	text := torchNames[l.Optimiser]
	if slices.ContainsFunc(l.Groups, func(g Group) bool { return g.Decay != 0 }) {
		text = "AdamW"
	}
	if l.Optimiser == optimiser.AMSGrad {
		text += " with amsgrad"
	} else if l.Momentum != 0 && l.Optimiser != optimiser.Adam {
		text += fmt.Sprintf(", momentum %g", l.Momentum)
	}
	if l.HasDecay() {
		text += ", weight decay " + l.listByGroup(func(g Group) float64 { return g.L2 + g.Decay })
	}
	if len(l.Groups) > 1 {
		text += fmt.Sprintf(", %d groups", len(l.Groups))
	}
	return text
}

func (l *Loop) describeRates() string {
	ratesIn := func(epoch int) string { return l.listByGroup(func(g Group) float64 { return g.RateIn(epoch) }) }
	if p := l.Plateau; p != nil {
		metric, _ := l.PlateauMetric([]string{"loss", l.bestName()})
		return fmt.Sprintf("Learning rate: %s, multiplied by %g after %s without a better test %s", ratesIn(0), p.Factor,
			words.Count(p.Patience+1, "epoch"), cmp.Or(metric, "metric"))
	}
	if !l.HasSchedule() {
		return "Learning rate: " + ratesIn(0) + " in every epoch"
	}

	// A few changes are all listed. Of many, the first two epochs show a warm-up, and the others the course.
	const maxListed = 5
	epochs := []int{0}
	for epoch := 1; epoch < l.Epochs && len(epochs) <= maxListed; epoch++ {
		if slices.ContainsFunc(l.Groups, func(g Group) bool { return g.RateIn(epoch) != g.RateIn(epoch-1) }) {
			epochs = append(epochs, epoch)
		}
	}
	preposition := "from"
	if len(epochs) > maxListed {
		epochs = slices.Compact([]int{0, 1, l.Epochs / 4, l.Epochs / 2, l.Epochs - 1})
		preposition = "in"
	}

	var parts []string
	for _, epoch := range epochs {
		parts = append(parts, fmt.Sprintf("%s %s epoch %d", ratesIn(epoch), preposition, epoch+1))
	}
	return "Learning rate: " + strings.Join(parts, ", ")
}

// listByGroup writes the groups' values of a setting as one number, or as their range.
func (l *Loop) listByGroup(setting func(Group) float64) string {
	var values []float64
	for _, g := range l.Groups {
		values = append(values, setting(g))
	}

	least, most := slices.Min(values), slices.Max(values)
	if least == most {
		return fmt.Sprintf("%.3g", most)
	}
	return fmt.Sprintf("%.3g to %.3g", least, most)
}

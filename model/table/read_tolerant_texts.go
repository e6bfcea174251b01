package table

import (
	"maps"
	"math"
	"slices"

	"consilium/model/formula"
)

// This file decides about unknown texts and classes for a network with tolerant = TRUE. A person decides only if the report has the line
// that mends an input, if they raise a doubt, or if an outcome may have a further class.

// maxUnknownOutcomes is the share of an outcome's smallest class that may have another value.
const maxUnknownOutcomes = 1. / 10

// dropUnknown makes gaps of an input's invalid values. In exact sums they must not form a level "other": two such levels that differ by one
// patient would pass the rule on groups, and reveal that patient's row.
func (t *target) dropUnknown() {
	if t.open != nil {
		t.replaceWhere(IsUnlisted, Unknown, func(x float64) float64 { return x })
	}
	if t.treatment == asInput {
		t.replaceWhere(func(x float64) bool { return IsInvalid(x) && !IsOutOfRange(x) }, Unknown,
			func(float64) float64 { return math.NaN() })
	}
}

// tolerateFindings turns the decisions on unknown texts into notes. It needs all variables, in order to evaluate the outcome.
func (o *loader) tolerateFindings() {
	for i := range o.report.Findings {
		f := &o.report.Findings[i]
		t := o.byName[f.Variable]
		switch {
		case f.unknownTexts == nil || t == nil || t.treatment == asDeclared:
			continue
		case t.open != nil:
			f.Message += ", and kept as unlisted"
		case f.Decide && f.proposed.hasSynonymOf(t.variable.Levels):
			continue
		case t.treatment == asInput && !o.mapping.Options.Tolerance.IsPrivate && o.doubtTexts(t, f):
			continue
		case t.treatment == asInput:
			f.Message += ", and counted as missing"
		case f.Decide && o.hasFewUnknown(t):
			f.Message += notUsed
		case f.Decide && t.treatment == asClasses && f.Hint != "":
			f.Hint += `, with "" for an unknown outcome. A further class has to be listed in the dictionary`
			continue
		default:
			continue
		}

		f.Decide = false
		if !isNotable(f.Rows, len(o.lines)) {
			f.Hint = ""
		}
	}
}

// hasSynonymOf reports whether one of the texts that five patients share is known to mean a level, as "ja" means "yes".
func (p proposal) hasSynonymOf(levels []string) bool {
	for text, level := range p.recode {
		if slices.Contains(levels, level) && areSynonyms(text, level) {
			return true
		}
	}
	return false
}

// judgeFurtherCodes reports the numbers that are none of an outcome's classes. Many of them may be this hospital's code for the event.
func (o *loader) judgeFurtherCodes(t *target, out *outliers) {
	if o.report.lenient || o.hasFewUnknown(t) {
		o.report.outOfRange(t, out)
		return
	}

	f := o.report.describeOutliers(t, out)
	f.Decide = true
	f.Hint = "if these are other codes for the outcome's classes, write recode." + tomlKey(t.name) + " in table.toml"
	o.report.add(f)
}

// hasFewUnknown reports whether an outcome's invalid values are too few to be a class, or this hospital's word for one.
func (o *loader) hasFewUnknown(t *target) bool {
	if t.plain != nil && slices.ContainsFunc(t.plain.invalid.texts, spellsNil) {
		return false
	}

	smallest := len(t.column.Values) - CountValues(t.column.Values, math.IsNaN)
	switch t.treatment {
	case asClasses:
		smallest = smallestClass(t.column)
	case asCompared:
		if event, ok := o.evaluateOutcome(o.mapping.Options.Tolerance.Event); ok {
			smallest = smallestClass(event)
		}
	}

	return AreStray(CountValues(t.column.Values, IsInvalid), smallest)
}

// AreStray reports whether an outcome's unknown values are few enough to be left out, given the rows of its smallest class.
func AreStray(unknown, smallest int) bool {
	return unknown < minSharers && smallest > 0 || float64(unknown) <= maxUnknownOutcomes*float64(smallest)
}

// smallestClass counts the rows of the rarest class, which may be 0. An outcome has at least two.
func smallestClass(c formula.Column) int {
	rows := map[float64]int{}
	for _, x := range c.Values {
		if !math.IsNaN(x) {
			rows[x]++
		}
	}

	if len(rows) < max(2, len(c.Levels)) {
		return 0
	}
	return slices.Min(slices.Collect(maps.Values(rows)))
}

package table

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/formula"
)

// Some exports have "yes" or nothing. A study would then use only that hospital's events, or fill its gaps with the commonest level,
// which may well be "yes". Only a person knows what the gaps mean.

// minWithoutEvent is the number of outcomes up to which a hospital may well have no event.
const minWithoutEvent = 50

// doubtLoneLevels asks about each binary variable that has many gaps, and only the level that an export would write out.
func (o *loader) doubtLoneLevels() {
	events := o.mapping.Options.Events
	outcomes := o.outcomeSources(events)
	for _, t := range o.targets {
		if t.variable == nil || t.plain == nil || o.isPrivateInput(t) { // the private model gives common gaps their own weight
			continue
		}

		// A flag in another coding seems to have one level, too. Recoding its gaps would hide that it is inverted.
		if _, ownCodes := t.otherCoding(); ownCodes != nil {
			continue
		}

		rows := len(t.column.Values)
		gaps := t.countRecordedGaps()
		if gaps < minSharers || !isNotable(gaps, rows) {
			continue
		}
		lone, other := t.loneLevel()
		texts := t.plain.gapTexts()
		isSettled := slices.ContainsFunc(texts, func(text string) bool { return o.mapping.Recode[t.name][text] != nil })
		if lone == "" || texts == nil || isSettled {
			continue
		}

		isDoubtful := mayBeTicked(lone, other) && rows-gaps >= minSharers
		if slices.Contains(outcomes, t.name) {
			isDoubtful = !t.isNonEvent(lone, events) || rows-gaps > minWithoutEvent
		}
		if !isDoubtful {
			continue
		}

		found := "has only the value " + tomlText(lone)
		if t.countUnlisted() > 0 {
			found += " among the dictionary's levels"
		}
		o.doubt(Finding{
			Variable: t.name,
			Message:  fmt.Sprintf("%s, and is empty in %s of %s", found, words.Thousands(gaps), words.Count(rows, "row")),
			Answers: []Answer{
				{"empty means " + tomlText(other), o.mapping.recodeLine(t.name, texts, other)},
				{"it means unknown", o.mapping.recodeLine(t.name, texts, "")},
			},
		})
	}
}

// isNonEvent reports whether a level of an outcome says that nothing has happened: by its meaning, or else as the reference level.
func (t *target) isNonEvent(level string, events []string) bool {
	switch {
	case areSynonyms(level, "no"), areSynonyms(level, "alive"):
		return true
	case areSynonyms(level, "yes"), areSynonyms(level, "dead"):
		return false
	}
	return slices.Index(t.variable.Levels, level) == 0 && slices.Contains(events, t.name)
}

// mayBeTicked reports whether an input's lone level is one that an export may write out, while it leaves the other empty.
func mayBeTicked(lone, other string) bool {
	return areSynonyms(lone, "yes") || areSynonyms(lone, "dead") || areSynonyms(other, "no") ||
		slices.Contains([]string{"none", "absent", "unchecked"}, strings.ToLower(other))
}

// countUnlisted counts a category's rows whose text is neither a level nor a word for a missing value.
func (t *target) countUnlisted() (rows int) {
	if t.variable.Levels == nil {
		return 0
	}

	for _, one := range t.plain.invalid.texts {
		if !meansMissing(one.text) {
			rows += one.rows
		}
	}
	return rows
}

// outcomeSources returns the variables in some outcomes, and those from which the dictionary computes them.
func (o *loader) outcomeSources(events []string) []string {
	var variables []string
	for _, text := range events {
		event, _ := formula.Parse(text) // the question reports a mistake
		for _, t := range o.called(event.Names()) {
			variables = append(variables, t.name)
		}
	}
	return o.dictionary.Only(variables).names()
}

// countRecordedGaps counts the rows that the export leaves without a value, and so not those in which one was replaced.
func (t *target) countRecordedGaps() (gaps int) {
	for row, x := range t.column.Values {
		if IsGap(x) && (t.fates == nil || t.fates[row] == Valid) {
			gaps++
		}
	}
	return gaps
}

// loneLevel returns the only level of a binary variable that any row has, and the other. Both are "" for any other variable. A draft makes
// a number of 0.0 and 1.0, with a wider range, so any number that is always 1 counts as binary.
func (t *target) loneLevel() (lone, other string) {
	v := t.variable
	low, high, _, _, present := extremes(t.column.Values)
	switch {
	case present == 0 || low != high || v.Date:
		return "", ""
	case len(v.Levels) == 2, slices.Equal(v.Levels, []string{"0", "1", "9"}) && low < 2:
		return v.Levels[int(low)], v.Levels[1-int(low)]
	case v.Levels == nil && (low == 1 && !v.excludes(0) || v.Range == [2]float64{0, 1} && v.Step == 1):
		return plainNumber(low), plainNumber(1 - low)
	}
	return "", ""
}

// gapTexts returns the ways in which a column writes nothing: an empty cell, or a word such as NA, which programs write for one.
func (in *input) gapTexts() (texts []string) {
	if in.hasEmpty {
		texts = append(texts, "")
	}
	for text, x := range in.known {
		if math.IsNaN(x) && surelyMissing(text) {
			texts = append(texts, text)
		}
	}
	for _, one := range in.invalid.texts {
		if surelyMissing(one.text) {
			texts = append(texts, one.text)
		}
	}

	slices.Sort(texts)
	return texts
}

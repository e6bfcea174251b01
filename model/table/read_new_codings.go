package table

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/words"
)

// New patients may have levels that the model has not learned, and are scored all the same. But if their file codes the model's own levels
// otherwise, whole classes get the predictions of another, so a person decides as in a study. A text counts if five patients share it.

// readsNewInputs is false for the outcome that is read afterwards, to score the predictions.
func (o *Options) readsNewInputs() bool { return o.isNew && o.only == "" }

// decideNewCodings turns the finding on a category's unknown texts into a decision, if these seem to stand for its levels.
func (o *loader) decideNewCodings() {
	for i := range o.report.Findings {
		f := &o.report.Findings[i]
		t := o.byName[f.Variable]
		if f.unknownTexts == nil || t.variable == nil || t.variable.Levels == nil || t.plain == nil || f.Decide && !o.mapping.Options.isNew {
			continue
		}

		var own []string
		for _, one := range f.unknownTexts {
			isConfirmed := slices.Contains(o.mapping.confirmed(t.name), one.text)
			if t.isTelling(one) && !isConfirmed && (!meansUnknown(one.text) || one.text == "-1") { // −1 and 1 are a usual coding
				own = append(own, one.text)
			}
		}

		v := t.variable
		meansLevel := func(text string) bool { // among open levels, a letter that the reader has left unlisted is a further one
			return (t.open == nil || len(text) > 1) && slices.ContainsFunc(v.Levels, func(level string) bool { return areSynonyms(text, level) })
		}
		hasNoLevel := CountValues(t.column.Values, math.IsNaN) == len(t.column.Values)

		meanings := map[string]string{}
		switch {
		case own == nil, v.NamesOnlyCentres(true):
			continue
		case t.hasShiftedCodes(f.unknownTexts):
			for code, text := range t.flagCodes() {
				if slices.Contains(t.column.Values, float64(code)) {
					meanings[text] = "…"
				}
			}
		case slices.ContainsFunc(own, meansLevel):
		case hasNoLevel && len(own) > 1 && len(own) <= len(v.Levels)+1 && (t.open == nil || v.mayBeCodedAs(own)): // as 1, 2 and 9 for F and M
		default:
			continue
		}

		own = own[:min(len(own), maxDraftedLevels)]
		for _, text := range own {
			meanings[text] = likelyLevel(text, v.Levels)
		}
		if meanings["1"] != "" && meanings["2"] != "" { // 1 means yes only beside 0
			meanings["1"] = "…"
		}
		*f = o.codingDecision(t, own, meanings)
	}
}

// mayBeCodedAs reports whether texts in place of all open levels are likelier codes for them than further levels, such as other diagnoses:
// the variable is a flag, or numbers stand for words, or words for numbers.
func (v *Variable) mayBeCodedAs(texts []string) bool {
	isFlag := len(v.Levels) == 2 && slices.ContainsFunc(v.Levels, func(level string) bool { return len(completeFlag(level)) == 2 })
	isWord := func(text string) bool {
		_, isNumber := parseAnyNumber([]byte(text), '.')
		return !isNumber
	}
	return isFlag || slices.ContainsFunc(v.Levels, isWord) != slices.ContainsFunc(texts, isWord)
}

// hasShiftedCodes reports whether a category's numbered codes seem to begin elsewhere, so that those which fit are misread: the code at
// one end is next to absent, and the number just beyond the other end is common. For a flag, any common number suffices.
func (t *target) hasShiftedCodes(unknown []*invalidText) bool {
	if _, own := t.otherCoding(); own != nil {
		return true
	}

	rows := map[int]int{} // by code
	for level, text := range t.variable.codes() {
		code, err := strconv.Atoi(text)
		if err != nil {
			return false
		}
		rows[code] = CountValues(t.column.Values, func(x float64) bool { return x == float64(level) })
	}

	low := sortedKeys(rows)[0]
	high := low // of the consecutive codes, without a 9 for "unknown"
	for _, code := range sortedKeys(rows) {
		if code == high+1 {
			high = code
		}
	}

	return low < high && slices.ContainsFunc(unknown, func(one *invalidText) bool {
		isStray := func(code int) bool { return rows[code] < minSharers && !isNotable(rows[code], one.rows) }
		x, isNumber := parseAnyNumber([]byte(one.text), t.plain.mark)
		return isNumber && one.enough() && x >= 0 && (x == float64(high+1) && isStray(low) || x == float64(low-1) && isStray(high))
	})
}

// decideNewFlag does the same for a flag that the dictionary has as a number. It precedes the replacement of numbers out of range.
func (o *loader) decideNewFlag(t *target) {
	if t.plain != nil && t.variable.Range == [2]float64{0, 1} && isCodedAs(t.column.Values, 1, 2) {
		o.report.add(o.codingDecision(t, []string{"2"}, map[string]string{"1": "…", "2": "…"}))
	}
}

// codingDecision asks for the meanings of some codes, of which the model lacks those in own. A meaning that is not evident is "…".
func (o *loader) codingDecision(t *target, own []string, meanings map[string]string) Finding {
	line := o.mapping.recodeLineOf(t.name, sortedKeys(meanings), meanings)
	levels := t.variable.Levels
	if levels == nil {
		levels = []string{"0", "1"}
	}
	return Finding{
		Decide:   true,
		IsCoding: true,
		Variable: t.name,
		Message: fmt.Sprintf("has %s, which the model lacks, so column %q seems to have another coding", words.And(tomlTexts(own)),
			t.plain.name),
		Hint:    fmt.Sprintf(`say whether each code means %s or missing (""): %s`, strings.Join(tomlTexts(levels), ", "), line),
		Answers: []Answer{{`these are their meanings, with "" for missing`, line}},
	}
}

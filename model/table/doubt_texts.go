package table

import (
	"math"
	"strings"
)

// A tolerant network fills in an input's unknown texts with the typical value. That is harmless for a few, but a frequent stage IV would
// spoil the risk of the commonest stage.

// doubtTexts turns the finding on an input's unknown texts into a doubt, and reports whether they are frequent enough for that.
func (o *loader) doubtTexts(t *target, f *Finding) bool {
	if !o.mapping.Options.AsksDoubts || o.isPrivateInput(t) { // the private model gives them an indicator
		return false
	}

	var shared []string
	unknown, inShared := f.Rows, 0
	for _, one := range f.unknownTexts {
		switch {
		case meansUnknown(one.text):
			unknown -= one.rows
		case one.enough():
			shared = append(shared, one.text)
			inShared += one.rows
		}
	}

	v := t.variable
	values := unknown + len(t.column.Values) - CountValues(t.column.Values, math.IsNaN)
	isMost := unknown >= minSharers && 2*unknown > values
	mayBeGrades := shared != nil && ShortCodes(v.Levels) != nil                 // further codes beside 0, 1, 2 and 9 matter however few have them
	isList := v.Levels == nil && t.plain != nil && o.formats[t.plain.at].isList // with one cell more or less, they might be decimals
	isFrequent := isNotable(inShared, values) || isList
	if !isMost && !isFrequent && !mayBeGrades || v.NamesOnlyCentres(isMost) {
		return false
	}

	if shared != nil {
		line := o.mapping.recodeLine(t.name, shared[:min(len(shared), maxDraftedLevels)], "…")
		f.Answers = []Answer{{`you know their meanings, with "" for missing`, line}}
	}
	f.Answers = append(f.Answers, Answer{"the study can do without this column", columnLine(t.name, "")})
	f.Hint = describeAnswers(f.Answers)
	if v.Levels != nil {
		f.Hint += ". If they are further levels, the dictionary has to list them"
	}
	*f = f.asDoubt()
	return true
}

// meansUnknown reports whether a word for a missing value cannot be a level as well, as "none" can.
func meansUnknown(text string) bool {
	return meansMissing(text) && !strings.EqualFold(text, "none") && !strings.EqualFold(text, "nil")
}

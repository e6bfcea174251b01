package outofrange

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/internal/model/na"
	"consilium/internal/model/reading"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// This file says what a network with tolerant = TRUE replaces. Tolerance must not hide a wrong column, so the doubts come first.

// Suspect is a variable that is replaced for so many patients that the table may have another unit, language or column.
type Suspect struct {
	Variable string
	Patients int
}

// Suspects returns those of some variables that are replaced for over a tenth of the patients with a value, unless these are very few.
func Suspects(t *table.Table, variables []string) (all []Suspect) {
	for _, v := range t.Dictionary.Entries(variables) {
		replaced := countFates(t, v.Name, reading.Fate.IsSuspect)
		if replaced < result.MinCount {
			continue
		}

		hasValue := func(row int) bool { return !math.IsNaN(t.Columns[v.Name][row]) || t.Replaced[v.Name][row].IsSuspect() }
		if 10*replaced > t.CountPatients(hasValue) {
			all = append(all, Suspect{v.Name, replaced})
		}
	}
	return all
}

// countFates counts the patients with a value of a variable whose fate passes a test.
func countFates(t *table.Table, variable string, is func(reading.Fate) bool) int {
	fates := t.Replaced[variable]
	if fates == nil {
		return 0
	}
	return t.CountPatients(func(row int) bool { return is(fates[row]) })
}

// fateSentences introduce the variables with each fate.
var fateSentences = []struct {
	fate reading.Fate
	text string
}{
	{reading.Dropped, "Where most numbers lie outside the study's range, all are replaced as if they were missing."},
	{reading.Unknown, "Answers that the study does not list are replaced as if they were missing."},
	{reading.Nearest, "Numbers outside the study's range are replaced by the nearest permitted number."},
	{reading.Code, "Codes such as 999 are replaced as if they were missing."},
	{reading.Limit, "Values such as “> 89” are replaced by that limit."},
	{reading.Recorded, "Outcomes outside the study's range are used as they are."},
}

// describeReplaced returns sentences for lay readers on the replaced values of some variables.
func describeReplaced(t *table.Table, variables []string) (sentences []string) {
	entries := t.Dictionary.Entries(variables)
	for _, s := range Suspects(t, variables) {
		v := entries[slices.IndexFunc(entries, func(e table.Entry) bool { return e.Name == s.Variable })]
		sentences = append(sentences, fmt.Sprintf("%s is replaced for %s of your %s. The study expects %s.",
			label(v), words.Thousands(s.Patients), words.Count(t.CountPatients(nil), "patient"), v.Values()))
	}
	for _, v := range entries {
		if IsAtBottom(t, v.Name) {
			sentences = append(sentences, fmt.Sprintf("%s: all your values lie at the very bottom of the study's range, %s.", label(v), v.Values()))
		}
	}
	if sentences != nil {
		sentences = append(sentences, "Your table may have another unit, language or column there. That would make the model wrong, so ask your data team.")
	}

	sentences = append(sentences, describeUnlistedCodes(t, entries)...)

	for _, f := range fateSentences {
		var counts []string
		for _, v := range entries {
			if n := countFates(t, v.Name, func(fate reading.Fate) bool { return fate == f.fate }); n > 0 {
				counts = append(counts, fmt.Sprintf("%s: %s.", label(v), words.Count(n, "patient")))
			}
		}
		if counts != nil {
			sentences = append(sentences, f.text+" "+strings.Join(counts, " "))
		}
	}
	return sentences
}

// describeUnlistedCodes warns of further codes beside listed ones such as 0, 1, 2 and 9. They may be the highest grades, and so matter
// however few patients have them.
func describeUnlistedCodes(t *table.Table, entries []table.Entry) (sentences []string) {
	for _, v := range entries {
		unlisted := countFates(t, v.Name, func(fate reading.Fate) bool { return fate == reading.Unknown })
		if levels := t.Dictionary.Find(v.Name).Levels; unlisted > 0 && na.ShortCodes(levels) != nil {
			sentences = append(sentences, fmt.Sprintf("%s: the study lists only the codes %s. Your table has others for %s.",
				label(v), words.And(levels), words.Count(unlisted, "patient")))
		}
	}

	if sentences == nil {
		return nil
	}
	return append(sentences, "If these are higher grades, the model would be wrong for them. The proposer can list them in the dictionary.")
}

// IsLoneLevel reports whether a finding warns of a binary input that a table may write as "yes" or nothing.
func IsLoneLevel(f table.Finding) bool {
	return f.Implausible && strings.HasPrefix(f.Message, reading.LoneLevel)
}

func label(v table.Entry) string { return words.Capital(cmp.Or(v.Label, v.Name)) }

// IsAtBottom reports the one sign of a larger unit that no range catches: creatinine in mg/dl fits a range of 0 to 900 µmol/l.
func IsAtBottom(t *table.Table, variable string) bool {
	const (
		minValues = 20
		minReach  = 0.02 // of the range
	)

	v := t.Dictionary.Find(variable)
	values := slices.DeleteFunc(slices.Clone(t.Columns[variable]), math.IsNaN)
	if v.Levels != nil || v.Date || len(values) < minValues {
		return false
	}
	largest := slices.Max(values)
	return largest > slices.Min(values) && largest-v.Range[0] < minReach*(v.Range[1]-v.Range[0])
}

package outofrange

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/table"
)

// This file tells lay readers what a network with tolerant = TRUE replaces. It names a column once for each cause, the doubts first.

// These sentences follow the lines that share a doubt.
const (
	adviceOnHeaps   = "Then import the table again. Otherwise such a code can make the model wrong."
	adviceOnColumns = "Your table may have another unit, language or column there. That would make the model wrong, so ask your data team."
	adviceOnCodes   = "If these are higher grades, the model would be wrong for them. The proposer can list them in the dictionary."
	adviceOnLevels  = RareLevels + " If yours are other words for these, ask your data team to recode them."
)

// fateSentences introduce the variables with each fate. brief follows a doubt about a single variable.
var fateSentences = []struct {
	fate        table.Fate
	text, brief string
}{
	{table.Dropped, "Where most numbers lie outside the study's range, all are replaced as if they were missing.", "All count as missing."},
	{table.Unknown, "Answers that the study does not list are replaced as if they were missing.", "Other answers count as missing."},
	{table.Nearest, "Numbers outside the study's range are replaced by the nearest permitted number.",
		"Numbers outside the range become the nearest permitted one."},
	{table.MissingCode, "Codes such as 999 are replaced as if they were missing.", ""},
	{table.AtLimit, "Values such as “> 89” are replaced by that limit.", ""},
	{table.AsRecorded, "Outcomes outside the study's range are used as they are.", ""},
}

// describeReplaced returns lines on the replaced values of some variables.
func describeReplaced(t *table.Table, variables []string) (lines []string) {
	parts := map[string][]string{} // by the sentence that follows or introduces them
	for _, v := range t.Dictionary.Entries(variables) {
		doubt, advice := describeDoubt(t, v)
		for _, f := range fateSentences {
			n := countFates(t, v.Name, func(fate table.Fate) bool { return fate == f.fate })
			count := fmt.Sprintf("%s: %s.", label(v), words.Count(n, "patient"))
			switch {
			case n == 0:
			case doubt != "" && f.brief != "":
				doubt += " " + f.brief
			case f.fate == table.Nearest && n <= maxSingle:
				parts[singleNumbers] = append(parts[singleNumbers], count)
			default:
				parts[f.text] = append(parts[f.text], count)
			}
		}

		if doubt != "" {
			parts[advice] = append(parts[advice], doubt)
		}
		if IsAtBottom(t, v.Name) {
			parts[adviceOnColumns] = append(parts[adviceOnColumns],
				fmt.Sprintf("%s: all your values lie at the very bottom of the study's range, %s.", label(v), v.Values()))
		}
	}

	for _, advice := range []string{adviceOnColumns, adviceOnHeaps, adviceOnCodes, adviceOnLevels} {
		if parts[advice] != nil {
			lines = append(append(lines, parts[advice]...), advice)
		}
	}
	introduce := func(text string) {
		if parts[text] != nil {
			lines = append(lines, text+" "+strings.Join(parts[text], " "))
		}
	}
	for _, f := range fateSentences {
		introduce(f.text)
	}
	introduce(singleNumbers)
	introduce(ownCentre)
	return lines
}

// describeDoubt returns the likeliest cause of a variable's replaced values, with the sentence that goes with it. Both are "" if the
// values are only the tails that any draft misses.
func describeDoubt(t *table.Table, v table.Entry) (doubt, advice string) {
	replaced := countFates(t, v.Name, table.Fate.IsSuspect)
	if replaced == 0 {
		return "", ""
	}

	var heap table.Finding
	if notes := t.Implausible([]string{v.Name}); slices.ContainsFunc(notes, IsReplacedHeap) {
		heap = notes[0]
	}
	suspects := Suspects(t, []string{v.Name})
	many := fmt.Sprintf("%s is replaced for %s of your %s. The study expects %s.", label(v), words.Thousands(replaced),
		words.Count(t.CountPatients(nil), "patient"), v.Values())
	code := fmt.Sprintf("%s %s. %s.", label(v), heap.Message, words.Capital(heap.Hint))

	switch levels := t.Dictionary.Find(v.Name).Levels; {
	case (suspects != nil || heap.Rows > 0) && namesOnlyCentres(t.Dictionary.Find(v.Name), 2*replaced > t.CountPatients(nil)):
		return many, ownCentre
	case heap.Rows > 0 && (suspects == nil || 2*heap.Rows > replaced):
		return code, adviceOnHeaps
	case heap.Rows > 0:
		return many + " " + code, adviceOnColumns

	// Further codes beside 0, 1, 2 and 9 may be the highest grades, and so matter however few patients have them.
	case table.ShortCodes(levels) != nil && 2*replaced <= t.CountPatients(nil):
		return fmt.Sprintf("%s: the study lists only the codes %s. Your table has others for %s.", label(v), words.And(levels),
			words.Count(replaced, "patient")), adviceOnCodes
	case suspects == nil:
		return "", ""
	case suspects[0].MayBeRare:
		return many, adviceOnLevels
	}
	return many, adviceOnColumns
}

package outofrange

import (
	"fmt"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/table"
)

// This file tells lay readers what a network with tolerant = TRUE replaces.

// fateSentences introduce the variables with each fate.
var fateSentences = []struct {
	fate table.Fate
	text string
}{
	{table.Dropped, "Where most numbers lie outside the study's range, all are replaced as if they were missing."},
	{table.Unknown, "Answers that the study does not list are replaced as if they were missing."},
	{table.Nearest, "Numbers outside the study's range are replaced by the nearest permitted number."},
	{table.MissingCode, "Codes such as 999 are replaced as if they were missing."},
	{table.AtLimit, "Values such as “> 89” are replaced by that limit."},
	{table.AsRecorded, "Outcomes outside the study's range are used as they are."},
}

// describeReplaced returns a line for each kind of replacement in some variables, with its counts.
func describeReplaced(t *table.Table, variables []string) (lines []string) {
	counts := map[string][]string{} // by the sentence that introduces them
	for _, v := range t.Dictionary.Entries(variables) {
		for _, f := range fateSentences {
			n := countFates(t, v.Name, func(fate table.Fate) bool { return fate == f.fate })
			sentence := f.text
			switch {
			case n == 0, f.fate == table.Unknown && t.Unlisted[v.Name] != nil: // an unlisted text is not replaced
				continue
			case f.fate.IsSuspect() && t.Dictionary.Find(v.Name).NamesOnlyCentres(2*n > t.CountPatients(nil)):
				sentence = ownCentre
			case f.fate == table.Nearest && n <= maxSingle:
				sentence = singleNumbers
			}
			counts[sentence] = append(counts[sentence], fmt.Sprintf("%s: %s.", label(v), words.Count(n, "patient")))
		}
	}

	introduce := func(sentence string) {
		if counts[sentence] != nil {
			lines = append(lines, sentence+" "+strings.Join(counts[sentence], " "))
		}
	}
	for _, f := range fateSentences {
		introduce(f.text)
	}
	introduce(singleNumbers)
	introduce(ownCentre)
	return lines
}

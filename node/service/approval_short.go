package service

import (
	"fmt"
	"regexp"
	"strings"

	"consilium/internal/base/words"
	"consilium/node/study"
	"consilium/node/study/proposal"
)

// tableDetails matches the rows and the checksum at the end of a snapshot's description.
var tableDetails = regexp.MustCompile(`(, [0-9,]+ rows?)? \([0-9a-f]{12}\)$`)

func linesOf(facts []study.Fact) (lines []Line) {
	for _, fact := range facts {
		lines = append(lines, Line{fact.Name, strings.Join(fact.Lines, "\n")})
	}
	return lines
}

// numbered returns a list whose items may have several lines.
func numbered(items [][]string) string {
	var lines []string
	for i, item := range items {
		lines = append(lines, fmt.Sprintf("%d. %s", i+1, strings.Join(item, "\n   ")))
	}
	return strings.Join(lines, "\n")
}

// describeDecisions is answersText in sentences, without one that the study's state repeats.
func describeDecisions(decisions []Decision, state string) string {
	byAnswer := map[string][]string{}
	for _, d := range decisions {
		byAnswer[d.answer()] = append(byAnswer[d.answer()], words.Name(d.Hospital))
	}

	var sentences []string
	for _, kind := range [][2]string{{"yes", "approved"}, {"no", "said no"}, {"-", "not decided"}} {
		names := byAnswer[kind[0]]
		sentence := fmt.Sprintf("%s %s %s", words.And(names), words.Plural(len(names), "has", "have"), kind[1])
		if names != nil && !strings.HasPrefix(state, sentence) {
			sentences = append(sentences, sentence+".")
		}
	}
	return strings.Join(sentences, " ")
}

// answer returns "yes", "no" or "-".
func (d Decision) answer() string {
	switch {
	case d.Stage == "" || d.Follows && !d.Begun: // no decision, or its node has declined by itself before the start
		return "-"
	case d.Stage == proposal.No:
		return "no"
	}
	return "yes"
}

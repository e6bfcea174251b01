package nnetcall

import (
	"maps"
	"slices"
	"strings"

	"consilium/internal/base/words"
)

// These options have a list of levels or names for each of several inputs.
const (
	Ordered  = "ordered"
	Merged   = "merged"
	MergedBy = "merged_by"
)

// ListOptions has all of them, in the order in which they are written.
var ListOptions = []string{Ordered, Merged, MergedBy}

// Lists has the values of these options, by option and then by input.
type Lists map[string]map[string][]string

// Options returns the options that list anything. The inputs are in quotes, because a draft treats a column differently once a question
// names it.
func (l Lists) Options() (options []Option) {
	for _, option := range ListOptions {
		var entries []string
		for _, input := range slices.Sorted(maps.Keys(l[option])) {
			if texts := l[option][input]; len(texts) > 0 {
				entries = append(entries, words.Literal(input)+" = "+vector(texts))
			}
		}
		if entries != nil {
			options = append(options, Option{option, "list(" + strings.Join(entries, ", ") + ")"})
		}
	}
	return options
}

func vector(texts []string) string {
	var literals []string
	for _, text := range texts {
		literals = append(literals, words.Literal(text))
	}
	return "c(" + strings.Join(literals, ", ") + ")"
}

// Lists is the inverse of [Lists.Options].
func (c Call) Lists() Lists {
	l := Lists{}
	for _, option := range ListOptions {
		l[option] = map[string][]string{}
		for _, entry := range c.Arguments[option].Args {
			if !isBinary(entry, "=") {
				continue
			}

			input := entry.Args[0].Text
			for _, text := range entry.Args[1].Args {
				l[option][input] = append(l[option][input], text.Text)
			}
		}
	}
	return l
}

package nnetcall

import (
	"regexp"
	"slices"
	"strconv"

	"consilium/model/analysis"
)

// SplitRows asks that the repetitions of a row are drawn for the test set separately.
var SplitRows = Option{"split", `"rows"`}

var adam = Option{"optimiser", `"adam"`}

// decidesOptimiser reports whether the call names its optimiser, or has local steps, which only plain gradient descent can take.
func (c Call) decidesOptimiser() bool { return c.Has("optimiser", "local_steps", "epochs") }

// Revision selects the current method of adaptive = TRUE.
var Revision = Option{"revision", strconv.Itoa(analysis.AdaptiveRevision)}

// OlderRevision matches that option with the value of a retired method.
var OlderRevision = regexp.MustCompile(`\brevision\s*=\s*[1-5](\.0*|L)?\b`)

// Renew returns a question of a new study with [Revision] in place of an older one.
func Renew(question string) string {
	if c, _ := Read(question); !c.IsTrue("adaptive") {
		return question
	}
	return OlderRevision.ReplaceAllString(question, Revision.String())
}

// Defaults returns the options that a question of a new study gets, if it is a network that allows and lacks them. They are written into
// its text, because a stored call that lacks them keeps its meaning.
func Defaults(question string, isPrivate, isOnShares bool) []Option {
	c, isNetwork := Read(question)
	switch {
	case isPrivate && c.IsTrue("adaptive") && !c.Has(Revision.Name):
		return []Option{Revision}
	case !isNetwork:
		return nil
	}

	var options []Option
	if c.Has("rate") && !isOnShares && !c.decidesOptimiser() { // a stored call with only a rate means plain gradient descent
		options = append(options, adam)
	}
	if isPrivate {
		return options
	}

	options = append(options, SplitRows)
	if !isOnShares && c.Option("optimiser") != "carried-lbfgs" { // which implies both
		options = append(options, Option{"redraw", "TRUE"}, Option{"fullest", "TRUE"})
	}
	return slices.DeleteFunc(options, func(o Option) bool { return c.Has(o.Name) })
}

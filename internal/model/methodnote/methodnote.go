// Package methodnote has the sentences about an nnet that describe its method, and so are much the same in every run. They are part of an
// answer's note, which JSON and the reports give whole. A terminal prints them only on request, lest they hide what concerns this run.
package methodnote

import (
	"regexp"
	"strings"
)

// These are formats. Each argument is a number or a word.
const (
	BestRound      = "This is the model after round %v of %v, which had the best %v."
	Optimism       = "The same test patients chose it, so its figures are slightly optimistic."
	ExpectedEvents = "In the %v set the model expects %.1f events, and %.0f were observed."
	RehearsalSplit = "This rehearsal tests on %.3g %% of the patients; a study always holds back about %v %%."
	StudySplit     = "Each hospital holds back about %v %% of its patients for testing, regardless of the argument test."
)

var anySentence = func() *regexp.Regexp {
	verb := regexp.MustCompile(`%(\\\.\d)?[vfg]`)
	var patterns []string
	for _, format := range []string{BestRound, Optimism, ExpectedEvents, RehearsalSplit, StudySplit} {
		pattern := verb.ReplaceAllLiteralString(regexp.QuoteMeta(format), `\S+`)
		patterns = append(patterns, strings.ReplaceAll(pattern, "%%", "%"))
	}
	return regexp.MustCompile(` ?(` + strings.Join(patterns, "|") + `)`)
}()

// Split divides a note into what is particular to its run, and the sentences of this package.
func Split(note string) (particular, method string) {
	particular = anySentence.ReplaceAllString(note, "")
	method = strings.Join(anySentence.FindAllString(note, -1), "")
	return strings.TrimSpace(particular), strings.TrimSpace(method)
}

package result

import "strings"

// This file has what programs need to know of an answer's note, so that none of them interprets its sentences.

// NoteFacts accompanies the text of a note.
type NoteFacts struct {
	// Method lists the note's sentences that describe the method, and so are much the same in every run. JSON and the reports give the
	// whole note, but a terminal prints these only on request, lest they hide what concerns this run.
	Method []string
	// Details lists further sentences that a short summary leaves out.
	Details []string
}

// OnMethod returns the sentences about the method as one text.
func (f NoteFacts) OnMethod() string { return strings.Join(f.Method, " ") }

// OnRun returns a note without its sentences about the method.
func (f NoteFacts) OnRun(note string) string { return without(note, f.Method) }

// InBrief is OnRun without the details.
func (f NoteFacts) InBrief(note string) string { return without(f.OnRun(note), f.Details) }

func without(note string, sentences []string) string {
	for _, sentence := range sentences {
		before, after, _ := strings.Cut(note, sentence)
		note = strings.TrimSuffix(before, " ") + after
	}
	return strings.TrimSpace(note)
}

package engine

import (
	"math"
	"strings"

	"consilium/model/analysis/result"
)

// AddNote appends a sentence to an answer's note, the remarks that are printed below its tables.
func AddNote(a *result.Answer, text string) { a.Note = strings.TrimSpace(a.Note + " " + text) }

// AddMethodNote is AddNote for sentences that are much the same in every run.
func AddMethodNote(a *result.Answer, text string) {
	if text != "" {
		AddNote(a, text)
		a.NoteFacts.Method = append(a.NoteFacts.Method, text)
	}
}

// AddDetail is AddNote for sentences that a short summary leaves out.
func AddDetail(a *result.Answer, text string) {
	if text != "" {
		AddNote(a, text)
		a.NoteFacts.Details = append(a.NoteFacts.Details, text)
	}
}

// Undefined is a figure that has no value. It is null in JSON.
var Undefined = result.Number(math.NaN())

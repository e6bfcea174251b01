package engine

import (
	"math"
	"strings"

	"consilium/model/analysis/result"
)

// AddNote adds a sentence to the note.
func AddNote(a *result.Answer, text string) { a.Note = strings.TrimSpace(a.Note + " " + text) }

// Undefined is a figure that has no value. It is null in JSON.
var Undefined = result.Number(math.NaN())

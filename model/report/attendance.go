package report

import (
	"fmt"
	"slices"

	"consilium/internal/base/words"
)

// Attendance says which hospitals were missing from which rounds of a study. Rounds are numbered from 0, as in the record's file.
type Attendance struct {
	Rounds  uint64    `json:"rounds"` // of the whole study
	Missing []Absence `json:"missing"`
}

// Absence is a run of consecutive rounds whose aggregates lack one hospital's patients.
type Absence struct {
	Hospital string `json:"hospital"`
	From     uint64 `json:"from"` // the first of these rounds
	To       uint64 `json:"to"`   // the last

	// FirstTrained and LastTrained are the rounds of a training among them, as curve.csv numbers them. They are 0 if there are none.
	FirstTrained int `json:"first_trained,omitempty"`
	LastTrained  int `json:"last_trained,omitempty"`
}

// maxRunsListed limits the runs of rounds that one sentence lists. results.json has all of them.
const maxRunsListed = 4

// Sentences describes each hospital's absences for readers. It returns nothing for a nil Attendance.
func (a *Attendance) Sentences() (sentences []string) {
	if a == nil {
		return nil
	}

	var described []string
	for _, absence := range a.Missing {
		if !slices.Contains(described, absence.Hospital) {
			described = append(described, absence.Hospital)
			sentences = append(sentences, a.describe(absence.Hospital))
		}
	}
	return sentences
}

// describe returns the sentences about one hospital's absences. Like the record's text, it counts steps from 1, and leaves the word
// round to a training.
func (a *Attendance) describe(hospital string) string {
	var runs, trained []string
	var missed uint64
	atEnd := false
	for _, run := range a.Missing {
		if run.Hospital != hospital {
			continue
		}
		missed = missed + run.To - run.From + 1
		atEnd = run.To+1 >= a.Rounds
		switch {
		case run.From == run.To:
			runs = append(runs, fmt.Sprintf("in step %d", run.From+1))
		case atEnd:
			runs = append(runs, fmt.Sprintf("from step %d on", run.From+1))
		default:
			runs = append(runs, fmt.Sprintf("in steps %d to %d", run.From+1, run.To+1))
		}

		switch {
		case run.FirstTrained < run.LastTrained:
			trained = append(trained, fmt.Sprintf("rounds %d to %d", run.FirstTrained, run.LastTrained))
		case run.FirstTrained > 0:
			trained = append(trained, fmt.Sprintf("round %d", run.FirstTrained))
		}
	}
	if len(runs) > maxRunsListed {
		runs = []string{runs[0], fmt.Sprintf("%d more times", len(runs)-1)}
		trained = nil
	}

	text := fmt.Sprintf("%s was missing %s (%d of %d steps).", words.Name(hospital), words.And(runs), missed, a.Rounds)
	if trained != nil {
		text += " That includes " + words.And(trained) + " of the training."
	}
	if atEnd {
		text += " Its patients are not in the last totals, such as those that test the model."
	}
	return text
}

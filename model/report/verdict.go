package report

import (
	"cmp"
	"fmt"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/nnetcall"
	"consilium/model/table"
)

// This file words the first lines of a network's results: how well it predicts, and whether joining has helped the reader.

// Headline returns a sentence on how well a network predicts. It returns "" for other answers, and if the model was not measured.
func Headline(a analysis.Answer) string { return headline(a, false) }

// headline with isBrief says of an AUC that was estimated through noise only that it is an estimate.
func headline(a analysis.Answer, isBrief bool) string {
	auc := a.Glance["auc"]
	tested := int(a.Glance["nobs.test"])
	switch {
	case a.Network == nil || testFigures(a) == "":
		return ""
	case !(auc > 0) || tested <= 0 && !isEstimated(a):
		return subject(a) + ": " + testFigures(a) + "."
	}

	text := fmt.Sprintf("AUC of %.2f", auc)
	if low, has := a.Glance["auc.conf.low"]; has {
		text += fmt.Sprintf(" (95 %% interval %.2f to %.2f)", low, a.Glance["auc.conf.high"])
	} else if low, has := a.Glance["auc.bound.low"]; has {
		text += fmt.Sprintf(" (from grouped scores, so the exact AUC is between %.2f and %.2f)", low, a.Glance["auc.bound.high"])
	}

	unit := "patient"
	switch {
	case isEstimated(a) && isBrief:
		return fmt.Sprintf("%s with an estimated %s.", subject(a), text)
	case isEstimated(a):
		return fmt.Sprintf("%s with an %s, %s.", subject(a), text, noisyOrigin(a))
	case a.Rows != nil && a.Rows.Patients > 0: // some have several
		unit = "row"
	}
	return fmt.Sprintf("%s with an %s, on %s held back for testing.", subject(a), text, words.Count(tested, unit))
}

// Summary returns the first sentences of a page: how well a network predicts, and under which guarantee. It returns nil for other answers.
func Summary(a analysis.Answer) []string { return summary(a, Headline(a)) }

func summary(a analysis.Answer, headline string) (sentences []string) {
	if headline != "" {
		sentences = append(sentences, headline)
	}
	if a.Network != nil && a.Privacy != nil {
		sentences = append(sentences, a.Privacy.Sentence())
	}
	return sentences
}

// Brief returns the lines of a network's short summary that its answer supplies. first says how well it predicts. last has whatever a
// reader must know before using it: the patients that it leaves out, its warnings and its guarantee.
func Brief(a analysis.Answer, d *table.Dictionary) (first string, last []string) {
	a = a.Protected()
	first = cmp.Or(headline(a, true), subject(a)+".")
	if a.Rows != nil && flow(a.Rows, d) != "" {
		last = append(last, strings.Map(visible, patients(a, d)))
	} else if a.Rows != nil {
		first += " The study had " + people(a.Rows) + "."
	}
	if note := a.NoteFacts.InBrief(a.Note); note != "" {
		last = append(last, strings.Map(visible, note))
	}
	return first, append(last, summary(a, "")...)
}

// subject returns "A regression predicts died = yes".
func subject(a analysis.Answer) string {
	call, _ := nnetcall.Read(a.Question)
	model := call.Model()
	if len(a.Network.Hidden) == 0 { // no curve was selected
		model = nnetcall.Regression
	}
	outcome := cmp.Or(a.Event, call.Outcome.String())
	if _, isSurvival := a.Glance["concordance"]; isSurvival && a.Event != "" {
		outcome = "the time to " + outcome
	}
	return words.Printable(words.Capital(model) + " predicts " + outcome)
}

package report

import (
	"cmp"
	"fmt"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/nnetcall"
)

// This file words the first lines of a network's results: how well it predicts, and whether joining has helped the reader.

// Headline returns a sentence with the AUC of a network's answer. It returns "" if there is none.
func Headline(a analysis.Answer) string {
	auc := a.Glance["auc"]
	tested := int(a.Glance["nobs.test"])
	if a.Network == nil || !(auc > 0) || tested <= 0 && !isEstimated(a) {
		return ""
	}

	text := fmt.Sprintf("%s with an AUC of %.2f", subject(a), auc)
	if low, has := a.Glance["auc.conf.low"]; has {
		text += fmt.Sprintf(" (95 %% interval %.2f to %.2f)", low, a.Glance["auc.conf.high"])
	} else if low, has := a.Glance["auc.bound.low"]; has {
		text += fmt.Sprintf(" (from grouped scores, so the exact AUC is between %.2f and %.2f)", low, a.Glance["auc.bound.high"])
	}

	if isEstimated(a) {
		return text + ", " + noisyOrigin(a) + "."
	}
	unit := "patient"
	if a.Rows != nil && a.Rows.Patients > 0 { // some have several
		unit = "row"
	}
	return fmt.Sprintf("%s, on %s held back for testing.", text, words.Count(tested, unit))
}

// Summary returns the first sentences of a page: how well a network predicts, and under which guarantee. It returns nil for other answers.
func Summary(a analysis.Answer) (sentences []string) {
	if a.Network == nil {
		return nil
	}

	if headline := Headline(a); headline != "" {
		sentences = append(sentences, headline)
	} else if figures := testFigures(a); figures != "" {
		sentences = append(sentences, subject(a)+": "+figures+".")
	}
	if a.Privacy != nil {
		sentences = append(sentences, a.Privacy.Sentence())
	}
	return sentences
}

// subject returns "A regression predicts died = yes".
func subject(a analysis.Answer) string {
	model := "A neural network"
	if len(a.Network.Hidden) == 0 {
		model = "A regression"
	}
	call, _ := nnetcall.Read(a.Question)
	outcome := cmp.Or(a.Event, call.Outcome.String())
	if _, isSurvival := a.Glance["concordance"]; isSurvival && a.Event != "" {
		outcome = "the time to " + outcome
	}
	return words.Printable(model + " predicts " + outcome)
}

package report

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/effects"
	"consilium/model/nnetcall"
	"consilium/model/table"
)

// Lead says how the text of a network begins. The zero value lists its test figures, and then its call.
type Lead struct {
	Lines []string // follow the figures

	IsHeadline bool // if --outcome has written the call, the first line says what the model predicts
	IsShort    bool // such a call is left out, and so is any long equation
}

// networkText is [Text] for the protected answer of an nnet. It has no notes on method.
func (l Lead) networkText(a analysis.Answer, d *table.Dictionary) string {
	call, _ := nnetcall.Read(a.Question)
	figures := testFigures(a)
	isHeadline := l.IsHeadline && call.IsGenerated() && figures != ""
	showsCall := !isHeadline || !l.IsShort

	var lines []string
	switch {
	case isHeadline:
		lines = append(lines, Headline(a))
		a.Title = ""
	case figures != "":
		lines = append(lines, cmp.Or(a.Title, "Result")+": "+figures+".")
		a.Title = ""
	}
	lines = append(lines, l.Lines...)

	if showsCall {
		lines = append(lines, titledQuestion(a))
	}
	if a.Rows != nil {
		lines = append(lines, patients(a, d))
	}
	if showsCall && a.Event != "" {
		lines = append(lines, event(a))
	}

	text := strings.Join(lines, "\n") + "\n"
	if learned := effects.Of(a); learned != nil {
		text += learned.Strongest()
	}
	if particular := a.NoteFacts.OnRun(a.Note); particular != "" {
		text += "\n" + particular + "\n"
	}
	return text
}

// testFigures returns a network's figures with the size of its test set, or "" if it was not tested.
func testFigures(a analysis.Answer) string {
	const size = "nobs.test"
	isEstimated := isEstimated(a)
	tested, isKnown := a.Glance[size]
	a.Glance = maps.Clone(a.Glance)
	delete(a.Glance, size)

	// A private network that holds nobody back estimates its figures, of which two decimals mean something.
	if isEstimated {
		return noisyFigures(a)
	}

	figures := listGlance(a)
	if figures != nil && isKnown {
		unit := "patient"
		if a.Rows != nil && a.Rows.Patients > 0 {
			unit = "row"
		}
		figures = append(figures, fmt.Sprintf("on %s held back for testing", words.Count(int(tested), unit)))
	}
	return strings.Join(figures, ", ")
}

// noisyFigures is testFigures for figures that were estimated from the training patients. It changes a.Glance.
func noisyFigures(a analysis.Answer) string {
	for _, name := range []string{"accuracy", "auc", "r.squared"} {
		if value, has := a.Glance[name]; has {
			a.Glance[name] = analysis.Number(math.Round(float64(value)*100) / 100)
		}
	}

	figures := listGlance(a)
	if within, has := a.Glance["within"]; has {
		figures = append(figures, fmt.Sprintf("off by less than %s for %.0f %% of the patients (one typical value for all: %.0f %%)",
			words.Significant(float64(a.Glance["tolerance"]), 3), 100*within, 100*a.Glance["within.constant"]))
	}
	if figures == nil {
		return ""
	}
	return strings.Join(figures, ", ") + ", " + noisyOrigin(a)
}

// noisyOrigin says where such figures come from. Not all methods that stored no guarantee have corrected them.
func noisyOrigin(a analysis.Answer) string {
	const origin = "estimated through noise from the training patients"
	if a.Privacy == nil {
		return origin
	}
	return origin + " and corrected for overfitting"
}

// isEstimated reports whether an answer is that of a private network that has held nobody back. Its JSON lacks Rows.About.
func isEstimated(a analysis.Answer) bool {
	tested, isKnown := a.Glance["nobs.test"]
	return isKnown && tested == 0 && (a.Privacy != nil || a.Rows != nil && a.Rows.About)
}

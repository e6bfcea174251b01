package report

import (
	"fmt"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/fitted"
	"consilium/model/nnetcall"
)

// A private lm or glm at ε = 3 is usually answered from so many patients on, of whom so many are in the rarer class.
const (
	minPrivatePatients = 2000
	minPrivateEvents   = 200
)

// describeShrinkage says that a private model's coefficients are no estimates of effects, and gives the question that estimates them.
func describeShrinkage(a analysis.Answer) string {
	call, _ := nnetcall.Read(a.Question)
	isLarge := a.Model.Patients >= minPrivatePatients

	var form string
	var isPrivate bool
	switch a.Model.Scale {
	case fitted.Hazard:
		form = "coxph(%s ~ INPUTS)"
	case fitted.Class:
		form = "multinom(%s ~ INPUTS)"
	case fitted.Value:
		form, isPrivate = "lm(%s ~ INPUTS)", isLarge
	default:
		rate := float64(a.Glance["risk.observed"])
		form, isPrivate = "glm(%s ~ INPUTS, binomial)", isLarge && min(rate, 1-rate)*float64(a.Model.Patients) >= minPrivateEvents
	}

	study, flags := "an exact study, without noise,", "--ask "+words.Shell(fmt.Sprintf(form, call.Outcome))
	if isPrivate {
		study, flags = "a private study", flags+" --privacy 3"
	}
	return fmt.Sprintf("This is a shrunken formula for prediction; to estimate effects with intervals, propose %s of INPUTS that you "+
		"have chosen beforehand:\n  %s", study, flags)
}

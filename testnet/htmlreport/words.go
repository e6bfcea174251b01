package htmlreport

import (
	"fmt"

	"consilium/internal/base/words"
	"consilium/protocol/protocoltest"
)

const modeSim = "sim"

// modes say what was real in a test.
var modes = map[string]string{
	"inprocess": "All ran in one program on one machine, and talked over real connections.",
	"process":   "Each ran as a program of its own on one machine, and was really killed, frozen or cut off.",
	"virtual":   "The real program ran at each; the network between them and its times were simulated.",
	modeSim:     "Only the rules by which they work together ran, in simulated time, without a network.",
}

// faultTerms explains the kinds of faults that occurred.
func faultTerms(was func(kind string) bool) (terms []fact) {
	for _, kind := range protocoltest.All {
		if was(kind.Name) {
			terms = append(terms, fact{words.Capital(kind.Noun), kind.Means})
		}
	}
	return terms
}

// phaseWords say what hospitals do in a phase of a round.
var phaseWords = map[string]string{
	"describe": "make sure that all compute the same. Meanwhile each learns from its own patients.",
	"commit":   "put what they learned under seal, so that nobody can change it after seeing the others’.",
	"deal":     "hand their numbers out, hidden: no other hospital can read them.",
	"check":    "ask again for what did not arrive.",
	"attest":   "confirm what has arrived.",
	"mask":     "cover their numbers with random ones that cancel out in the total.",
	"agree":    "agree whose numbers go into the total.",
	"open":     "open the total, and nothing else.",
	"combine":  "compare the total: all must have the same.",
	"done":     "keep in touch, and reconnect with any hospital that returns.",
}

// checkWords has, for each check of the verifier, a title and an explanation for lay readers.
var checkWords = map[string][2]string{
	"one set in every round": {"All agreed whose numbers count", "In each round every hospital opened a total over the same hospitals."},
	"every sum is the plain sum of its set": {
		"Every total is exact",
		"The test knows all numbers, which no hospital does. It added them up itself and compared.",
	},
	"one model everywhere": {"All have the same result", "Every hospital that was there in the end holds the same model, bit for bit."},
	"the nodes end with the weights of the simulated run": {
		"The result is that of the simulation",
		"Real hospitals added up the same sets as a simulated run, and came to the same model, bit for bit.",
	},
	"one result everywhere": {"All have the same result", "Every hospital that was there in the end holds the same result, bit for bit."},
	"every fault lasted as planned": {
		"The faults happened as planned",
		"Each lasted as long as the plan says, unless the study ended first or could not go on.",
	},
	"one end everywhere": {"The study ended for all alike", "No hospital went on with something that the others had given up."},
	"whoever is named has lied": {"Nobody is accused wrongly",
		"Hospitals keep signed proof against those that lie. None of it accuses an honest hospital."},
	"the model is that of the same training in the clear": {
		"The result is that of ordinary training",
		"The test trained once more on all patients in one table, and compared.",
	},
	"with the same roundings in the clear, it is the same bit for bit": {
		"It is the same to the last digit",
		"Rounded as the hospitals rounded, ordinary training gives the very same numbers.",
	},
}

func explainCheck(c Check) finding {
	sentences, known := checkWords[c.Name]
	if !known {
		sentences[0] = words.Capital(c.Name)
	}
	return finding{OK: c.OK, Title: sentences[0], Text: sentences[1], Detail: c.Detail}
}

// terms are explained on every page.
var terms = []fact{
	{"Round", "Each hospital computes something from its own patients, and together they compute one total. Learning takes many rounds."},
	{"Total", "The sum of what some hospitals computed. It is all that anybody sees of the others’ numbers."},
	{"Exact", "Each total is, to the last digit, what somebody would get who saw all numbers and added them up."},
}

func percent(share *float64) string {
	if share == nil {
		return "–"
	}
	return fmt.Sprintf("%.1f %%", 100**share)
}

func formatNumber(value *float64) string {
	if value == nil {
		return "–"
	}
	return fmt.Sprintf("%.4g", *value)
}

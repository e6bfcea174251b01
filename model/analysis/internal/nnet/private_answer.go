package nnet

import (
	"context"
	"fmt"
	"math"

	"consilium/internal/base/words"
	"consilium/model"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/fit"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/privacy"
	"consilium/model/table"
)

// GuaranteeOf returns the ε and δ of a private training, or nil if its state lacks them.
func GuaranteeOf(state engine.State) *privacy.Guarantee {
	if v := state[keyEpsilon]; len(v) == 2 && v[0] > 0 && v[0] <= math.MaxFloat64 && v[1] > 0 && v[1] < 1 {
		return &privacy.Guarantee{Epsilon: v[0], Delta: v[1]}
	}
	return nil
}

func describeNoise(state engine.State) string {
	stated := ""
	if g := GuaranteeOf(state); g != nil {
		stated = " (" + g.String() + ")"
	}
	return "Noise protects each patient" + stated + ": the model and all joint figures contain it."
}

// addPrivateResults adds the noisy figures of the test patients to an answer, and says what noise and clipping have done.
func (n Network) addPrivateResults(a *result.Answer, state engine.State) {
	e := n.chosenRecord(state).evaluation
	a.Rows = &result.Rows{Used: int(trainingRows(state) + e[evalPatients]), About: true}
	for name, value := range n.metrics(state, e) {
		a.Glance[name] = result.Number(value)
		a.Glance["nobs.test"] = result.Number(e[evalPatients])
	}

	engine.AddNote(a, describeNoise(state)+" Convergence is not checked.")
	if n.Test > 0 && e[evalPatients] == 0 {
		engine.AddNote(a, "There are too few test patients to measure anything through the noise.")
	}

	var unresolved []string
	for _, j := range state[keyUnresolved] {
		// The index after the last column is that of a numeric outcome.
		unresolved = append(unresolved, append(n.Design.Names(), n.Outcome.Name)[int(j)])
	}
	if unresolved != nil {
		engine.AddNote(a, fmt.Sprintf("The spread of %s is too small for the declared range to be measured with this noise, which "+
			"weakens the model: narrow the ranges in the dictionary.", words.And(unresolved)))
	}

	if n.Linear {
		engine.AddNote(a, "Clipping each patient's gradient pulls the predictions from the mean towards the median, and large errors "+
			"count less in the mean squared error.")
	} else {
		engine.AddNote(a, "Clipping each patient's gradient biases the predicted risks, and those of a rare outcome can be far too low: "+
			"calibrate the model on other patients before you read its output as a risk.")
	}

	if risks := testRisksOf(state); !risks.hidden {
		a.Glance["risk.expected"] = result.Number(risks.expected)
		a.Glance["risk.observed"] = result.Number(risks.observed)
		engine.AddNote(a, fmt.Sprintf("In the test set its mean risk is %.1f %%, and %.1f %% had the event; the noise moves "+
			"each figure by up to about %.1f points.", 100*risks.expected, 100*risks.observed, 100*num.Z95*risks.noise))
	}
	engine.AddMethodNote(a, n.describeSplit())
}

// Cost compares the chosen network with one that was trained in as many rounds without sampling, clipping and noise, by their exact
// figures on all test patients. It is for a rehearsal, in which one person holds all tables. It returns "" if either is missing.
func (n Network) Cost(state engine.State, usable []*table.Table) string {
	if n.Test == 0 || n.refusal(state) != "" {
		return ""
	}

	var divided []*table.Table
	for _, rows := range usable {
		own := *rows
		// The split is fixed here, since the plain network would draw other test patients.
		own.HeldBack = n.heldBack(rows)
		divided = append(divided, &own)
	}

	plain := n.Baseline()
	plain.IsPrivate = false
	trained := plain.trainBaseline(context.Background(), divided...)
	if trained == nil || plain.refusal(trained) != "" {
		return ""
	}

	return fmt.Sprintf("Only this rehearsal can show the exact test figures: %s with privacy, and %s without.",
		n.exactFigures(state, divided), plain.exactFigures(trained, divided))
}

// exactFigures describes the chosen network on the pooled test sets.
func (n Network) exactFigures(state engine.State, tables []*table.Table) string {
	state = state.With(fit.KeyWeights, n.chosen(state)...)

	sums := make([]float64, evalLength)
	var scores []float64
	var events []float64
	for _, rows := range tables {
		test := n.testSet(rows)
		for i, x := range n.evaluate(state, test) {
			sums[i] += x
		}
		own, outcomes := n.predict(state, test)
		scores = append(scores, own...)
		events = append(events, outcomes...)
	}

	name := n.metricNames()[1]
	text := fmt.Sprintf("%s %.4g", name, n.metrics(state, sums)[name])
	if !n.isBinary() {
		return text
	}

	times := make([]float64, len(events)) // the AUC is the concordance if all events come first
	expected := 0.0
	for i, score := range scores {
		times[i] = 1 - events[i]
		expected += model.Sigmoid(score)
	}
	concordant, pairs := concordantPairs(scores, times, events)
	auc := concordant / max(1, pairs)
	return fmt.Sprintf("%s, AUC %.3f and %.0f expected events for %.0f observed", text, auc, expected, num.Sum(events))
}

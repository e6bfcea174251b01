package testnet

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/nnetcall"
	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/testnet/reference"
)

// comparePrivately is compareAlone for a network with adaptive = TRUE, whose final state is saved. It adds the exact model of all
// hospitals. It is empty for other questions.
func (q *questions) comparePrivately(ctx context.Context, saved analysis.Known) modelComparison {
	exact := q.exactNetwork()
	if exact == nil || exact.Weights() > reference.MaxComparedWeights {
		return modelComparison{}
	}

	_, test := reference.Split(q.Tables)
	private, isTrained := q.private.EvaluateLearned(saved, test)
	if !isTrained {
		return modelComparison{}
	}

	exact = exact.Cached(q.Tables...).Baseline()
	known := reference.Train(ctx, exact, q.Tables...)
	joint, isTested := exact.EvaluatePooled(known, q.Tables...)[0]
	if !isTested {
		return modelComparison{}
	}

	unit := "patient"
	if slices.ContainsFunc(q.Tables, func(t *table.Table) bool { return t.CountPatients(nil) < t.Rows }) {
		unit = "row"
	}
	rows := [][]string{{"", unit + "s"}}
	var models []curve.Point
	total := 0
	for i, own := range q.Tables {
		examples := exact.EvaluateHere(known, own)[0].Examples
		total += examples
		rows = append(rows, []string{q.Names[i] + " alone", words.Thousands(examples)})
		models = append(models, exact.EvaluatePooled(exact.TrainAlone(ctx, own), q.Tables...)[0])
	}
	rows = append(rows, []string{"all together, exact", words.Thousands(total)})
	rows = append(rows, []string{"all together, private", words.Thousands(total + private.Tested)})
	addMetrics(rows, append(models, joint, private))

	return modelComparison{fmt.Sprintf("On the %s of all hospitals", words.Count(joint.Tested, "test "+unit)), rows,
		"The last row is the saved model. It has learned from all patients, so each is scored without their own influence."}
}

// exactNetwork returns the network of an adaptive call as --exact would train it, or nil.
func (q *questions) exactNetwork() analysis.Together {
	call, _ := nnetcall.Only([]string{q.Questions[0].Text})
	if q.private == nil || !call.IsTrue("adaptive") || call.Has("subset") || q.study.Complete != nil {
		return nil
	}

	term := call.Outcome.String()
	inputs := q.Questions.Variables()[1:] // only their number counts
	text := outcome.Write(outcome.Request{Term: term, Inputs: inputs, HasHiddenLayer: call.Has("hidden")}).Text
	text = strings.Replace(text, term+" ~ .", term+" ~ "+call.Inputs.String(), 1)

	exact, err := analysis.Ask(text, analysis.Context{Dictionary: withObservedRanges(q.Tables), Exact: true})
	if err != nil { // as for an input that the dictionary computes from several
		return nil
	}
	return analysis.Together{exact}.Unlimited()
}

// withObservedRanges returns the tables' dictionary with ranges in place of those that a private draft lacks. Exact sums would lose the
// digits of small numbers otherwise.
func withObservedRanges(tables []*table.Table) *table.Dictionary {
	d := *tables[0].Dictionary
	d.Variables = slices.Clone(d.Variables)
	for i, v := range d.Variables {
		var values []float64
		for _, t := range tables {
			values = append(values, t.Columns[v.Name]...)
		}
		if values = slices.DeleteFunc(values, math.IsNaN); v.Range == table.NoRange && len(values) > 0 {
			d.Variables[i].Range = [2]float64{slices.Min(values) - 1, slices.Max(values) + 1}
		}
	}
	return &d
}

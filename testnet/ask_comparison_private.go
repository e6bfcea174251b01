package testnet

import (
	"context"
	"fmt"
	"math"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/nnetcall"
	"consilium/model/table"
	"consilium/node/rounds"
	"consilium/protocol"
	"consilium/testnet/reference"
)

// comparePrivately is compareAlone for a network with adaptive = TRUE, and adds the exact model of all hospitals. Such a network holds
// nobody back, so it is trained again without the test patients. It returns "" for other questions.
func (q *questions) comparePrivately(ctx context.Context) string {
	exact := q.exactNetwork()
	if exact == nil || exact.Weights() > reference.MaxComparedWeights {
		return ""
	}

	train, test := reference.Split(q.Tables)
	exact = exact.Cached(q.Tables...).Baseline()
	known := reference.Train(ctx, exact, q.Tables...)
	joint, isTested := exact.EvaluatePooled(known, q.Tables...)[0]
	if !isTested {
		return ""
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
		models = append(models, exact.EvaluatePooled(reference.Train(ctx, exact, own), q.Tables...)[0])
	}
	rows = append(rows, []string{"all together, exact", words.Thousands(total)})
	models = append(models, joint)

	remark := "For this table the private model was trained again without the test patients. The saved one has learned from all.\n"
	if private, isTrained := q.Questions.EvaluatePooled(q.trainAgain(ctx, train), test...)[0]; isTrained {
		rows = append(rows, []string{"all together, private", words.Thousands(total)})
		models = append(models, private)
	} else {
		remark = "The private model is missing here, since too few patients remain without the test patients.\n"
	}
	addMetrics(rows, models)
	return comparisonText(fmt.Sprintf("On the %s of all hospitals", words.Count(joint.Tested, "test "+unit)), rows) + remark
}

// exactNetwork returns the network of an adaptive call as it would be trained without privacy, or nil.
func (q *questions) exactNetwork() analysis.Together {
	call, _ := nnetcall.Only([]string{q.Questions[0].Text})
	if q.private == nil || !call.IsTrue("adaptive") || call.Has("subset") || q.study.Complete != nil {
		return nil
	}

	options := []nnetcall.Option{
		{Name: "decay", Value: "1"}, {Name: "missing", Value: `"typical"`}, {Name: "optimiser", Value: `"carried-lbfgs"`},
	}
	if call.Has("hidden") {
		options = append(options, nnetcall.Option{Name: "hidden", Value: call.Option("hidden")})
	}
	text := nnetcall.Write(call.Outcome.String()+" ~ "+call.Inputs.String(), options, nil)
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

// trainAgain trains the private network on other tables, with the noise that the nodes would add. It returns nil if that fails.
func (q *questions) trainAgain(ctx context.Context, tables []*table.Table) (known analysis.Known) {
	plain := q.plain()
	plain.Work = func(p protocol.Party) rounds.Work {
		return rounds.PrivateNetwork{Network: q.private, Rows: tables[p-1]}
	}
	var all []protocol.Party
	for i := range tables {
		all = append(all, protocol.Party(i+1))
	}

	state, err := plain.Work(1).Start()
	for plain.Number = 1; err == nil && ctx.Err() == nil; plain.Number++ {
		if err = known.UnmarshalBinary(state); err == nil && q.private.Next(known) == 0 {
			return known
		}
		_, state, err = plain.Round(state, all)
	}
	return nil
}

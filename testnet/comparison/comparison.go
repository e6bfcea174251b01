// Package comparison words the table of each hospital alone and all together, with which a demo and a testnet's page end. Package
// reference computes its figures.
package comparison

import (
	"fmt"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/table"
	"consilium/testnet/reference"
)

// Table has a row for each model, after its head. The zero value has none.
type Table struct {
	Caption string
	Rows    [][]string
	Note    string
}

type metric struct{ name, label string }

// metrics are the columns that a table can have.
var metrics = []metric{
	{"loss", "loss"}, {"accuracy", "accuracy"}, {"auc", "AUC"}, {"concordance", "concordance"}, {"mse", "MSE"}, {"r.squared", "R²"},
}

// Study is a finished training of a single question's network.
type Study struct {
	Network analysis.Together
	State   analysis.Known
	Names   []string
	Tables  []*table.Table
}

// Suits reports whether the network is small enough to be trained again for a table. The private method costs no more than its study.
func (s Study) Suits() bool {
	return s.Network.IsAdaptive() || !s.Network.TrainsPrivately() && s.Network.Weights() <= reference.MaxComparedWeights
}

// Joint returns the figures of the study's model. Their Tested is 0 if there is none, or no patient to score it on.
func (s Study) Joint() curve.Point { return s.Network.EvaluatePooled(s.State, s.Tables...)[0] }

// Table compares those figures with the baselines.
func (s Study) Table(joint curve.Point, b *reference.NetworkBaselines) Table {
	unit := "patient"
	if slices.ContainsFunc(s.Tables, func(t *table.Table) bool { return t.CountPatients(nil) < t.Rows }) {
		unit = "row"
	}

	t := Table{Rows: [][]string{{"", unit + "s"}}}
	has := func(name string) bool { _, isMeasured := joint.Metrics[name]; return isMeasured }
	needsLoss := has("accuracy") && !has("auc") // always naming the commonest of several classes has about the same accuracy
	measured := slices.DeleteFunc(slices.Clone(metrics), func(m metric) bool { return !has(m.name) || m.name == "loss" && !needsLoss })
	for _, m := range measured {
		t.Rows[0] = append(t.Rows[0], m.label)
	}
	add := func(name string, model curve.Point) {
		row := []string{name, words.Thousands(model.Examples)}
		for _, m := range measured {
			row = append(row, curve.Format(model.Metrics, m.name))
		}
		t.Rows = append(t.Rows, row)
	}

	for i, alone := range b.Alone {
		add(s.Names[i]+" alone", alone)
	}
	if s.Network.IsAdaptive() {
		add("all together, no noise", b.Pooled)
		add("all together, private", joint)
		t.Caption = fmt.Sprintf("On the %s of all hospitals", words.Count(joint.Tested, unit))
		t.Note = "All models are trained by the same method. Only the last, which is the study's, has noise.\n" +
			"Each patient is scored as if left out of the training."
		return t
	}

	joint.Examples = s.meanExamples()
	add("all together", joint)
	t.Caption = fmt.Sprintf("On the %s of all hospitals", words.Count(joint.Tested, "test "+unit))
	if total := b.Pooled.Examples; joint.Examples < total {
		t.Caption += fmt.Sprintf(" (a round of training had %s of the %s, on average)", words.Thousands(joint.Examples), words.Count(total, unit))
	}
	return t
}

// meanExamples returns the mean number of examples in the sums of the training.
func (s Study) meanExamples() int {
	var examples, sums int
	for _, p := range s.Network.Trainings(s.State)[0].Curve {
		if p.Round > 0 {
			examples += p.Examples
			sums++
		}
	}
	return (examples + sums/2) / max(1, sums)
}

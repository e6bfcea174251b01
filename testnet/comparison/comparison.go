// Package comparison words the table of each hospital alone and all together, with which a demo and a testnet end. Package reference
// computes its figures.
package comparison

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"text/tabwriter"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/table"
	"consilium/testnet/reference"
)

// Table compares the joint model with each hospital's own. Its JSON is a contract of the command line.
type Table struct {
	Verdict  string  `json:"verdict"` // whether joining has paid
	Caption  string  `json:"caption"` // the patients on whom all models are scored
	Alone    []Model `json:"alone"`
	Together []Model `json:"together"`
	Note     string  `json:"note,omitempty"`

	Rows  [][]string `json:"-"` // a head, and a row for each model
	brief [][]string // likewise with one metric, and one row for all hospitals alone
}

// Model is a row of a table.
type Model struct {
	Name     string             `json:"name"`
	Examples int                `json:"examples"` // from which it has learned
	Metrics  map[string]float64 `json:"metrics"`
}

type metric struct {
	name, label string
	isError     bool // lower is better
}

// metrics are the columns that a table can have. The last that it has decides whether joining has paid.
var metrics = []metric{
	{"accuracy", "accuracy", false}, {"loss", "loss", true}, {"mse", "MSE", true},
	{"auc", "AUC", false}, {"concordance", "concordance", false}, {"r.squared", "R²", false},
}

// NewModel returns a row with those figures of a model that a table can show.
func NewModel(name string, p curve.Point) Model {
	m := Model{name, p.Examples, map[string]float64{}}
	for _, column := range metrics {
		if x, has := p.Metrics[column.name]; has && math.Abs(x) <= math.MaxFloat64 { // JSON has no other numbers
			m.Metrics[column.name] = x
		}
	}

	// Classes need their loss unless they have an AUC: always naming the commonest has about the same accuracy.
	_, hasClasses := m.Metrics["accuracy"]
	if _, hasAUC := m.Metrics["auc"]; hasAUC || !hasClasses {
		delete(m.Metrics, "loss")
	}
	return m
}

// New returns the table of some models, or nil if joint, which is among together, has no figures. unit is "patient" or "row".
func New(caption, unit string, alone, together []Model, joint Model) *Table {
	columns := slices.DeleteFunc(slices.Clone(metrics), func(m metric) bool { _, has := joint.Metrics[m.name]; return !has })
	if len(columns) == 0 {
		return nil
	}

	rows := func(columns []metric, models []Model) [][]string {
		rows := [][]string{{"", unit + "s"}}
		for _, m := range models {
			rows = append(rows, []string{m.Name, words.Thousands(m.Examples)})
		}
		for _, column := range columns {
			rows[0] = append(rows[0], column.label)
			for i, m := range models {
				rows[1+i] = append(rows[1+i], curve.Format(m.Metrics, column.name))
			}
		}
		return rows
	}

	decisive := columns[len(columns)-1]
	return &Table{
		Verdict: decisive.judge(alone, joint), Caption: caption, Alone: alone, Together: together,
		Rows:  rows(columns, slices.Concat(alone, together)),
		brief: slices.Insert(rows([]metric{decisive}, together), 1, decisive.summarise(alone)),
	}
}

// judge says for how many hospitals the joint model is clearly better than their own. A hospital without a model gains from any.
func (m metric) judge(alone []Model, joint Model) string {
	paid, hasAny := 0, false
	for _, model := range alone {
		own, has := model.Metrics[m.name]
		hasAny = hasAny || has
		if x := joint.Metrics[m.name]; !has || m.isError && x < own*(1-curve.LeastRelativeGain) || !m.isError && x >= own+curve.LeastGain {
			paid++
		}
	}

	switch {
	case !hasAny:
		return "Joining paid: no hospital could fit this model alone."
	case paid == len(alone):
		return fmt.Sprintf("Joining paid: the joint model beats all %d hospitals alone.", paid)
	case paid == 0:
		return "Joining did not clearly pay: every hospital does about as well alone, or better."
	}
	return fmt.Sprintf("Joining clearly paid for %d of the %d hospitals.", paid, len(alone))
}

// summarise returns one row with the range of the hospitals' own models.
func (m metric) summarise(alone []Model) []string {
	span := func(models []Model, by func(a, b Model) int, format func(Model) string) string {
		if len(models) == 0 {
			return format(Model{})
		}
		return strings.Join(slices.Compact([]string{format(slices.MinFunc(models, by)), format(slices.MaxFunc(models, by))}), " to ")
	}

	measured := slices.DeleteFunc(slices.Clone(alone), func(own Model) bool { _, has := own.Metrics[m.name]; return !has })
	return []string{
		"one hospital alone",
		span(alone, func(a, b Model) int { return a.Examples - b.Examples }, func(own Model) string { return words.Thousands(own.Examples) }),
		span(measured, func(a, b Model) int { return cmp.Compare(a.Metrics[m.name], b.Metrics[m.name]) },
			func(own Model) string { return curve.Format(own.Metrics, m.name) }),
	}
}

// Text returns the verdict and the table for a terminal. isVerbose gives it every hospital and metric, and its note.
func (t *Table) Text(isVerbose bool) string {
	rows := t.brief
	if isVerbose {
		rows = t.Rows
	}

	var b strings.Builder
	fmt.Fprintf(&b, "%s\n%s:\n", t.Verdict, t.Caption)
	w := tabwriter.NewWriter(&b, 0, 0, 3, ' ', 0)
	for _, row := range rows {
		fmt.Fprintf(w, "  %s\n", strings.Join(row, "\t"))
	}
	_ = w.Flush() // into memory
	if isVerbose && t.Note != "" {
		b.WriteString(t.Note + "\n")
	}
	return b.String()
}

// Study is a finished training of a single question's network.
type Study struct {
	Network analysis.Together
	State   analysis.Known
	Names   []string
	Tables  []*table.Table
	Report  curve.Report // of the training, for its absences
}

// Suits reports whether the network is small enough to be trained again for a table. The private method costs no more than its study.
func (s Study) Suits() bool {
	return s.Network.IsAdaptive() || !s.Network.TrainsPrivately() && s.Network.Weights() <= reference.MaxComparedWeights
}

// Joint returns the figures of the study's model. Their Tested is 0 if there is none, or no patient to score it on.
func (s Study) Joint() curve.Point { return s.Network.EvaluatePooled(s.State, s.Tables...)[0] }

// Table compares those figures with the baselines. It may return nil, as [New] does.
func (s Study) Table(joint curve.Point, b *reference.NetworkBaselines) *Table {
	unit := "patient"
	if slices.ContainsFunc(s.Tables, func(t *table.Table) bool { return t.CountPatients(nil) < t.Rows }) {
		unit = "row"
	}

	var alone []Model
	for i, p := range b.Alone {
		alone = append(alone, NewModel(s.Names[i]+" alone", p))
	}
	scored := unit
	if s.Network.IsAdaptive() {
		joint.Examples = s.privateExamples(joint.Examples, b.Alone)
	} else {
		joint.Examples, scored = s.meanExamples(), "test "+unit
	}
	caption := fmt.Sprintf("On the %s of all hospitals", words.Count(joint.Tested, scored))
	if total := b.Pooled.Examples; joint.Examples < total {
		caption += fmt.Sprintf(" (a round of training had %s of the %s, on average)", words.Thousands(joint.Examples), words.Count(total, unit))
	}

	if !s.Network.IsAdaptive() {
		together := NewModel("all together", joint)
		return New(caption, unit, alone, []Model{together}, together)
	}
	together := []Model{NewModel("all together, no noise", b.Pooled), NewModel("all together, private", joint)}
	t := New(caption, unit, alone, together, together[1])
	if t != nil {
		t.Note = "All models are trained by the same method. Only the last, which is the study's, has noise.\n" +
			"Each patient is scored as if left out of the training."
	}
	return t
}

// privateExamples is meanExamples for the private method, whose sums count nobody. It is the total unless some hospital has missed much
// of the training, since a model still learns from the patients of one that was briefly away.
func (s Study) privateExamples(total int, alone []curve.Point) int {
	if s.Report.Underserved() == nil {
		return total
	}
	missed := 0
	for i, name := range s.Names {
		missed += alone[i].Examples * s.Report.Missed(name)
	}
	return total - missed/s.Report.Round()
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

package testnet

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis/result"
	"consilium/model/curve"
	"consilium/model/localfit"
	"consilium/model/report"
	"consilium/model/table"
	"consilium/testnet/reference"
)

// This file has the end of `demo --outcome`, which shows whether joining has helped.

// comparedMetrics are the columns that the table can have.
var comparedMetrics = []struct{ name, label string }{
	{"accuracy", "accuracy"}, {"auc", "AUC"}, {"concordance", "concordance"}, {"mse", "MSE"}, {"r.squared", "R²"},
}

// compareAlone returns a table of the only question's network, trained at each hospital alone and by all together. It is empty for a
// network that has no such baselines: the noise of DP-SGD is sized for the federation, and a large one would take too long.
func (ask AskOptions) compareAlone(ctx context.Context, r *AskReport) modelComparison {
	if r.comparePrivately != nil {
		return r.comparePrivately(ctx, r.known)
	}
	if r.Noise || r.Training == nil || ask.Questions.Weights() > reference.MaxComparedWeights {
		return modelComparison{}
	}
	network := ask.Questions.Cached(ask.Tables...)
	joint, isTested := network.EvaluatePooled(r.known, ask.Tables...)[0]
	if !isTested {
		return modelComparison{}
	}

	unit := "patient"
	if r.Rows.Patients > 0 { // some have several
		unit = "row"
	}
	rows := [][]string{{"", unit + "s"}}
	var models []curve.Point
	total := 0
	alone := network.Baseline()
	for i, own := range ask.Tables {
		examples := network.EvaluateHere(r.known, own)[0].Examples
		total += examples
		rows = append(rows, []string{ask.Names[i] + " alone", words.Thousands(examples)})
		models = append(models, alone.EvaluatePooled(alone.TrainAlone(ctx, own), ask.Tables...)[0])
	}
	examples := meanExamples(r.Training[0])
	rows = append(rows, []string{"all together", words.Thousands(examples)})
	addMetrics(rows, append(models, joint))

	caption := fmt.Sprintf("On the %s of all hospitals", words.Count(joint.Tested, "test "+unit))
	if examples < total {
		caption += fmt.Sprintf(" (a round of training had %s of the %s, on average)", words.Thousands(examples), words.Count(total, unit))
	}
	return modelComparison{caption, rows, ask.describeBetterAlone(models, joint)}
}

func (c modelComparison) text() string {
	if c.Rows == nil {
		return ""
	}
	return comparisonText(c.Caption, c.Rows) + paragraph(c.Note)
}

// describeBetterAlone names the hospital whose own model is clearly better than the joint one, or returns "". alone has a model for
// each hospital.
func (ask AskOptions) describeBetterAlone(alone []curve.Point, joint curve.Point) string {
	// The second term is the largest standard error of a proportion, so that few test patients or few events among them raise no alarm.
	margin := max(0.03, 0.5/math.Sqrt(float64(cmp.Or(joint.Scarcer, joint.Tested))))

	for _, metric := range []string{"auc", "concordance", "r.squared", "accuracy"} {
		together, isMeasured := joint.Metrics[metric]
		if !isMeasured {
			continue
		}

		best, most := "", together+margin
		for i, model := range alone {
			if own, has := model.Metrics[metric]; has && own > most {
				best, most = ask.Names[i], own
			}
		}
		switch {
		case best == "":
			return ""
		case ask.demo.Reseeded == "":
			return fmt.Sprintf("The model of %s alone is clearly better. Check whether all hospitals mean the same by their columns.", best)
		}
		return fmt.Sprintf("The model of %s alone is clearly better, so the joint training may have ended in a poor optimum. This line "+
			"starts it from other weights, and draws other test patients:\n  %s", best, ask.demo.Reseeded)
	}
	return ""
}

// addMetrics adds a column for each metric of the last model. The first row is the head, and each other belongs to a model.
func addMetrics(rows [][]string, models []curve.Point) {
	for _, metric := range comparedMetrics {
		if _, isMeasured := models[len(models)-1].Metrics[metric.name]; !isMeasured {
			continue
		}
		rows[0] = append(rows[0], metric.label)
		for i, model := range models {
			rows[i+1] = append(rows[i+1], curve.Format(model.Metrics, metric.name))
		}
	}
}

// meanExamples returns the mean number of examples in the sums of a training that has had a round.
func meanExamples(training curve.Report) int {
	var examples, sums int
	for _, p := range training.Points {
		if p.Round > 0 {
			examples += p.Examples
			sums++
		}
	}
	return (examples + sums/2) / sums
}

// modelText is [AskReport.Text] for a single trained model. Its result comes last, where a terminal still shows it.
func (r *AskReport) modelText(d *table.Dictionary) string {
	answer := r.Answers[0]
	remarks := answer.NoteFacts.OnRun(answer.Note)
	if r.comparison.Rows != nil { // which has test patients, and says that the saved model has none
		remarks = strings.Replace(remarks, " "+result.Untested, "", 1)
	}
	answer.Note = ""
	result := strings.Replace(report.Text(answer, d), answer.Question+"\n", "", 1)
	equation := report.EquationText(answer)
	result = strings.TrimSuffix(result, equation)
	text := r.checkText() + r.runText() + equation + "\n" + curve.Annotate(r.withLocalFit(result), 1, r.Training) + r.comparison.text()

	cautions := []string{remarks}
	for _, training := range r.Training {
		cautions = slices.Concat(cautions, training.Unjudged, training.RemarkCautions())
	}
	return text + paragraph(strings.Join(cautions, "\n")) + r.closingCaveat()
}

func (r *AskReport) closingCaveat() string {
	if !r.endsWithCaveat {
		return ""
	}
	return paragraph(r.caveat)
}

// paragraph sets a text off by a blank line, unless it is empty.
func paragraph(text string) string {
	if text = strings.TrimSpace(text); text == "" {
		return ""
	}
	return "\n" + text + "\n"
}

// checkLocalFit returns what each hospital would find on comparing its patients with the networks.
func (ask AskOptions) checkLocalFit(r *AskReport) (lines []string) {
	for i, own := range ask.Tables {
		for _, line := range localfit.Describe(r.Answers, own) {
			lines = append(lines, "At "+ask.Names[i]+": "+line)
		}
	}

	if lines == nil {
		return nil
	}
	return append(lines, localfit.Advice(r.Noise)...)
}

func (r *AskReport) withLocalFit(answer string) string {
	return localfit.Annotate(answer, "The model may not fit every hospital. In a study, each sees only its own findings.", r.localFit)
}

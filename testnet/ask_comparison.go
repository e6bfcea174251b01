package testnet

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/fitted"
	"consilium/model/localfit"
	"consilium/model/report"
	"consilium/node/job"
	"consilium/node/results/modelfile"
	"consilium/node/tables"
	"consilium/testnet/cohort"
	"consilium/testnet/comparison"
	"consilium/testnet/reference"
)

// This file has the end of `demo --outcome`, which shows whether joining has helped.

// compareAlone adds a table of the only question's network, trained at each hospital alone and by all together, unless the network has
// no such baselines. Its only error is that of ctx.
func (r *AskReport) compareAlone(ctx context.Context, c *cohort.Cohort, reseeded string) error {
	s := comparison.Study{Network: r.asked, State: r.known, Names: c.Names, Tables: c.Tables}
	if r.Training == nil || !s.Suits() {
		return nil
	}
	s.Report = r.Training[0]
	joint := s.Joint()
	if joint.Tested == 0 {
		return nil
	}

	baselines, err := reference.CompareNetwork(ctx, s.Network, s.Tables)
	if err != nil {
		return err
	}
	if r.Comparison = s.Table(joint, baselines); r.Comparison == nil {
		return nil
	}
	r.Results.Verdict = r.Comparison.Verdict
	if !r.Noise {
		r.poorOptimum = describeBetterAlone(c.Names, baselines.Alone, joint, reseeded)
		r.Comparison.Note = r.poorOptimum
	}
	return nil
}

// describeBetterAlone names the hospital whose own model is clearly better than the joint one, or returns "". alone has a model for
// each hospital, and reseeded is as in [rehearsal.Demo].
func describeBetterAlone(names []string, alone []curve.Point, joint curve.Point, reseeded string) string {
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
				best, most = names[i], own
			}
		}
		switch {
		case best == "":
			return ""
		case reseeded == "":
			return fmt.Sprintf("The model of %s alone is clearly better. Check whether all hospitals mean the same by their columns.", best)
		}
		return fmt.Sprintf("The model of %s alone is clearly better, so the joint training may have ended in a poor optimum. This line "+
			"starts it from other weights:\n  %s", best, reseeded)
	}
	return ""
}

// paragraph sets a text off by a blank line, unless it is empty.
func paragraph(text string) string {
	if text = strings.TrimSpace(text); text == "" {
		return ""
	}
	return "\n" + text + "\n"
}

// checkLocalFit returns what each hospital would find on comparing its patients with the networks.
func checkLocalFit(r *AskReport, c *cohort.Cohort) (lines []string) {
	for i, own := range c.Tables {
		for _, line := range localfit.Describe(r.Answers, own) {
			lines = append(lines, "At "+c.Names[i]+": "+line)
		}
	}

	if lines == nil {
		return nil
	}
	const heading = "The model may not fit every hospital. In a study, each sees only its own findings."
	return localfit.Under(heading, append(lines, localfit.Advice(r.Noise)...))
}

// validateAtHelpers returns what each helper with a table would read about the models.
func (s *scenario) validateAtHelpers(ctx context.Context, page report.Page) (lines []string) {
	models := convert(page.Answers, func(a analysis.Answer) *fitted.Model { return modelfile.Fitted(a, page) })
	for _, j := range s.jobs {
		if j.Helps() && !tables.None(j.Home) {
			found := strings.FieldsFunc(strings.Join(job.Validate(ctx, j.Home, j.Study, models), "\n"), func(r rune) bool { return r == '\n' })
			lines = append(lines, localfit.Under("Only for "+words.Name(j.Roster.Name(j.Self))+":", found)...)
		}
	}
	return lines
}

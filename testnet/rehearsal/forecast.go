package rehearsal

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/outofrange"
	"consilium/model/table"
	"consilium/node/job"
	"consilium/node/study"
)

// Forecast is what real nodes would make of a study of networks. A rehearsal reads more leniently than they do, and may have drafted its
// dictionary from all tables, so its own success proves nothing.
type Forecast struct {
	Refusal error    // why the study could not be proposed or approved, or nil
	Misfits []string // the variables about which a person would have to decide; "" stands for a whole table
	Stops   bool     // one of these decisions is about more than stray cells

	// Without a Refusal, these are the questions and the patients as the nodes read them.
	Questions analysis.Together
	Tables    []*table.Table
	Reports   []*table.Report // by hospital; nil for a table that cannot be read

	// Contradicting has the tables that contradict a network's merged stages, and Merged has these stages, once each.
	Contradicting []string
	Merged        []outofrange.MergedStages
}

// NewForecast reads each hospital's table as its node would.
func NewForecast(ctx context.Context, s *study.Study, hospitals []*table.Mapping) *Forecast {
	f := &Forecast{Questions: s.Questions()}
	var refusals []error
	for _, m := range hospitals {
		if err := f.read(ctx, s, m); err != nil {
			refusals = append(refusals, err)
		}
	}

	switch others := len(refusals) - 1; {
	case others == 0:
		f.Refusal = refusals[0]
	case others > 0:
		f.Refusal = fmt.Errorf("%w. %s would be refused, too", refusals[0], words.Count(others, "other table"))
	}
	return f
}

func (f *Forecast) read(ctx context.Context, s *study.Study, m *table.Mapping) error {
	rows, report, err := job.Read(ctx, m, s)
	f.Reports = append(f.Reports, report)
	if err == nil && s.Population != "" {
		rows, err = rows.Restrict(s.Population)
	}
	if err != nil {
		return err
	}

	f.Tables = append(f.Tables, rows)
	for _, merged := range outofrange.FindMergedStages(rows, slices.Collect(maps.Values(s.Analysis))) {
		f.Contradicting = words.Add(f.Contradicting, m.Source())
		if !slices.Contains(f.Merged, merged) {
			f.Merged = append(f.Merged, merged)
		}
	}

	for _, finding := range report.Findings {
		if finding.Decide {
			f.Misfits = words.Add(f.Misfits, finding.Variable)
		}
	}
	err = report.Err()
	report.Overlook()
	f.Stops = f.Stops || report.Undecided() > 0
	return err
}

// Annotate adds the verdict of the disclosure rules to the rehearsal's answer for each network.
func (f *Forecast) Annotate(answers []analysis.Answer) {
	if f.Refusal == nil {
		f.Questions.Rehearse(answers, f.Tables)
	}
}

// Verdicts returns the sentences of [Forecast.Annotate]: about networks that the rules may refuse, and about those that they simplify.
func (f *Forecast) Verdicts() (refused, simplified []string) {
	answers := make([]analysis.Answer, len(f.Questions))
	f.Annotate(answers)

	for _, a := range answers {
		if a.NoteFacts.ForetellsRefusal {
			refused = append(refused, a.Note)
		} else if a.Note != "" {
			simplified = append(simplified, a.Note)
		}
	}
	return refused, simplified
}

// Passes reports whether real nodes would train every network.
func (f *Forecast) Passes() bool {
	refused, _ := f.Verdicts()
	return f.Refusal == nil && refused == nil
}

package localfit

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/table"
)

// File has the lines of [Describe] and [Advice], in the folder of a study and in that of its results.
const File = "local-fit.txt"

// maxDescribed limits the findings of one model. A reversed outcome would give one for every input.
const maxDescribed = 5

// Describe checks each nnet among some answers, and returns a line for each finding.
func Describe(answers []analysis.Answer, t *table.Table) (lines []string) {
	for i, a := range answers {
		if a.Model == nil || a.Model.Network == nil || t.Rows < minValues {
			continue
		}
		question := ""
		if len(answers) > 1 {
			question = fmt.Sprintf("Question %d. ", i+1)
		}

		findings := Check(a.Model, t)
		for _, f := range findings[:min(len(findings), maxDescribed)] {
			lines = append(lines, question+f.Text)
		}
		if more := len(findings) - maxDescribed; more > 0 {
			lines = append(lines, question+words.Count(more, "more input differs", "more inputs differ")+" too.")
		}
		if reversed := slices.DeleteFunc(findings, func(f Finding) bool { return !f.isReversed }); len(reversed) > 1 {
			lines = append(lines, question+"Several inputs disagree with the model, so also check how the outcome is coded.")
		}
	}
	return lines
}

// Advice returns the lines that follow a hospital's findings. isPrivate says that the study has differential privacy.
func Advice(isPrivate bool) []string {
	cost := "Comparing the two trainings can reveal the patients whose values have changed."
	if isPrivate {
		cost = "That spends the privacy budget again."
	}
	return []string{
		"It may be this hospital's table that differs, or a partner's, or just the mix of patients.",
		"Compare units and codes among the hospitals before you use the model. If a table is wrong, correct it and train again. " + cost,
	}
}

// Under returns some lines indented below a heading, or nil if there are none.
func Under(heading string, lines []string) []string {
	if len(lines) == 0 {
		return nil
	}
	return []string{heading + "\n  " + strings.Join(lines, "\n  ")}
}

// Save writes [File] into a folder.
func Save(folder string, lines []string) error {
	return durable.WriteFile(filepath.Join(folder, File), []byte(strings.Join(lines, "\n")+"\n"), 0o600)
}

// Read returns the lines that were saved in a folder. They are nil without a file, and empty if a check has found nothing.
func Read(folder string) ([]string, error) { return durable.ReadLines(filepath.Join(folder, File)) }

func label(v *table.Variable) string { return words.Capital(cmp.Or(v.Label, v.Name)) }

func twoDigits(x float64) string { return words.Significant(x, 2) }

func withUnit(x float64, unit string) string { return strings.TrimSpace(twoDigits(x) + " " + unit) }

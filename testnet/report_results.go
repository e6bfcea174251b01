package testnet

import (
	"errors"
	"os"
	"strings"

	"consilium/model/curve"
	"consilium/node/results/modelfile"
)

// ResultsText returns the answers of a manifest's questions, or the outcome of its program, for people. It is empty for a task.
func (r *Report) ResultsText() string {
	var b strings.Builder
	if r.Questions != nil {
		b.WriteString(r.Questions.resultsText(false))
	}
	if r.Program != nil {
		for _, training := range r.Program.Training {
			b.WriteString(training.Text() + "\n")
		}
	}
	return b.String()
}

// WriteResults writes the answers, models and learning curves of a manifest's questions or program into a folder, as a node does. It
// writes nothing for a task.
func (r *Report) WriteResults(folder string) error {
	trained := r.Program != nil && r.Program.Course != nil
	if r.Questions == nil && !trained {
		return nil
	}
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}

	if trained {
		return errors.Join(modelfile.WriteShared(folder, r.Program.Bundle, r.Program.Course), curve.Write(folder, r.Name, r.Program.Training))
	}
	return r.Questions.Results.Write(folder)
}

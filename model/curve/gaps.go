package curve

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
)

// gapsFile, in a hospital's private folder, has a Gap on each line.
const gapsFile = "metric-gaps.jsonl"

// Gap names the hospitals that some joint metrics of a round's model lack.
type Gap struct {
	Round     int      `json:"round"`
	Metrics   []string `json:"metrics"`
	Hospitals []int    `json:"hospitals"` // positions in [Report.Hospitals], from 1

	// Unlabelled replaces Metrics and Hospitals if no scores were summed at all, because too few hospitals had enough labels.
	Unlabelled bool `json:"unlabelled,omitempty"`
}

// WithheldAUC explains a missing AUC as far as the hospitals' shared state can. A hospital that has noted an unlabelled gap knows better.
const WithheldAUC = "A joint AUC is withheld: too few test examples have one of the outcomes, or a hospital dropped out or lacks labels."

const unlabelledAUC = "A joint AUC is withheld: too few hospitals have ten test examples with a known label for every outcome. " +
	"All outcomes are summed over the same hospitals."

// NoteGap records a gap in a hospital's private folder. Recording it twice does no harm.
func NoteGap(dir string, gap Gap) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	file := filepath.Join(dir, gapsFile)
	text, err := durable.ReadFile(file)
	if err != nil {
		return err
	}

	// The file is replaced as a whole, since a line that a power cut tears would take a caution out of the report. The newline comes
	// first, because a stored file may end without one.
	line, _ := json.Marshal(gap) // it has only integers and text
	return durable.WriteFile(file, fmt.Appendf(text, "\n%s", line), 0o600)
}

// addGaps completes Uncovered and the reason for a withheld AUC. It leaves out the hospitals that were offline, which the report names already.
func (r *Report) addGaps(dir string) error {
	shown, _ := r.shown()
	offline := r.Missing(shown.Round + 1) // a model is tested in the round that trains from it
	if shown.Round == r.Round() {
		offline = r.Untested
	}

	text, err := durable.ReadFile(filepath.Join(dir, gapsFile))
	for line := range bytes.Lines(text) {
		var gap Gap
		if json.Unmarshal(line, &gap) != nil {
			continue
		}
		if at := slices.Index(r.Warnings, WithheldAUC); at >= 0 && gap.Unlabelled && gap.Round == r.Chosen {
			r.Warnings[at] = unlabelledAUC
		}
		if gap.Round != shown.Round {
			continue
		}

		var names []string
		for i, name := range r.Hospitals {
			if slices.Contains(gap.Hospitals, i+1) && !slices.Contains(offline, name) {
				names = append(names, name)
			}
		}
		for _, metric := range gap.Metrics {
			if _, isShown := shown.Metrics[metric]; isShown && names != nil {
				if r.Uncovered == nil {
					r.Uncovered = map[string][]string{}
				}
				r.Uncovered[metric] = names
			}
		}
	}
	return err
}

// gapCautions says whom the joint metrics leave out. Metrics that lack the same hospitals share a sentence.
func (r Report) gapCautions() (sentences []string) {
	var groups []string
	metrics := map[string][]string{}
	for _, metric := range r.Metrics {
		if hospitals := r.Uncovered[metric]; hospitals != nil {
			group := words.And(words.Names(hospitals))
			groups = words.Add(groups, group)
			metrics[group] = append(metrics[group], metric)
		}
	}
	if groups == nil {
		return nil
	}

	for _, group := range groups {
		verb := words.Plural(len(metrics[group]), "leaves", "leave")
		sentences = append(sentences, fmt.Sprintf("The joint %s %s out %s.", words.And(metrics[group]), verb, group))
	}
	return append(sentences, "A hospital is left out if its value is undefined, it has too few test examples, or it drops out.")
}

package curve

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
)

// A hospital's update is clipped if it exceeds a bound of the study. This file keeps the hospital's own note of that, and writes the
// report's cautions about clipping.

// clippingFile, in a hospital's private folder, has a line for each of its updates that was clipped: the round, and the key of the
// bound. It is not synced, since nothing but a remark depends on it.
const clippingFile = "clipped.txt"

// Clipping says how often one hospital's update was clipped. Other hospitals learn only how many updates of a round were.
type Clipping struct {
	Hospital string   `json:"hospital"`
	Rounds   int      `json:"rounds"`
	By       []string `json:"by"` // keys of the study: norm, range or bits
}

// NoteClipping records in a hospital's private folder that a bound has clipped its update of a round.
func NoteClipping(dir string, round int, bound string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	// The newline comes first, to close a line that a crash has torn.
	return durable.AppendFile(filepath.Join(dir, clippingFile), fmt.Appendf(nil, "\n%d %s", round, bound), 0)
}

// AddClipping adds what NoteClipping has recorded at a hospital, without the updates that reached no sum. The report must have its
// absences.
func (r *Report) AddClipping(dir, hospital string) error {
	text, err := durable.ReadFile(filepath.Join(dir, clippingFile))

	c := Clipping{Hospital: hospital}
	latest := 0
	for line := range bytes.Lines(text) {
		round := 0
		bound := ""

		// Skip torn lines, rounds that were noted twice, and rounds that have not ended.
		if _, torn := fmt.Sscan(string(line), &round, &bound); torn != nil || round <= latest || round > r.Round() {
			continue
		}
		latest = round
		if !slices.Contains(r.Missing(round), hospital) {
			c.Rounds++
			c.By = words.Add(c.By, bound)
		}
	}

	if c.Rounds > 0 {
		r.Clipped = append(r.Clipped, c)
	}
	return err
}

// clippingCautions says in which rounds updates were clipped, and warns if that happened in more than a tenth. At the pooled optimum
// the hospitals' gradients cancel, so the longest belongs to the hospital with the most unusual patients, whom clipping then neglects.
func (r Report) clippingCautions() (sentences []string) {
	var runs [][2]int
	clipped := 0
	trained := 0
	for _, p := range r.Points {
		if p.Round > 0 {
			trained++
		}
		if p.Shortened == 0 {
			continue
		}

		clipped++
		if last := len(runs) - 1; last >= 0 && runs[last][1] == p.Round-1 {
			runs[last][1] = p.Round
		} else {
			runs = append(runs, [2]int{p.Round, p.Round})
		}
	}
	if clipped == 0 {
		return nil
	}

	sentences = append(sentences, fmt.Sprintf("An update was too long, and was shortened, in %s.", listRuns(runs)))
	if 10*clipped > trained {
		sentences = append(sentences,
			fmt.Sprintf("Updates were clipped in %d %% of the rounds, so the model may differ from pooled training.", 100*clipped/trained))
	}

	for _, c := range r.Clipped {
		sentences = append(sentences, fmt.Sprintf("%s's own update was clipped in %s, by the study's setting %s.", words.Name(c.Hospital),
			words.Count(c.Rounds, "round"), words.And(c.By)))
	}
	return sentences
}

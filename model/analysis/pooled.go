package analysis

import (
	"fmt"
	"math"
	"sync"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/nnet"
	"consilium/model/privacy"
	"consilium/model/table"
)

// Pooling computes the statistics by which a training program standardises its variables, as nnet does for its columns. Exact figures
// take the sums of [Pooling.Questions], under the disclosure rules. With differential privacy one noisy sum replaces them.
//
// It serves package trainer. Other programs get these figures from the question table1.
type Pooling struct {
	summaries []nnet.Summary
	questions Together
}

// Statistics describe a variable over the rows that have a value.
type Statistics = nnet.Figures

// NewPooling refuses a name that is neither a number nor a category of the dictionary.
func NewPooling(d *table.Dictionary, names []string) (*Pooling, error) {
	p := &Pooling{}
	for _, name := range names {
		v := d.Find(name)
		if v == nil || v.File != nil || v.Text || v.Date || v.Identifier {
			return nil, fmt.Errorf("%q is neither a number nor a category of the dictionary", name)
		}

		summary := nnet.Summary{Variable: v}
		spec := &engine.Spec{Method: summary, Needs: []string{name}, Groups: engine.GroupsOf(v)}
		p.summaries = append(p.summaries, summary)
		p.questions = append(p.questions, &Question{Text: name, context: Context{Dictionary: d}, spec: spec, variants: &sync.Map{}})
	}
	return p, nil
}

// Questions returns a question for each variable. Their rows are a hospital's training patients.
func (p *Pooling) Questions() Together { return p.questions }

// Statistics returns the figures by variable, or nil while a further sum is needed. It returns an error as soon as the disclosure rules
// have refused a variable.
func (p *Pooling) Statistics(known Known) (map[string]Statistics, error) {
	all := map[string]Statistics{}
	for i, q := range p.questions {
		state := engine.State(p.questions.Of(known, i))
		if q.step(state).Len > 0 {
			continue
		}
		if why := q.refused(state); why != "" {
			return nil, fmt.Errorf("%s: %s", q.Text, why)
		}
		all[q.Text] = p.summaries[i].Figures(state)
	}

	if len(all) < len(p.questions) {
		return nil, nil
	}
	return all, nil
}

// NoisyScale returns the scale of the noisy sum before a training. Its first word counts the patients.
func (p *Pooling) NoisyScale(m *privacy.SGD) (privacy.Scale, error) {
	length := 1
	square := 1.0
	for _, s := range p.summaries {
		ownLength, ownSquare := s.NoisySize()
		length += ownLength
		square += ownSquare
	}
	return m.SetupScale(length, math.Sqrt(square))
}

// NoisyPart sums the mean part of each patient's rows, before rounding and noise.
func (p *Pooling) NoisyPart(scale privacy.Scale, train *table.Table) []float64 {
	sum := make([]float64, scale.Length)
	for _, own := range engine.RowsByPatient(train) {
		mean := make([]float64, scale.Length)
		for _, row := range own {
			part := []float64{1}
			for _, s := range p.summaries {
				part = append(part, s.NoisyPart(train.Columns[s.Name][row])...)
			}
			for i, value := range part {
				mean[i] += value / float64(len(own))
			}
		}
		scale.Add(sum, mean)
	}
	return sum
}

// NoisyStatistics returns the figures by variable, from the words that so many hospitals have summed.
func (p *Pooling) NoisyStatistics(scale privacy.Scale, words []int64, hospitals int) map[string]Statistics {
	all := map[string]Statistics{}
	words = words[1:]
	for _, s := range p.summaries {
		length, _ := s.NoisySize()
		sum := make([]float64, length)
		for i := range sum {
			sum[i] = scale.Decode(words[i])
		}
		all[s.Name] = s.NoisyFigures(sum, scale.Noise(hospitals))
		words = words[length:]
	}
	return all
}

package trainer

import (
	"errors"
	"math"
	"slices"

	"consilium/model/ranking"
	"consilium/node/internal/gate"
)

// The mean of the hospitals' AUCs is not the AUC of all patients. A program that reports scores gets the joint AUC from the three
// sums of package ranking: the scale of the scores and the sizes of their groups, in rounds of their own, and then the counts
// of groups that are large enough, together with the other metrics.
const (
	metricAUC  = "auc"
	rankPhases = 2
	maxScores  = 1 << 24 // of one hospital
	minOdds    = 1e-7    // probabilities are kept so far from 0 and 1
)

// readScores decodes n probabilities and their n labels. It returns the probabilities as log-odds, and nothing if one is NaN.
func (p *Plan) readScores(values []byte, n int) (scores, labels []float64, err error) {
	if p.Classes > 0 {
		return readClasses(values, n, p.Classes)
	}

	for i := range n {
		probability, label := float(values, i), float(values, n+i)
		if math.IsNaN(probability) {
			return nil, nil, nil
		}
		if probability < 0 || probability > 1 || label != 0 && label != 1 {
			return nil, nil, errors.New("scores are probabilities, and labels are 0 or 1")
		}

		probability = min(max(probability, minOdds), 1-minOdds)
		scores, labels = append(scores, math.Log(probability/(1-probability))), append(labels, label)
	}
	return scores, labels, nil
}

func (p *Plan) hasScores(t *trained) bool { return len(t.scores) >= max(p.Smallest, 1) }

// scale returns the scale of the scores that the step after a state evaluates. No group is too small where a hospital is alone,
// as when a program is checked.
func (p *Plan) scale(s state) ranking.Scale {
	numbers := append(s.numbers(sectionScale), 0, 0)
	return ranking.Scale{Middle: numbers[0], Spread: numbers[1], Open: p.Parties == 1}
}

// rankBlock returns the block of the next round that ranks scores.
func (p *Plan) rankBlock(s state) block {
	switch {
	case p.Classes > 0:
		return p.cellSizesBlock(s)
	case s.count(sectionPhase) == 0:
		return p.scaleBlock(s)
	}
	return p.sizesBlock(s, ranking.SizesLength, func(t *trained) []float64 { return p.scale(s).Add(nil, t.scores, t.labels) })
}

// scaleBlock finds the mean and the standard deviation of the scores. Without them the step has no AUC, and continues at once.
func (p *Plan) scaleBlock(s state) block {
	g := gate.Gate{Parties: p.Parties, Threshold: p.SmallestSet, Values: 3}
	part := func(t *trained) []float64 {
		if !p.hasScores(t) {
			return nil
		}
		moments := make([]float64, 3)
		for _, x := range t.scores {
			moments[0], moments[1], moments[2] = moments[0]+1, moments[1]+x, moments[2]+x*x
		}
		return moments
	}

	return gatedBlock(s, g, sectionScale, part, func(next state, moments []float64, _ []int) {
		next.set(sectionSizes, nil)
		if moments == nil || moments[0] < 1 {
			next.setNumbers(sectionPhase, rankPhases)
			return
		}

		mean := moments[1] / moments[0]
		next.setNumbers(sectionScale, mean, math.Sqrt(max(moments[2]/moments[0]-float64(mean*mean), 0)))
		next.setNumbers(sectionPhase, 1)
	})
}

// sizesBlock finds which groups of test examples have enough patients to be counted. sizes returns a hospital's part of the sum.
func (p *Plan) sizesBlock(s state, length int, sizes func(*trained) []float64) block {
	g := gate.Gate{Parties: p.Parties, Threshold: p.SmallestSet, Values: length}
	part := func(t *trained) []float64 {
		if !p.hasScores(t) {
			return nil
		}
		return sizes(t)
	}

	return gatedBlock(s, g, sectionSizes, part, func(next state, sizes []float64, contributors []int) {
		var rankers []float64
		for _, number := range contributors {
			rankers = append(rankers, float64(number))
		}
		next.setNumbers(sectionRankers, rankers...)
		next.setNumbers(sectionSizes, sizes...)
		next.setNumbers(sectionPhase, rankPhases)
	})
}

// groupsBlock counts the groups whose sizes are known. They are large enough only with the hospitals that reported these sizes, so
// the gate opens only if all of them contribute again.
func (p *Plan) groupsBlock(s state, name string, length int, counts func(*trained) []float64, take func(state, []float64, []int)) block {
	if length == 0 {
		return block{}
	}

	rankers := s.numbers(sectionRankers)
	part := func(t *trained) []float64 {
		if !p.hasScores(t) || rankers != nil && !slices.Contains(rankers, float64(t.number)) {
			return nil
		}
		return counts(t)
	}
	return gatedBlock(s, gate.Gate{Parties: p.Parties, Threshold: len(rankers), Values: length}, name, part, take)
}

// aucBlock counts the groups of scores, for metric i.
func (p *Plan) aucBlock(s state, i int) block {
	sizes := s.numbers(sectionSizes)
	if len(sizes) != ranking.SizesLength {
		return block{}
	}
	counts := func(t *trained) []float64 { return p.scale(s).Add(sizes, t.scores, t.labels) }

	return p.groupsBlock(s, metricAUC, p.scale(s).Length(sizes), counts, func(next state, lots []float64, contributors []int) {
		tested := 0.0
		for _, group := range ranking.Groups(lots) {
			tested += group.Patients
		}
		if area := ranking.Area(lots); !math.IsNaN(area) {
			p.reveal(next, i, area, tested, contributors)
			next.setNumbers(sectionGroups, lots...)
		}
	})
}

// calibration decodes what aucBlock has stored.
func (p *Plan) calibration(lots []float64) []ranking.Group {
	if !p.Scores || len(lots)%ranking.LotLength != 0 {
		return nil
	}
	return ranking.Groups(lots)
}

package trainer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"

	"consilium/model/curve"
	"consilium/model/ranking"
	"consilium/protocol"
)

// This file, like eval_mean_output.go, sums what warnings_constant.go needs to compare a model with a constant prediction. All of it depends on the bundle's key
// constant, so an earlier bundle has the sums and the states that it always had. Nothing here is summed under differential privacy.

// The values of that key say what is known about the program's loss.
const (
	constantEntropy    = "cross-entropy" // it trains by the unweighted cross-entropy, which is also its metric loss
	constantUnweighted = "unweighted"    // likewise, but it has no such metric
	constantMeasured   = "measured"      // it can measure a constant by its own loss
	constantRanks      = "ranks"         // it trains by another loss, so its scores need not be risks
	constantScores     = "scores"        // it reports scores, and nothing is known about its loss
)

func checkConstant(kind string) error {
	if !slices.Contains([]string{"", constantEntropy, constantUnweighted, constantMeasured, constantRanks, constantScores}, kind) {
		return fmt.Errorf("constant %.40q is unknown: run `hospital-node program check` again", kind)
	}
	return nil
}

// constantKind returns the key constant for a program that is being packed.
func (u *initialModel) constantKind() string {
	if u.ConstantKind == "" && u.Scored {
		return constantScores
	}
	return u.ConstantKind
}

// sectionBaseline holds a baseline, as JSON.
const sectionBaseline = "baseline"

// baseline is what the evaluations have found beside the metrics.
//
// A measured constant takes two evaluations: one finds the mean outcome, and the next the loss of predicting that mean. Neither sum
// depends on the model, so neither is ever repeated. With another set of hospitals, the difference would be one hospital's total.
type baseline struct {
	Mean   *float64 `json:",omitempty"`
	Loss   *float64 `json:",omitempty"`
	Tested int      `json:",omitempty"` // examples behind Loss

	Scores map[int]scoreFigures `json:",omitempty"` // by round, of the latest model and the kept ones
}

// scoreFigures describe one model's scores of binary outcomes.
type scoreFigures struct {
	CrossEntropy float64           `json:",omitempty"` // if there is a single outcome
	Borders      map[int][]float64 // between the groups, as log-odds, by outcome
}

func (s state) baseline() baseline {
	b := baseline{Scores: map[int]scoreFigures{}}
	_ = json.Unmarshal(s.section(sectionBaseline), &b) // without the section it is empty
	return b
}

func (s state) setBaseline(b baseline) {
	encoded, _ := json.Marshal(b) // all its numbers are finite
	s.setSection(sectionBaseline, encoded)
}

// constantRequest asks a program for the mean outcome of its test examples or, given the joint mean, for the loss of a constant.
type constantRequest struct {
	Mean *float64 `json:"mean"`
}

// constantRequest returns nil unless the evaluation that follows a state sums such a figure.
func (p *Plan) constantRequest(s state) *constantRequest {
	if p.options.Constant != constantMeasured || p.dp != nil || p.Validate || !p.evaluates(s) {
		return nil
	}

	// The mean of a binary outcome is a count, which only the groups of scores may reveal.
	b := s.baseline()
	if b.Loss != nil || b.Mean == nil && p.isScored() {
		return nil
	}
	return &constantRequest{b.Mean}
}

// requests returns what the evaluation that follows a state asks for beside the metrics, as sets that have no hospitals yet.
func (p *Plan) requests(s state) (sets []metricSet) {
	if p.constantRequest(s) != nil {
		sets = append(sets, metricSet{Constant: true})
	}
	if request := p.outputRequest(s); request != nil {
		sets = append(sets, metricSet{Output: request.sums()})
	}
	return sets
}

// hasAnswered reports whether a hospital has answered the requests that a set sums.
func (p *Plan) hasAnswered(t *update, set *metricSet) bool {
	return (!set.Constant || p.hasMeans(t, t.constant, 1)) && (set.Output == "" || p.hasMeans(t, t.meanOutput, p.options.outputLength(set.Output)))
}

// withRequest lets the hospitals that have answered a request sum their answers, if they are enough to hide each other.
func (p *Plan) withRequest(sets []metricSet, request metricSet, hospitals []protocol.Party) []metricSet {
	if len(hospitals) < max(p.SmallestSet, 1) {
		return sets
	}

	at := slices.IndexFunc(sets, func(set metricSet) bool { return slices.Equal(set.Hospitals, hospitals) })
	if at < 0 {
		at = len(sets)
		sets = append(sets, metricSet{Hospitals: hospitals})
	}
	sets[at].Constant = sets[at].Constant || request.Constant
	sets[at].Output = cmp.Or(sets[at].Output, request.Output)
	return sets
}

// constantBlock averages the answers to a constantRequest over the test examples.
func constantBlock(set *metricSet) block {
	if !set.Constant {
		return block{}
	}

	part := func(t *update) []float64 {
		return []float64{float64(t.testExamples), float64(t.testExamples) * t.constant[0]}
	}
	return realsBlock(2, part, func(next state, totals []float64) {
		b := next.baseline()
		mean := totals[1] / max(totals[0], 1)
		if b.Mean == nil {
			b.Mean = &mean
		} else {
			b.Loss = &mean
			b.Tested = int(totals[0])
		}
		next.setBaseline(b)
	})
}

// countsGroups reports whether the next round of an evaluation counts groups of scores, of which the state keeps scoreFigures.
func (p *Plan) countsGroups(e *evaluation) bool {
	return p.options.Constant != "" && p.Scores && e.Phase == p.evaluationRounds()-1
}

// bordersBlock sums nothing. It keeps the borders of the groups that aucBlock counts in the same round.
func (p *Plan) bordersBlock(s state, e *evaluation) block {
	if !p.countsGroups(e) {
		return block{}
	}

	return block{apply: func(next state, _ protocol.Vector) error {
		b := next.baseline()
		needed := append(s.keptRounds(), e.Round)
		maps.DeleteFunc(b.Scores, func(round int, _ scoreFigures) bool { return !slices.Contains(needed, round) })
		if b.Scores[e.Round].Borders == nil {
			b.Scores[e.Round] = scoreFigures{Borders: map[int][]float64{}}
		}
		b.Scores[e.Round].Borders[e.set().Outcome] = p.borders(s)
		next.setBaseline(b)
		return nil
	}}
}

// crossEntropyBlock sums the cross-entropy of the scores of a single outcome. It follows aucBlock and bordersBlock in the same round, and
// so is summed only where the disclosure rules allow the count of events, which the cross-entropy of a constant model would reveal.
func (p *Plan) crossEntropyBlock(e *evaluation) block {
	if !p.countsGroups(e) || p.outcomes() > 1 {
		return block{}
	}

	part := func(t *update) []float64 {
		total := 0.0
		for i, score := range t.scores {
			total += math.Log1p(math.Exp(score)) - t.labels[i]*score
		}
		return []float64{total}
	}
	return p.forOutcome(0, realsBlock(1, part, func(next state, totals []float64) {
		events, tested := countEvents(p.scoreGroups(next.sectionFloats(sectionMeasuredGroups)))
		if tested < 1 {
			return
		}

		b := next.baseline()
		b.Scores[e.Round] = scoreFigures{CrossEntropy: totals[0] / tested, Borders: b.Scores[e.Round].Borders}
		if b.Loss == nil {
			b.Mean = new(events / tested)
		}
		next.setBaseline(b)
	}))
}

// borders returns the log-odds between the groups that the round after a state counts. A hospital that is alone has none.
func (p *Plan) borders(s state) (borders []float64) {
	scale := p.scoreScale(s)
	lots := ranking.Lots(s.sectionFloats(sectionSizes))
	for i := 1; i < len(lots); i++ {
		borders = append(borders, curve.Border(scale.Middle, scale.Spread, lots[i][0]-1))
	}
	return borders
}

// scoreGroups returns the calibration table of what aucBlock has stored for a single outcome.
func (p *Plan) scoreGroups(lots []float64) []curve.Group { return describeGroups(p.calibration(lots)) }

func describeGroups(summed []ranking.Group) (groups []curve.Group) {
	for _, g := range summed {
		groups = append(groups, curve.Group{Examples: int(g.Patients), Events: int(g.Events), Predicted: g.Predicted / g.Patients})
	}
	return groups
}

// cutoffs returns those of each outcome whose groups aucBlock has stored.
func (p *Plan) cutoffs(groups []float64, figures scoreFigures) (all []curve.Cutoff) {
	for outcome, lots := range p.groupsByOutcome(groups) {
		for _, c := range curve.Cutoffs(describeGroups(ranking.Groups(lots)), figures.Borders[outcome]) {
			if p.outcomes() > 1 {
				c.Metric = p.Metrics[p.AUCMetrics()[outcome]]
			}
			all = append(all, c)
		}
	}
	return all
}

func countEvents(groups []curve.Group) (events, examples float64) {
	for _, g := range groups {
		events += float64(g.Events)
		examples += float64(g.Examples)
	}
	return events, examples
}

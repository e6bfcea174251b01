package live

import (
	"math"
	"slices"

	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/table"
	"consilium/testnet/comparison"
	"consilium/testnet/reference"
)

const lossMetric = "loss"

// ownCurves trains a study's network at each hospital alone, with the same settings, and tests it on the test patients of all.
// After each round a hospital keeps its best model so far, chosen on those very patients, which favours it over the joint model.
type ownCurves struct {
	question analysis.Together // the network
	names    []string
	tables   []*table.Table
	starts   [][]start  // by hospital
	best     [][]losses // by hospital and round

	// The nodes cannot test a model on the patients of a hospital that is away. So their training is repeated here, with the same sets.
	jointState analysis.Known // nil if it has diverged
	joint      []losses       // by round
}

// start is one of the trainings of a hospital alone.
type start struct {
	network analysis.Together
	state   analysis.Known // nil once it has ended or diverged
}

// losses are the evaluations of one model, by the hospital whose test patients they cover.
type losses []curve.Point

// over returns the mean loss on the test patients of the hospitals that a function admits, and their number.
func (l losses) over(admits func(hospital int) bool) (loss float64, tested int) {
	for i, e := range l {
		if admits(i) && e.Tested > 0 {
			loss += e.Metrics[lossMetric] * float64(e.Tested)
			tested += e.Tested
		}
	}
	if tested == 0 {
		return math.Inf(1), 0
	}
	return loss / float64(tested), tested
}

func (l losses) overall() float64 {
	loss, _ := l.over(func(int) bool { return true })
	return loss
}

// point returns the loss on all test patients as a point of a curve.
func (l losses) point(round int) curve.Point {
	loss, tested := l.over(func(int) bool { return true })
	return curve.Point{Round: round, Tested: tested, Metrics: map[string]float64{lossMetric: loss}}
}

// newOwnCurves returns nil unless the network is small, and has no privacy.
func newOwnCurves(s comparison.Study) *ownCurves {
	if s.Network.TrainsPrivately() || !s.Suits() {
		return nil
	}

	c := &ownCurves{question: s.Network, names: s.Names, tables: s.Tables, best: make([][]losses, len(s.Tables)), jointState: analysis.Known{}}
	for _, rows := range s.Tables {
		var starts []start
		for _, network := range c.question.AloneStarts(rows) {
			starts = append(starts, start{network, reference.Standardise(network, rows)})
		}
		c.starts = append(c.starts, starts)
	}
	return c
}

// rounds returns how many rounds have been evaluated, counting round 0.
func (c *ownCurves) rounds() int { return len(c.best[0]) }

// advance evaluates each hospital's present models, keeps its best so far, and trains them for one more round.
func (c *ownCurves) advance() {
	for i, starts := range c.starts {
		var best losses
		if done := c.best[i]; done != nil {
			best = done[len(done)-1]
		}
		for k, s := range starts {
			if s.state == nil {
				continue
			}
			if present := c.evaluate(s.network, s.state); present.overall() < best.overall() {
				best = present
			}
			if starts[k].state = nil; s.network.TrainingRound(s.state) > 0 {
				starts[k].state = reference.TakeSum(s.network, s.state, c.tables[i])
			}
		}
		c.best[i] = append(c.best[i], best)
	}
}

func (c *ownCurves) evaluate(network analysis.Together, known analysis.Known) (all losses) {
	for _, rows := range c.tables {
		all = append(all, network.EvaluateHere(known, rows)[0])
	}
	return all
}

// advanceJoint repeats the next round of the nodes' training in the clear, and evaluates its model.
func (c *ownCurves) advanceJoint(joint curve.Report) {
	round := len(c.joint)
	for c.jointState != nil && c.question.Next(c.jointState) > 0 && c.question.TrainingRound(c.jointState) <= round {
		trains := c.question.TrainingRound(c.jointState)
		var present []int
		for i, name := range c.names {
			if trains == 0 || !slices.Contains(joint.Missing(trains), name) {
				present = append(present, i+1)
			}
		}

		c.jointState = reference.TakeSumOver(c.question, c.jointState, c.tables, present)
		if voters := c.question.Voters(c.jointState); voters != nil { // the step waits for this vote
			c.jointState = reference.TakeSumOver(c.question, c.jointState, c.tables, voters)
		}
		if trains > 0 {
			break
		}
	}

	var evaluated losses
	if c.jointState != nil {
		evaluated = c.evaluate(c.question, c.jointState)
	}
	c.joint = append(c.joint, evaluated)
}

// replayTolerance allows for the rounding of the nodes' sums.
const replayTolerance = 1e-3

// jointCurve returns the joint model's loss on the test patients of all hospitals. Where the nodes' figure lacks a hospital, it is taken
// from the repeated training, provided that this agrees with the nodes on the patients that they did test. Otherwise the point has no loss.
func (c *ownCurves) jointCurve(joint curve.Report) []curve.Point {
	points := slices.Clone(joint.Points)
	for i, p := range points {
		// The nodes test a round's model in the next round's sum.
		missing := joint.Missing(p.Round + 1)
		if p.Round == joint.Round() {
			missing = joint.Untested
		}
		reported, isTested := p.Metrics[lossMetric]
		if !isTested || len(missing) == 0 {
			continue
		}

		points[i].Metrics = nil
		if p.Round >= len(c.joint) {
			continue
		}
		replayed, _ := c.joint[p.Round].over(func(h int) bool { return !slices.Contains(missing, c.names[h]) })
		if math.Abs(replayed-reported) <= replayTolerance*max(1, reported) {
			whole := c.joint[p.Round].point(p.Round)
			points[i].Metrics = whole.Metrics
			points[i].Tested = whole.Tested
		}
	}
	return points
}

// curves returns each hospital's own curve, on the test patients of all hospitals, at the points of the joint one.
func (c *ownCurves) curves(joint curve.Report) (all []curve.Own) {
	for i, name := range c.names {
		own := curve.Own{Hospital: name}
		for _, p := range joint.Points {
			if p.Round >= c.rounds() {
				break
			}
			// With another number, the nodes have tested on other patients, or not yet.
			if alone := c.best[i][p.Round].point(p.Round); alone.Tested > 0 && alone.Tested == p.Tested {
				own.Points = append(own.Points, alone)
			}
		}
		if own.Points != nil {
			all = append(all, own)
		}
	}
	return all
}

package trainer

import (
	"math"
	"slices"

	"consilium/model/curve"
	"consilium/model/loop"
	"consilium/protocol"
)

// Sections of the state of a script's training.
const (
	sectionPlateau = "plateau" // see loop.Plateau.Follow
	sectionTests   = "tests"   // if the last model is the result: the number of evaluations, and the round of the latest
)

// groupSteps returns the step of each weight in the round after a state, or nil if the script has no optimiser.
func (p *Plan) groupSteps(s state) map[string]tensorStep {
	if p.Loop == nil || p.Loop.Groups == nil {
		return nil
	}

	steps := map[string]tensorStep{}
	for _, g := range p.Loop.Groups {
		if p.Decay != 0 {
			g.L2 = 0
			g.Decay = p.Decay
		}
		c := p.optimiserConfig(p.groupRate(s, g))
		step := tensorStep{Step: c.Step(s.step()), retain: 1 - float64(c.Rate*g.Decay), l2: g.L2}
		for _, name := range g.Tensors {
			steps[name] = step
		}
	}
	return steps
}

// groupRate returns a group's learning rate in the round after a state. The study's rate stands for the script's highest.
func (p *Plan) groupRate(s state, g loop.Group) float64 {
	scale := p.scheduledRate(s) / p.Loop.PeakRate()
	if p.Schedule != "" {
		return float64(scale * slices.Max(g.Rates))
	}

	// A study that states its rounds stretches the schedule over them.
	epoch := (s.step() - 1) * p.Loop.Epochs / p.rounds(s)
	return p.Loop.Plateau.Reduce(s.sectionFloats(sectionPlateau), float64(scale*g.RateIn(epoch)))
}

// jointClipFactor returns what clip_grad_norm_ would multiply the joint gradient by. sum is that of changeBlock.
func (p *Plan) jointClipFactor(s, next state, sum protocol.Vector) float64 {
	if p.Loop == nil || p.Loop.MaxGradNorm == 0 {
		return 1
	}

	squares := 0.0
	room := make([]float64, batchSize)
	for _, t := range p.summedTensors(s) {
		mean := overDenominator(next, t, exactMean(t, sum, p.fixedPointUnit(s, next, t)))
		for at := 0; p.hasOwnGradient(t) && at < t.Size(); at += batchSize {
			batch := room[:min(batchSize, t.Size()-at)]
			mean(batch, at)
			for _, x := range batch {
				squares += float64(x * x)
			}
		}
		sum = sum[p.wordCount(t):]
	}

	const torchEpsilon = 1e-6
	return min(1, p.Loop.MaxGradNorm/(math.Sqrt(squares)+torchEpsilon))
}

// keepsLastModel reports whether the result is a script's last model. That may have forgotten an absent hospital, so the model of
// least loss among those that the most hospitals have tested is kept beside it.
func (p *Plan) keepsLastModel() bool { return p.hasEpochs() && p.Rule.Metric == "" && !p.Validate }

// plateauMetric returns the metric that the script's scheduler follows, or "". A study's key best does not change it.
func (p *Plan) plateauMetric() string {
	if p.Loop == nil || p.Validate {
		return ""
	}
	name, _ := p.Loop.PlateauMetric(p.Metrics) // checkLoop has refused a wrong one
	return name
}

// followPlateau shows the script's scheduler the model of a round, whose figures are in the head of next. hospitals are those behind the
// scheduler's metric, and standardError is that of its noise.
func (p *Plan) followPlateau(next state, round int, hospitals []protocol.Party, standardError float64) {
	value, isMeasured := next.metrics(p.Metrics)[p.plateauMetric()]
	if !isMeasured || round == 0 { // a script's scheduler never sees the untrained model
		return
	}

	epochs := 1.0
	if p.dp != nil { // it has only a few evaluations, which a patience of so many epochs would outlast
		epochs = float64(p.EvaluateEvery*p.Loop.Epochs) / float64(p.Rounds)
	}
	evaluated := curve.Evaluation{Round: round, Value: value, Set: numbersOf(hospitals)}
	next.setSectionFloats(sectionPlateau, p.Loop.Plateau.Follow(next.sectionFloats(sectionPlateau), evaluated, epochs, standardError)...)
}

// keepBesideLast applies a complete evaluation of a model, whose figures are in the head of next, to the model that is kept beside the last.
func (p *Plan) keepBesideLast(next state, e *evaluation, model []byte) {
	if !p.keepsLastModel() {
		return
	}
	next.setSectionFloats(sectionTests, float64(next.sectionInt(sectionTests)+1), float64(e.Round))

	loss, isMeasured := next.metrics(p.Metrics)[metricLoss]
	if !isMeasured {
		return
	}
	candidate := curve.Evaluation{Round: e.Round, Value: loss, Set: numbersOf(p.setOfMetric(e, metricLoss))}
	fullest := next.fullest()
	rule := curve.Rule{Metric: metricLoss, Least: true, Fullest: true}
	if rule.Track(&fullest, curve.Search{}, candidate, curve.Tally{}) {
		next.setSection(sectionFullestModel, model)
	}
	next.setSectionFloats(sectionFullest, fullest.Numbers()...)
}

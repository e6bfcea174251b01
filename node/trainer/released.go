package trainer

import "consilium/node/migrate/released"

// applyReleased serves data of an earlier release of the software: it replays a sum that release 0.4.0 has logged, with that
// release's arithmetic. The state that it returns is one of that release, from which today's rounds have to be able to continue.
func (p *Plan) applyReleased(encoded []byte, sum []int64) (next []byte, err error) {
	old := released.Plan{
		Study: p.Study, Seed: p.Seed, Parties: p.Parties, Rounds: p.Rounds, SmallestSet: p.SmallestSet,

		Optimiser: p.Optimiser, Rate: p.Rate, Momentum: p.Settings.Momentum, Epsilon: p.AdamEpsilon, Decay: p.Decay,
		Range: p.statedRange, Warmup: p.Warmup, Cosine: p.Schedule == scheduleCosine, AutoNorm: p.AutoNorm(),

		Fit: p.Fit(), Batch: p.Batch, LocalSteps: p.LocalSteps, EvaluateEvery: p.EvaluateEvery,
		Metrics: p.Metrics, AUCs: p.aucMetrics(), Classes: p.Classes,
		Best: p.Rule.Metric, Least: p.Rule.Least, Patience: p.Rule.Patience,
	}
	for _, t := range p.Tensors {
		old.Tensors = append(old.Tensors, released.Tensor{
			Name: t.Name, TiedTo: p.Tied[t.Name], Size: t.Size(), Weight: t.IsWeight(), Integer: t.DType == "I64",
			Quantised: p.isQuantised(t), Range: t.Range, LowRank: p.compressed[t.Name],
		})
	}

	if p.Privacy != nil {
		settings := *p.Privacy
		settings.Rounds = p.Rounds
		settings.Sampling = p.Sampling
		settings.Clip = p.Clip
		old.Privacy = &settings
		if old.Bounded, old.MetricRanges, err = p.boundedMetrics(); err != nil {
			return nil, err
		}
	}
	return old.Apply(encoded, sum)
}

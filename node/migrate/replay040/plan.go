package replay040

import "consilium/node/trainer"

// PlanOf returns the settings of a training that release 0.4.0 has begun.
func PlanOf(p *trainer.Plan) (_ *Plan, err error) {
	old := &Plan{
		Study: p.Study, Seed: p.Seed, Parties: p.Parties, Rounds: p.Rounds, SmallestSet: p.SmallestSet,

		Optimiser: p.Optimiser, Rate: p.Rate, Momentum: p.Settings.Momentum, Epsilon: p.AdamEpsilon, Decay: p.Decay,
		Range: p.StatedRange(), Warmup: p.Warmup, Cosine: p.Schedule == "cosine", AutoNorm: p.AutoNorm(),

		Fit: p.Fit(), Batch: p.Batch, LocalSteps: p.LocalSteps, EvaluateEvery: p.EvaluateEvery,
		Metrics: p.Metrics, AUCs: p.AUCMetrics(), Classes: p.Classes,
		Best: p.Rule.Metric, Least: p.Rule.Least, Patience: p.Rule.Patience,
	}
	for _, t := range p.Tensors {
		old.Tensors = append(old.Tensors, Tensor{
			Name: t.Name, TiedTo: p.Tied[t.Name], Size: t.Size(), Weight: t.IsWeight(), Integer: t.DType == "I64",
			Quantised: p.IsQuantised(t), Range: t.Range, LowRank: p.LowRank(t),
		})
	}

	if p.Privacy != nil {
		settings := *p.Privacy
		settings.Rounds = p.Rounds
		settings.Sampling = p.Sampling
		settings.Clip = p.Clip
		old.Privacy = &settings
		if old.Bounded, old.MetricRanges, err = p.BoundedMetrics(); err != nil {
			return nil, err
		}
	}
	return old, nil
}

package reference

import (
	"context"
	"slices"

	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/table"
)

// NetworkBaselines has the figures of a study's network if it is trained by the same method, but in the clear and without noise. All are
// measured as [analysis.Together.EvaluatePooled] measures the joint model, and on the same patients. A point's Examples are those from
// which its model has learned. A model that could not be trained has no metrics.
type NetworkBaselines struct {
	Alone  []curve.Point // by hospital
	Pooled curve.Point
}

// CompareNetwork trains a single question's network at each hospital alone, and on all tables. It returns nil for DP-SGD, whose steps
// are sized for the noise and the whole federation. Its only error is that of ctx.
func CompareNetwork(ctx context.Context, network analysis.Together, tables []*table.Table) (*NetworkBaselines, error) {
	switch {
	case network.IsAdaptive():
		return compareAdaptive(ctx, network, tables), ctx.Err()
	case network.TrainsPrivately():
		return nil, nil
	}

	network = network.Cached(tables...).Baseline()
	pooled := Train(ctx, network, tables...)
	b := &NetworkBaselines{Pooled: network.EvaluatePooled(pooled, tables...)[0]}
	for _, own := range tables {
		alone := network.EvaluatePooled(network.TrainAlone(ctx, own), tables...)[0]
		alone.Examples = network.EvaluateHere(pooled, own)[0].Examples
		b.Pooled.Examples += alone.Examples
		b.Alone = append(b.Alone, alone)
	}
	return b, ctx.Err()
}

func compareAdaptive(ctx context.Context, network analysis.Together, tables []*table.Table) *NetworkBaselines {
	b := &NetworkBaselines{Pooled: network.EvaluateInTheClear(ctx, tables, nil)}
	for i := range tables {
		b.Alone = append(b.Alone, network.EvaluateInTheClear(ctx, tables[i:i+1], slices.Concat(tables[:i], tables[i+1:])))
	}
	return b
}

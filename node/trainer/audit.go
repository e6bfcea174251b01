package trainer

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
)

// Audit completes Inspect with the checks that need further runs of the program, and adds what they find to the bundle's Faults. s is
// as it was for Inspect, which ran at the first of the hospitals. The others run at the same time, and so need folders of their own.
//
// A run that fails proves nothing, and is ignored. The only error is for an untrained model that contains pooled statistics.
func Audit(ctx context.Context, b *Bundle, s Start, hospitals ...Config) error {
	for i := range hospitals {
		// These runs are trials, so they log nothing and save no tensors.
		hospitals[i].Log, hospitals[i].Logger, hospitals[i].Keep = nil, nil, ""
	}
	if hasPooledInModel(ctx, hospitals[0], b, s) {
		return errors.New("the untrained model contains figures from consilium.pooled, which are not known until the study runs: use " +
			"them in the Dataset or the loss, or in a buffer with persistent=False")
	}
	if !b.isCustom { // the library prepares the rows, and knows that its loss is a mean
		return nil
	}

	// A loss can be a mean at one hospital and not at another, as one over the unpadded hours is where all stays have one length.
	found := make([][]string, len(hospitals))
	var group sync.WaitGroup
	for i, cfg := range hospitals {
		group.Go(func() {
			// Inspect has already run at the first hospital, which gets the test of its rows instead. The others repeat Inspect.
			if i == 0 && dependsOnOtherRows(ctx, cfg, b, s) {
				found[i] = []string{faultOfOwnStatistics}
			} else if again := *b; i > 0 && Inspect(ctx, cfg, &again, s) == nil {
				found[i] = again.Faults
			}
		})
	}
	group.Wait()

	for _, fault := range slices.Concat(found...) {
		if strings.Contains(fault, differsFromPooled) && !slices.Contains(b.Faults, fault) && len(b.Faults) < maxFaults {
			b.Faults = append(b.Faults, fault)
		}
	}
	return nil
}

// differsFromPooled is in the faults that are certain. The others, such as a gradient of zero, may be due to one hospital's few rows.
const differsFromPooled = "so the training will differ from the pooled one"

const faultOfOwnStatistics = "One patient's gradient depends on the other rows of the hospital's table, " + differsFromPooled +
	". That is so if the program standardises, imputes or weights classes by its own rows: take these figures from consilium.pooled."

// hasPooledInModel reports whether the untrained model depends on consilium.pooled: it changes when the placeholder statistics (see
// standIns) are shifted, and does not change when they stay the same, which rules out mere randomness. Every hospital starts from
// the packed model, so such a tensor would keep the placeholders for the whole training.
func hasPooledInModel(ctx context.Context, cfg Config, b *Bundle, s Start) bool {
	differs := func(shift float64) bool {
		again := *b
		s.Pooled = cfg.tableCoding().standIns(shift)
		return Inspect(ctx, cfg, &again, s) == nil && (again.Untrained != b.Untrained || again.Fixed != b.Fixed)
	}
	return len(b.Pooled) > 0 && differs(0.25) && !differs(0)
}

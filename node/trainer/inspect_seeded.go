package trainer

import (
	"context"
	"fmt"
)

// A pretrained model often has a frozen layer that its checkpoint lacks, such as the copy of the new head that peft keeps. Its values
// come from the seed, so a user's script cannot reproduce them, and a processor without AVX2 draws other bits. Such tensors therefore
// travel with the study even if the body stays local.

// maxSentFrozen limits the values of these tensors. BERT-large's pooler has a quarter of that.
const maxSentFrozen = 1 << 22

// Environment variables that make the Python library shift its seeds. A model is often built before the first frame is read.
const (
	shiftLibrarySeed = "CONSILIUM_SHIFT_SEED=library"
	shiftAllSeeds    = "CONSILIUM_SHIFT_SEED=all" // also those that the program passes to torch.manual_seed
)

// sendSeeded finds the local frozen tensors that depend on a seed and, if they are small, returns the model with their values.
func sendSeeded(ctx context.Context, cfg Config, b *Bundle, s Start, model *initialModel) (*initialModel, error) {
	if model.FrozenHashes == nil {
		return model, nil
	}
	changedBy := func(shift string, number int) (names []string, values int64) {
		trial := cfg
		trial.trialEnv = shift
		shifted := s
		shifted.Study += fmt.Sprint("-reseeded-", number)
		shifted.Seed++

		other, err := describe(ctx, trial, b, shifted)
		if err != nil || other.FrozenSizes == nil { // the program insists on its seed, or its library cannot send single tensors
			return nil, 0
		}
		names = differingHashes(model.FrozenHashes, other.FrozenHashes)
		for _, name := range names {
			values += other.FrozenSizes[name]
		}
		return names, values
	}

	// A program that draws most of its body from a seed of its own has asked for just these values to stay local.
	names, values := changedBy(shiftAllSeeds, 1)
	if values > min(maxSentFrozen, model.HashedValues/2) {
		names, values = changedBy(shiftLibrarySeed, 2)
	}
	if names == nil {
		return model, nil
	}
	if values > maxSentFrozen {
		model.Findings = append(model.findings(), warning(fmt.Sprintf("Frozen tensors such as %.100q are drawn at random from the seed, and are too "+
			"large to travel with the study. consilium.load, and hospitals with another processor, may not reproduce them. Save them "+
			"with the pretrained weights, or leave out --frozen local.", names[0])))
		return model, nil
	}

	b.options.SentFrozen = map[string]string{}
	for _, name := range names {
		b.options.SentFrozen[name] = model.FrozenHashes[name]
	}
	return describe(ctx, cfg, b, s)
}

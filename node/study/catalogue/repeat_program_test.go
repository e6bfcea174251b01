package catalogue

import (
	"testing"

	"consilium/model/loop"
	"consilium/node/trainer"
)

func TestALineWithOtherWeightsOrEpochsIsAnotherStudy(t *testing.T) {
	stored := trainer.Bundle{Untrained: "a", Fixed: "b", Loop: &loop.Loop{Epochs: 3}}
	for name, c := range map[string]struct {
		change  func(*trainer.Bundle)
		isAlike bool
	}{
		"a new finding":        {func(b *trainer.Bundle) { b.Findings = []trainer.Finding{{Kind: trainer.Warning}} }, true},
		"other first weights":  {func(b *trainer.Bundle) { b.Untrained = "c" }, false},
		"other frozen weights": {func(b *trainer.Bundle) { b.Fixed = "c" }, false},
		"more epochs":          {func(b *trainer.Bundle) { b.Loop = &loop.Loop{Epochs: 4} }, false},
		"no loop":              {func(b *trainer.Bundle) { b.Loop = nil }, false},
	} {
		packed := stored
		c.change(&packed)
		if got := trainAlike(&stored, &packed); got != c.isAlike {
			t.Errorf("with %s the packs are alike: %v, want %v", name, got, c.isAlike)
		}
	}
}

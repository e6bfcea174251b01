package catalogue

import (
	"testing"

	"consilium/model/batchnorm"
	"consilium/model/loop"
	"consilium/node/trainer"
)

func TestALineWithOtherWeightsOrEpochsIsAnotherStudy(t *testing.T) {
	stored := trainer.Bundle{Untrained: "a", Fixed: "b", Loop: &loop.Loop{Epochs: 3}}
	for name, c := range map[string]struct {
		change  func(*trainer.Bundle)
		isAlike bool
	}{
		"a new finding":        {func(b *trainer.Bundle) { b.Faults = []string{"New."} }, true},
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

func TestAPackIsRecognisedWithoutItsLaterCorrections(t *testing.T) {
	earlier := trainer.Bundle{Loop: &loop.Loop{Epochs: 3}, JointNorms: &batchnorm.Layers{}}
	current := trainer.Bundle{Loop: &loop.Loop{Epochs: 3, BreaksTies: true}, JointNorms: &batchnorm.Layers{Control: 0.15}}

	if !isRepacked(&earlier, current) || !isRepacked(&current, earlier) {
		t.Error("a pack with the keys of 0.17.0 is not recognised as the one without them")
	}
	if !current.Loop.BreaksTies || current.JointNorms.Control == 0 {
		t.Error("the comparison has changed a pack")
	}
}

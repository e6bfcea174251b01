package study

import (
	"consilium/internal/base/words"
	"consilium/model/loop"
	"consilium/node/trainer"
)

// briefLoop adds what follows from a script whose loop consilium.fit has replaced.
func (s *Study) briefLoop(plan *trainer.Plan, b *Brief) {
	if plan.Loop == nil || plan.Validate {
		return
	}

	var lines []string
	if epochs := plan.Loop.Epochs; epochs > 0 && s.Rounds == 0 {
		lines = append(lines, words.Count(epochs, "epoch")+" over the examples of all hospitals.")
	}
	if plan.Loop.Sampler != nil {
		lines = append(lines, "A weighted sampler draws some examples more often than others.")
	}
	if s.Privacy == nil {
		lines = append(lines, "Each round learns from "+describeBatch(plan)+".")
	}
	if s.Privacy == nil && plan.Batch != loop.AllExamples {
		lines = append(lines, "Each hospital gives at least ten examples a round.")
	}
	lines = append(lines, "After the training, the program runs once more and may leave files here.",
		"They stay in this hospital, and may contain patients' data.")
	b.Exact = append(b.Exact, Fact{"Training", lines})
}

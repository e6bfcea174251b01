package trainer

import (
	"bytes"
	"context"
	"fmt"
)

// trainAlike reports whether all hospitals train on the same examples, as they do on one machine if the program reads a file that they
// share. Given the same random numbers, they then compute the same first update. Equal metrics would prove nothing, since hospitals may
// rightly share a test set. A program with random numbers that the library has not seeded goes unnoticed.
func trainAlike(ctx context.Context, b *Bundle, s Start, hospitals []Config) bool {
	plan, err := trialPlan(b, s)
	if err != nil {
		return false
	}

	first := firstUpdate(ctx, plan, hospitals[0])
	if first == nil {
		return false
	}
	for _, cfg := range hospitals[1:] {
		if other := firstUpdate(ctx, plan, cfg); other == nil || other.examples != first.examples || !bytes.Equal(other.values, first.values) {
			return false
		}
	}
	return true
}

// firstUpdate lets a program train one round with fixed random numbers. It returns nil if the program fails, or learns nothing.
func firstUpdate(ctx context.Context, plan *Plan, cfg Config) *update {
	cfg.nameSuffix = fmt.Sprint("-trial-", cfg.Number)
	t := New(ctx, plan, cfg.forTrial())
	defer t.Close()
	t.secrets = Secrets{}

	encoded, err := t.Start()
	if err != nil {
		return nil
	}
	s, err := t.decodeState(encoded)
	if err != nil {
		return nil
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	answer, err := t.runRound(t.ctx, s)
	if err != nil || len(answer.values) == 0 || bytes.Equal(t.modelOf(s, answer), s.model) {
		return nil
	}
	return answer
}

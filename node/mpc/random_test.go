package mpc

import (
	"bytes"
	"context"
	"io"
	"slices"
	"sync"
	"testing"

	"consilium/internal/test/await"
	"consilium/protocol/interactive"
	"consilium/protocol/spdz/learning"
	"consilium/protocol/spdz/questions"
	"consilium/sharing/wide"
)

// systemRandom wraps crypto/rand.Reader in all tests of the package, since replacing that later would race with running hospitals.
var systemRandom seedRecorder

// seedRecorder records the reads that have the length of a seed.
type seedRecorder struct {
	source io.Reader
	mu     sync.Mutex
	seeds  [][wide.SeedSize]byte
}

func (r *seedRecorder) Read(p []byte) (int, error) {
	n, err := r.source.Read(p)
	if n == wide.SeedSize {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.seeds = append(r.seeds, [wide.SeedSize]byte(p))
	}
	return n, err
}

// take returns the seeds since the last call.
func (r *seedRecorder) take() [][wide.SeedSize]byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	seeds := r.seeds
	r.seeds = nil
	return seeds
}

// A party's first message is expanded from its seed, which must be 32 bytes that it has just read from crypto/rand.
func TestComputationsOnSharesAreSeededByTheSystem(t *testing.T) {
	ask, tables := asked(t)
	answer := func(ctx context.Context, m *Mesh) {
		_, _, _ = m.AnswerOnShares(ctx, shared, questions.Study{Ask: ask, Rows: tables[1]})
	}
	train := func(n int) func(context.Context, *Mesh) {
		plan := sharesPlanOf(t, n, 1, learning.Settings{})
		return func(ctx context.Context, m *Mesh) { _, _, _ = m.LearnOnShares(ctx, shared, learning.Study{Plan: plan}) }
	}

	for name, c := range map[string]struct {
		n       int
		stream  uint64 // from which the engine or its backend draws
		compute func(context.Context, *Mesh)
	}{
		"questions":             {3, 0, answer},
		"questions between two": {2, 1, answer},
		"training":              {3, 0, train(3)},
		"training between two":  {2, 1, train(2)},
	} {
		t.Run(name, func(t *testing.T) {
			p := all(t, c.n)
			systemRandom.take()
			first := firstMessage(t, p, c.compute)

			if !slices.ContainsFunc(systemRandom.take(), func(seed [wide.SeedSize]byte) bool {
				stream := make([]byte, 1024)
				wide.NewExpander(seed, c.stream).Bytes(stream)
				return bytes.Contains(stream, first[:wide.SeedSize])
			}) {
				t.Error("the first message comes from no seed that the system has supplied")
			}
		})
	}
}

// firstMessage lets hospital 1 compute until the others have its first message, and returns the one to hospital 2.
func firstMessage(t *testing.T, p *parties, compute func(context.Context, *Mesh)) []byte {
	ctx, cancel := await.Context(t)
	defer cancel()

	var first []byte
	var running sync.WaitGroup
	running.Go(func() { compute(ctx, p.mesh(1)) })
	for party := 2; party < len(p.meshes); party++ {
		running.Go(func() {
			_, _ = p.mesh(party).Compute(ctx, "study "+shared.String()[:16], func(c *interactive.Channel) error {
				message, err := c.Receive(1)
				if party == 2 {
					first = message
					cancel()
				}
				return err
			})
		})
	}
	running.Wait()

	if len(first) < wide.SeedSize {
		t.Fatalf("the first message has %d bytes, want at least a nonce", len(first))
	}
	return first
}

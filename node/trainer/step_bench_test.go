package trainer

import (
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/require"
	"consilium/node/identity"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// BenchmarkStages times the stages of a step that a node takes one after another, for 11 million weights under Adam and scheme masked:
// it encodes its gradient, masks, hashes, adds and unmasks it, takes the joint step, and hashes the state and its model. Four hospitals take
// turns, so that each has all cores, and only the first is timed. There is no program, network or disk. Compare -cpu 1,2.
func BenchmarkStages(b *testing.B) {
	bundle := &Bundle{Method: "fit"}
	for i := range 11 {
		bundle.Tensors = append(bundle.Tensors, Tensor{Name: fmt.Sprint("w", i), DType: "F32", Shape: []int{1000, 1000}})
	}
	plan, err := NewPlan(Plan{Settings: Settings{Optimiser: Adam}, Parties: 4, Rounds: 1000, Bundle: bundle})
	require.NoError(b, err)

	gradient := make([]byte, 4*plan.Size())
	for i := range plan.Size() {
		putFloat(gradient, i, float64(i%1000)/1e6)
	}
	encoded := plan.initialState(make([]byte, len(gradient)))
	first, err := plan.decodeState(encoded)
	require.NoError(b, err)
	first.setHead(headStep, 1)
	first.setHead(headExamples, 400)

	took := map[string]time.Duration{}
	timed := func(stage string, hospital protocol.Party, work func()) {
		began := time.Now()
		work()
		if hospital == 1 {
			took[stage] += time.Since(began)
			took["all"] += time.Since(began)
		}
	}
	step := func() {
		s, err := plan.decodeState(encoded)
		require.NoError(b, err)
		updates := make([]protocol.Vector, plan.Parties)
		for i := range updates {
			timed("encode", protocol.Party(i+1), func() {
				updates[i], err = plan.encode(s, &update{examples: 100, values: gradient, isGradient: true})
			})
			require.NoError(b, err)
		}

		sum := maskedSum(b, updates, plan.Limit(), func(p protocol.Party, work func()) { timed("sum", p, work) })
		timed("step", 1, func() { encoded, err = plan.Apply(encoded, sum) })
		require.NoError(b, err)
		timed("hash", 1, func() { // as in a node, the model is named while the state is saved
			var naming sync.WaitGroup
			naming.Go(func() { plan.Aggregate(encoded) })
			protocol.Leaves(slices.Collect(slices.Chunk(encoded, protocol.ChunkSize)))
			naming.Wait()
		})
	}

	for range 2 { // until the heap has all its memory
		step()
	}
	clear(took)
	for b.Loop() {
		step()
	}
	b.ReportMetric(0, "ns/op")
	for stage, total := range took {
		b.ReportMetric(total.Seconds()*1000/float64(b.N), stage+"-ms")
	}
}

// maskedSum plays a round that adds before it opens, and returns its sum. It takes each step of a hospital through run.
func maskedSum(b *testing.B, updates []protocol.Vector, limit int64, run func(protocol.Party, func())) (sum protocol.Vector) {
	rounds := maskedRounds(b, len(updates), len(updates[0]), limit)
	served := map[protocol.Hash]protocol.Source{}
	type delivery struct {
		to    int
		event protocol.Event
	}
	var queue []delivery
	for i, v := range updates {
		queue = append(queue, delivery{i, protocol.Trained{Update: v}})
	}

	for ; len(queue) > 0; queue = queue[1:] {
		to := queue[0].to
		var effects protocol.Effects
		var err error
		run(protocol.Party(to+1), func() { effects, err = rounds[to].Step(queue[0].event) })
		require.NoError(b, err)

		for _, part := range effects.Serve {
			served[part.Ref.Root] = part.Source
		}
		for _, m := range effects.Send {
			for other := range rounds {
				queue = append(queue, delivery{other, protocol.Received{Message: m}})
			}
		}
		for _, w := range effects.Want {
			queue = append(queue, delivery{to, protocol.Fetched{Ref: w.Ref, First: w.First, Count: w.Count, Source: served[w.Ref.Root]}})
		}
		if effects.Outcome != nil {
			sum = effects.Outcome.Sum
		}
	}
	return sum
}

func maskedRounds(b *testing.B, hospitals, length int, limit int64) (rounds []*protocol.Round) {
	d := protocol.Description{
		Federation: "bench",
		Epoch:      1,
		Step:       StepTrain,
		Scheme:     protocol.SchemeMasked,
		Sliced:     true,
		Modulus:    32,
		Length:     uint64(length),
		Limit:      uint64(limit),
		Thresholds: protocol.Thresholds{Parties: hospitals, Dropouts: 1},
		Deadlines:  protocol.Deadlines{Commit: 10, Deal: 10, Attest: 10, View: 10},
	}
	public := make([]ed25519.PublicKey, hospitals)
	private := make([]ed25519.PrivateKey, hospitals)
	for i := range hospitals {
		var err error
		public[i], private[i], err = ed25519.GenerateKey(nil)
		require.NoError(b, err)
	}

	for i := range hospitals {
		self := protocol.Party(i + 1)
		masks, err := scheme.New(self, d, nil)
		require.NoError(b, err)
		round, err := protocol.NewRound(protocol.Config{
			Self:        self,
			Description: d,
			Signer:      identity.NewSigner(identity.FromKey(private[i]), public),
			Sealer:      identity.Sealer{},
			Random:      rand.Reader,
			AddFirst:    true,
			GoesOn:      func(protocol.Vector) bool { return true },
		}, masks)
		require.NoError(b, err)
		rounds = append(rounds, round)
	}
	return rounds
}

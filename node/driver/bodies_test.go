package driver

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"testing"

	"consilium/internal/test/long"
	"consilium/node/nodetest"
	"consilium/protocol"
)

// numbers is work with vectors of any length: a state says how
// many sums there were.
type numbers struct {
	party  int
	rounds int
	length int
	sums   *sync.Map // by round
	limit  int64     // of a value; 0: 2⁵⁰
	wraps  bool
	vary   bool // from round to round: else a round's sum is that of the round before, and is here
}

func (numbers) Close() {}

func (w numbers) Start() ([]byte, error) { return make([]byte, 8), nil }

func (w numbers) Next(state []byte) (Step, bool, error) {
	if len(state) != 8 {
		return Step{}, false, errors.New("a state of another length")
	}
	round := binary.BigEndian.Uint64(state)
	limit := w.limit
	if limit == 0 {
		limit = 1 << 50
	}
	return Step{Name: "sum", Length: w.length, Limit: limit, Wraps: w.wraps}, round < uint64(w.rounds), nil
}

func (w numbers) Update(a Attempt) (protocol.Vector, error) {
	v := make(protocol.Vector, w.length)
	for i := range v {
		v[i] = int64(w.party*1_000_003+i*7) * int64(1-2*(i%2))
		if w.vary {
			v[i] += int64(binary.BigEndian.Uint64(a.State))
		}
		if w.limit > 0 {
			v[i] %= w.limit
		}
	}
	return v, nil
}

func (w numbers) Apply(state []byte, sum protocol.Vector, _ []protocol.Party) ([]byte, error) {
	round := binary.BigEndian.Uint64(state)
	if w.sums != nil {
		w.sums.Store(fmt.Sprint(w.party, " ", round), sum)
	}
	return binary.BigEndian.AppendUint64(nil, round+1), nil
}

func (f *federation) sumNumbers(rounds, length int) *sync.Map {
	sums := &sync.Map{}
	for i := range f.work {
		f.work[i] = numbers{party: i + 1, rounds: rounds, length: length, sums: sums}
	}
	return sums
}

func (f *federation) checkNumbers(sums *sync.Map, length int, included ...int) {
	f.t.Helper()
	sums.Range(func(key, value any) bool {
		sum := value.(protocol.Vector)
		for i := range length {
			want := int64(0)
			for _, p := range included {
				want += int64(p*1_000_003+i*7) * int64(1-2*(i%2))
			}
			if sum[i] != want {
				f.t.Fatalf("%v: value %d is %d, want %d", key, i, sum[i], want)
			}
		}
		return true
	})
}

// Vectors that do not fit into messages travel over streams, in several chunks.
func TestLargeBodies(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 4, plan{})
	const length = 50_000 // 7 chunks
	sums := f.sumNumbers(1, length)
	f.runAll(f.once)
	f.checkNumbers(sums, length, 1, 2, 3, 4)
}

// A hospital that crashes after it has posted large boxes, and comes back,
// serves the very same ones.
func TestLargeBodiesAfterACrash(t *testing.T) {
	long.SkipIfShort(t)

	for _, phase := range nodetest.Sample(t, protocol.Attest, protocol.Open, protocol.Combine) {
		t.Run(phase.String(), func(t *testing.T) {
			f := newFederation(t, 3, plan{})
			const length = 30_000
			sums := f.sumNumbers(1, length)
			f.runAll(func(ctx context.Context, i int) ([]byte, error) {
				if i == 0 {
					cfg := f.config(i)
					cfg.Hooks.BeforePhase = crashAt(0, phase)
					if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
						return nil, err
					}
				}
				return f.once(ctx, i)
			})
			f.checkNumbers(sums, length, 1, 2, 3)
		})
	}
}

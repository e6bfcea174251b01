package driver

import (
	"context"
	"crypto/rand"
	"sync"
	"testing"

	"consilium/internal/test/secrecy"
	"consilium/protocol"
)

func TestEveryRoundDrawsFromTheSystemAndHasAFreshKey(t *testing.T) {
	virtually(t, 3, plan{Rounds: 2}, func(t *testing.T, f *federation) {
		var mu sync.Mutex
		var keys [][]byte
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			cfg.Hooks.Round = func(c *protocol.Config, s protocol.Scheme) protocol.Scheme {
				if c.Random != rand.Reader {
					t.Errorf("round %d draws from a %T, want crypto/rand.Reader", c.Description.Round, c.Random)
				}
				private, _, err := c.Sealer.NewKey()
				if err != nil {
					t.Error(err)
				}

				mu.Lock()
				defer mu.Unlock()
				keys = append(keys, private)
				return s
			}
			return f.run(ctx, cfg, i)
		})

		if len(keys) < 3*2 {
			t.Fatalf("%d rounds began, want two at each of three hospitals", len(keys))
		}
		var pool secrecy.Pool
		for _, key := range keys {
			pool.Add(t, "a round's private key", key)
		}
	})
}

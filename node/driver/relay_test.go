package driver

import (
	"context"
	"testing"

	"consilium/internal/test/long"
	"consilium/node/nodetest"
	"consilium/protocol"
)

// behindFirewalls has the first hospitals relay, and the others listen nowhere.
func (f *federation) behindFirewalls(relays, i int) setup {
	cfg := f.config(i)
	if cfg.Relay = i < relays; !cfg.Relay {
		cfg.Options.Listen = []string{}
	}
	return cfg
}

// Hospitals that let nobody in fetch large bodies from each other through the only one
// that has an address.
func TestLargeBodiesThroughARelay(t *testing.T) {
	long.SkipIfShort(t)

	f := newFederation(t, 4, plan{Deadlines: patient})
	const length = 50_000
	sums := f.sumNumbers(1, length)
	f.runAll(func(ctx context.Context, i int) ([]byte, error) { return f.run(ctx, f.behindFirewalls(1, i), i) })
	f.checkNumbers(sums, length, 1, 2, 3, 4)
}

// One of two relays suddenly carries nothing more between hospitals, and does not say so.
// Nobody is left out of a sum: there is the other one.
func TestARelayKeepsNobodyOut(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newFederation(t, 4, plan{Deadlines: protocol.Deadlines{Commit: 500, Deal: 500, Attest: 500, View: 100}})
	const length, cut = 20_000, 2
	sums := f.sumNumbers(cut+3, length)
	silent, fall := context.WithCancel(t.Context())
	defer fall()
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := f.behindFirewalls(2, i)
		if i > 0 {
			return f.run(ctx, cfg, i)
		}
		cfg.Relay = false // but for one of the test's
		cfg.Hooks.BeforePhase = func(_ context.Context, round uint64, _ protocol.Phase) error {
			if round == cut {
				fall()
			}
			return nil
		}
		n, err := f.start(cfg, i)
		if err != nil {
			return nil, err
		}
		defer n.hospital.Close()
		defer nodetest.Relay(t, n.hospital.Host, silent)()
		return n.Run(ctx)
	})
	f.checkNumbers(sums, length, 1, 2, 3, 4)
}

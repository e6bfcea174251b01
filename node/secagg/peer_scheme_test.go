package secagg

import (
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
	"consilium/node/nodetest"
	"consilium/protocol"
)

func TestANewSeriesWithByzantineMembersIsMasked(t *testing.T) {
	for _, c := range []struct {
		liars        int
		stored, want string
	}{{1, "", "masked"}, {1, "masked", "masked"}, {1, "shamir", "shamir"}, {0, "", "shamir"}} {
		synctest.Test(t, func(t *testing.T) {
			f := nodetest.New(t, protocol.Thresholds{Parties: 6, Liars: c.liars})
			f.Simulate()
			bind := func(scheme string) error {
				cfg, err := Config{Scheme: scheme, Length: 1, Limit: 1}.withDefaults()
				require.NoError(t, err)
				b, err := openBinding(f.Homes[0], cfg.description("pilot"))
				if err != nil {
					return err
				}
				return b.save()
			}
			if c.stored != "" {
				require.NoError(t, bind(c.stored))
			}

			cfg := Config{Length: 1, Limit: 1, Timeout: defaultTimeout, Node: f.Options(0)}
			peer, err := Join(f.Homes[0], "pilot", cfg)
			require.NoError(t, err)
			if got := cfg.defaultScheme(peer.hospital, "pilot"); got != c.want {
				t.Errorf("%+v: got the scheme %s", c, got)
			}
			require.NoError(t, peer.Close())

			// Join refuses any scheme but the one to which the name is bound.
			require.NoError(t, bind(c.want))
			peer, err = Join(f.Homes[0], "pilot", cfg)
			require.NoError(t, err)
			require.NoError(t, peer.Close())
		})
	}
}

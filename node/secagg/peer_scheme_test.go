package secagg

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
	"consilium/node/nodetest"
	"consilium/protocol"
)

func TestJoinWarnsOfTheDefaultSchemeWithByzantineMembers(t *testing.T) {
	for _, c := range []struct {
		liars  int
		scheme string
		warns  bool
	}{{1, "", true}, {1, "masked", false}, {0, "", false}} {
		synctest.Test(t, func(t *testing.T) {
			f := nodetest.New(t, protocol.Thresholds{Parties: 6, Liars: c.liars})
			f.Simulate()

			var log bytes.Buffer
			cfg := Config{Scheme: c.scheme, Length: 1, Limit: 1, Node: f.Options(0)}
			cfg.Node.Logger = slog.New(slog.NewTextHandler(&log, nil))
			peer, err := Join(f.Homes[0], "pilot", cfg)
			require.NoError(t, err)
			require.NoError(t, peer.Close())

			if strings.Contains(log.String(), "Config.Scheme") != c.warns {
				t.Errorf("%+v: the log has %q", c, &log)
			}
		})
	}
}

package scheme

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/sharing"
)

func TestShamirRefusesValuesWhoseSumCouldWrapAround(t *testing.T) {
	for _, n := range []int{3, 4, 12} {
		for _, limit := range []uint64{0, 1000, 1 << 60} {
			d := protocol.Description{Scheme: protocol.SchemeShamir, Thresholds: protocol.Thresholds{Parties: n}, Length: 1, Limit: limit}
			s, err := New(1, d, nil)
			require.NoError(t, err)

			most := sharing.MaxInt / int64(n)
			for v, fits := range map[int64]bool{7: true, most: true, -most: true, most + 1: false, -most - 1: false, 1 << 59: false} {
				_, err := s.Deal(protocol.Vector{v}, protocol.Seed{})
				if (err == nil) != fits || err != nil && strings.Contains(err.Error(), fmt.Sprint(v)) {
					t.Errorf("%d among %d with the limit %d: %v; want it dealt: %t, and never quoted", v, n, limit, err, fits)
				}
			}
		}
	}
}

func TestShamirDealsTheFalseUpdateOfASimulation(t *testing.T) {
	d := protocol.Description{Scheme: protocol.SchemeShamir, Thresholds: protocol.Thresholds{Parties: 12}, Length: 1, Limit: 1 << 52}
	s, err := New(1, d, nil)
	require.NoError(t, err)
	_, err = s.Deal(protocol.FalseUpdate(protocol.Vector{0}, d), protocol.Seed{})
	require.NoError(t, err)
}

package rig

import (
	"strings"
	"testing"
	"time"

	"consilium/internal/test/require"
	"consilium/protocol"
)

func TestLinksOfPairs(t *testing.T) {
	loss := 0.1
	names := []string{"north", "south", "east"}
	l, err := Links{
		Profile: "lan",
		Loss:    &loss,
		Pairs: []LinkPair{
			{Between: []string{"north", "east"}, Latency: "80ms"}, {Between: []string{"south", "north"}, Profile: "dsl"},
		},
	}.Parse()
	require.NoError(t, err)
	require.NoError(t, l.ParsePairs(names))
	for _, c := range []struct {
		a       protocol.Party
		b       protocol.Party
		latency time.Duration
		loss    float64
	}{
		{2, 3, time.Millisecond, 0.1}, {1, 3, 80 * time.Millisecond, 0.1}, {3, 1, 80 * time.Millisecond, 0.1},
		{1, 2, 35 * time.Millisecond, 0.002},
	} {
		if latency, loss := l.Between(c.a, c.b); latency != c.latency || loss != c.loss {
			t.Errorf("%d to %d: %v, %v", c.a, c.b, latency, loss)
		}
	}
	for _, bad := range []LinkPair{{Between: []string{"north"}}, {Between: []string{"north", "weast"}},
		{Between: []string{"north", "east"}, Profile: "isdn"}} {
		l.Pairs = []LinkPair{bad}
		if err, want := l.ParsePairs(names), "between"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want an error with %q", bad, err, want)
		}
	}
}

package sim

import (
	"context"
	"log/slog"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
)

// If there are more hospitals than holders of the key, the key says how many open a sum: 9 of 18, and not a quorum of 10.
func TestSimulationCountsHoldersOfTheKey(t *testing.T) {
	const n = 18
	f := &Settings{Hospitals: n, Scheme: protocol.SchemePaillier, Crypto: "fast", Values: 1}
	opt := protocoltest.Options{Thresholds: protocol.Thresholds{Parties: n, Dropouts: 7}, Scheme: f.Scheme}
	require.NoError(t, (&batch{Settings: f}).testKeys(&opt))
	if k := (&batch{Settings: f}).report(opt, protocoltest.Summary{}, 0).Threshold; k != 9 {
		t.Errorf("sim reports %d", k)
	}
}

// Ctrl-C ends a simulation of any length.
func TestInterruptEndsRuns(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	f := &Settings{Hospitals: 4, Dropouts: 1, Values: 1, Runs: 1000, Modulus: 64, Scheme: protocol.SchemeShamir, Crypto: "fast"}
	_, err := f.Run(ctx, func(string, ...any) {}, slog.New(slog.DiscardHandler))
	if want := "interrupted"; err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got %v, want an error with %q", err, want)
	}
}

// Rounds are sliced when the flag says so, or when it is cheaper.
func TestSimulationSlices(t *testing.T) {
	for _, c := range []struct {
		scheme string
		sliced string
		values int
		want   bool
		fails  bool
	}{
		{"masked", "true", 8, true, false}, {"masked", "false", 1_000_000, false, false}, {"masked", "auto", 8, false, false},
		{"masked", "auto", 1_000_000, true, false}, {"shamir", "auto", 8, false, false}, {"shamir", "false", 8, false, false},
		{"shamir", "true", 8, false, true}, {"masked", "perhaps", 8, false, true},
	} {
		f := &Settings{
			Hospitals: 20, Liars: 1, Dropouts: 2, Values: c.values, Modulus: 32, Runs: 1,
			Scheme: c.scheme, Sliced: c.sliced, Crypto: "fast",
		}
		opt, err := (&batch{Settings: f}).options()
		if (err != nil) != c.fails || (opt.Sliced != nil) != c.want || c.want && !opt.Sliced(c.values, 1) {
			t.Errorf("%+v: sliced %v, %v", c, opt.Sliced != nil, err)
		}
	}
}

func TestSimulationCountsItsFaults(t *testing.T) {
	f := &Settings{
		Hospitals: 7, Dropouts: 3, Values: 1, Runs: 5, Modulus: 64, Scheme: protocol.SchemeShamir, Crypto: "fast",
		Drops: []string{"1@1", "2@1:deal"}, Faults: []string{"pause:3@1:deal+1"},
	}
	r, err := f.Run(t.Context(), func(string, ...any) {}, slog.New(slog.DiscardHandler))
	require.NoError(t, err)

	if want := "Injected 15 faults: 10 kill, 5 pause."; !strings.Contains(r.Text(), want) {
		t.Errorf("%q is not in:\n%s", want, r.Text())
	}

	f.Drops = nil
	f.Faults = nil
	f.RandomFaults = 0.5
	f.Runs = 20
	r, err = f.Run(t.Context(), func(string, ...any) {}, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	if r.Faults["kill"] == 0 || len(r.Faults) < 4 {
		t.Errorf("random faults are counted as %v", r.Faults)
	}
}

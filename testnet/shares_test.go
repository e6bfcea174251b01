package testnet

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/testnet/input"
)

// Hospitals drop out of a training on shares at any point, and return or not. The model is that of the training in the clear, and
// equal to the bit with the same roundings. Otherwise the demonstration names the missing hospitals.
func TestSharesWithDropouts(t *testing.T) {
	long.SkipIfShort(t)

	all := []string{"north", "south", "east", "west"}
	some := long.Some(t, 5)
	for _, c := range []struct {
		hospitals    int
		faults       []string
		mode         string
		computations int
		left         []string
	}{
		{4, nil, InProcess, 1, all},
		{3, []string{"kill:east@6:open+1"}, InProcess, 2, all[:3]},
		{4, []string{"kill:east@6:combine"}, InProcess, 2, []string{"north", "south", "west"}},
		{3, []string{"kill:2@0:deal+1"}, InProcess, 2, all[:3]},
		{4, []string{"kill:west@2:open"}, InProcess, 2, all[:3]},
		{3, []string{"kill:north@8:open+2"}, InProcess, 2, all[:3]},
		{3, []string{"kill:north@8:combine"}, InProcess, 1, all[:3]},
		{3, []string{"pause:south@3:open+1", "disconnect:east@4:combine+1"}, InProcess, 1, all[:3]},
		{4, []string{"disconnect:south@4:open"}, InProcess, 2, []string{"north", "east", "west"}},
		{4, []string{"kill:north@2:open+1", "pause:south@6:open"}, Virtual, 3, []string{"north", "east", "west"}},
	} {
		if !some() {
			continue
		}
		name := strings.Join(append([]string{c.mode}, c.faults...), ", ")
		t.Run(name, func(t *testing.T) {
			r, err := run(t, DemoOptions{
				Scheme:    "spdz",
				Hospitals: c.hospitals,
				Rounds:    7,
				Faults:    c.faults,
				Mode:      c.mode,
				Seed:      1,
			})
			exact(t, r, err)
			if s := r.Shares; s.Computations != c.computations || !slices.Equal(s.Hospitals, c.left) || s.Threshold != 1 {
				t.Errorf("%d computations, %v in the end, any %d learn nothing; want %d, %v, 1", s.Computations, s.Hospitals,
					s.Threshold, c.computations, c.left)
			}
			if len(r.Rounds) != 7 || r.Standardise == nil || r.Evaluate == nil || r.SecureMetrics == nil {
				t.Errorf("%d rounds, standardised %v, evaluated %v", len(r.Rounds), r.Standardise, r.Evaluate)
			}
		})
	}
}

// Three of four hospitals can compute a few rounds ahead of the fourth.
func TestSharesReportNoRoundAheadOfAnAbsentHospital(t *testing.T) {
	long.SkipIfShort(t)

	for fault, wantRounds := range map[string]int{"pause:west@2:open": 1, "pause:west@2:open+1": 7, "kill:west@2:open+1": 7} {
		r, err := run(t, DemoOptions{Scheme: "spdz", Hospitals: 4, Rounds: 7, Faults: []string{fault}, Mode: Virtual, Seed: 1})
		exact(t, r, err)
		for i, round := range r.Rounds {
			if slices.Contains(round.Included, "west") != (i < wantRounds) || round.BytesStream < 0 {
				t.Errorf("%s: round %d has %v and %d bytes", fault, i+1, round.Included, round.BytesStream)
			}
		}
	}
}

func TestProgressOnSharesCountsBytesAcrossARestart(t *testing.T) {
	long.SkipIfShort(t)

	var sent []int64
	opt := silent()
	opt.Tell = func(e Event) {
		if e.What == Shared {
			sent = append(sent, e.Bytes)
		}
	}
	r, err := Demo(t.Context(), DemoOptions{Scheme: "spdz", Rounds: 7, Faults: []string{"kill:west@7:open+1"}, Mode: Virtual, Seed: 1}, opt)
	exact(t, r, err)

	if total := r.Shares.Bytes; !slices.IsSorted(append(sent, total)) || slices.Max(sent) < total/2 {
		t.Errorf("the progress lines count %v bytes, want them to rise towards %d", sent, total)
	}
}

// Three hospitals of which one is lost pause, and the demonstration ends. So do four if the study demands that two together learn
// nothing.
func TestSharesPauseWhenTooFewAreLeft(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	r, err := run(t, DemoOptions{Scheme: "spdz", Hospitals: 3, Rounds: 7, Faults: []string{"kill:east@2:open"}})
	quorum := (*QuorumError)(nil)
	if !errors.As(err, &quorum) || !slices.Equal(quorum.Missing, []string{"east"}) || quorum.Round != 2 {
		t.Fatalf("%v", err)
	}
	if dropped := round(t, r, 2).Dropped; len(dropped) != 1 || dropped[0] != (Dropped{"east", "open"}) {
		t.Errorf("dropped in round 2: %v", dropped)
	}
}

func TestSharesFaultsThatCannotBe(t *testing.T) {
	for fault, want := range map[string]string{
		"kill:east@2:deal": "rounds 1 to 8 have open and combine", "kill:east@0:open": "has deal",
		"kill:east@2:mask": "have open and combine",
		"kill:east@0:deal": "kill:east@0:deal+1", "slow:east@2:open": "kill, pause and disconnect",
		"kill:east@9:open":        "rounds 0 (standardisation) to 8",
		"wrong-share:east@2:open": "kill, pause and disconnect",
	} {
		_, err := run(t, DemoOptions{Scheme: "spdz", Rounds: 7, Faults: []string{fault}})
		input := (*input.Error)(nil)
		if !errors.As(err, &input) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", fault, err)
		}
	}
}

// A manifest cannot ask to compare what does not open.
func TestSharesManifests(t *testing.T) {
	long.SkipIfShort(t)

	const text = "hospitals = 3\nfaults = [\"kill:2@3:open+1\"]\n[study]\ntask = \"synthetic\"\nscheme = \"spdz\"\nrounds = 6\n" +
		"[study.spdz]\n"
	opt := Options{Logger: slog.New(slog.DiscardHandler), Tell: quiet}
	ctx, cancel := await.Context(t)
	defer cancel()
	r, err := Run(ctx, write(t, text+"passive = true\n", nil), Virtual, opt)
	if err != nil || r.VirtualSeconds == nil || r.Shares.Security != "passive" || len(r.Checks) < 4 {
		t.Errorf("%+v, %v", r, err)
	}
	for manifest, mode := range map[string]string{text + "reveal = \"predictions\"\n": Virtual, text: Sim} {
		if _, err := Run(ctx, write(t, manifest, nil), mode, opt); err == nil || !strings.Contains(err.Error(), "spdz") &&
			!strings.Contains(err.Error(), "weights") {
			t.Errorf("mode %s: %v", mode, err)
		}
	}
}

// Two hospitals train on oblivious transfer. If one was away, both begin anew.
func TestSharesOfTwo(t *testing.T) {
	long.SkipUnlessSlow(t)
	t.Parallel()

	few := 0.9
	r, err := run(t, DemoOptions{
		Scheme:       "spdz",
		Hospitals:    2,
		Rounds:       2,
		TestFraction: &few,
		Faults:       []string{"kill:south@2:open+1"},
		Seed:         1,
	})
	exact(t, r, err)
	if s := r.Shares; s.Computations != 2 || s.Threshold != 1 || r.SecureMetrics != nil || len(r.Rounds) != 2 {
		t.Errorf("%+v, %d rounds, joint metrics %v", s, len(r.Rounds), r.SecureMetrics)
	}
	for opt, want := range map[*DemoOptions]string{
		{Scheme: "spdz", Faults: []string{"kill:south@2:open"}}: "two hospitals cannot go on without one of them",
		{Scheme: "shamir"}:              "--scheme spdz, which trains two",
		{Scheme: "spdz", Passive: true}: "passive",
	} {
		opt.Hospitals = 2
		opt.Rounds = 2
		if _, err := run(t, *opt); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want an error with %q", *opt, err, want)
		}
	}
}

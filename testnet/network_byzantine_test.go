package testnet

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
	"consilium/testnet/input"
)

// A hospital lies, as a real node and in the pure machine. The study runs to its end, and every sum is right. The evidence in the
// homes names only that hospital. It is verified from its files, as by a third party.
func TestByzantineHospitals(t *testing.T) {
	long.SkipIfShort(t)

	some := long.Some(t, 5)
	for _, c := range []struct {
		scheme string
		n      int
		faults []string
		named  bool // it surely is
	}{
		{"masked", 4, []string{"equivocate:2@1:agree"}, true},
		{"masked", 4, []string{"wrong-opening:2@1:open"}, false}, // a hospital with k others' openings ignores it
		{"masked", 4, []string{"wrong-share:2@1:deal+1"}, false},
		{"masked", 4, []string{"bad-proof:2@1:deal+1"}, false},
		{"paillier", 4, []string{"wrong-share:2@1:deal+1"}, true},
		{"paillier", 4, []string{"bad-proof:2@1:deal", "equivocate:2@2:describe"}, true},
		{"shamir", 6, []string{"wrong-share:6@1:check", "wrong-opening:6@1:open"}, false},
		{"shamir", 8, []string{"equivocate:8@1:commit", "kill:2@1:deal"}, true},
	} {
		for _, mode := range []string{Virtual, Sim} {
			if !some() {
				continue
			}
			t.Run(fmt.Sprintf("%s/%s/%s", c.scheme, strings.Join(c.faults, "+"), mode), func(t *testing.T) {
				dropouts := 0
				if slices.ContainsFunc(c.faults, func(f string) bool { return strings.HasPrefix(f, "kill") }) {
					dropouts = 1
				}
				manifest := fmt.Sprintf("hospitals = %d\ntolerate_liars = 1\ntolerate_dropouts = %d\nfaults = [\"%s\"]\n[study]\n"+
					"task = \"synthetic\"\nrounds = 3\nscheme = %q\n",
					c.n, dropouts, strings.Join(c.faults, `", "`), c.scheme)
				r, err := Run(t.Context(), write(t, manifest+untested, nil), mode, silent())
				require.NoError(t, err)
				if r.AggregateError != 0 || len(r.Rounds) != 3 || r.Liars != 1 {
					t.Errorf("%+v", r.DemoReport)
				}
				if c.named && mode != Sim && len(r.Named) == 0 { // there one half sees only one version
					t.Errorf("nobody is named")
				}
			})
		}
	}
}

// A false update ends the study at all hospitals alike. The scenario expects that, so the run is no failure. The report says
// whose updates were in the sum.
func TestFalseUpdateEndsTheStudy(t *testing.T) {
	long.SkipIfShort(t)

	some := long.Some(t, 3)
	for _, mode := range []string{Virtual, Sim} {
		for _, c := range []struct {
			scheme string
			liars  int
			fault  string
			round  uint64
		}{
			{"shamir", 0, "false-update:2@2:deal", 2}, {"masked", 0, "false-update:2@0:deal", 0},
			{"masked", 1, "false-update:2@4:deal", 4}, {"paillier", 1, "false-update:2@2:deal", 2},
			{"masked", 0, "false-update:2@2:deal\", \"kill:3@2:attest+1", 2},
		} {
			if !some() {
				continue
			}
			manifest := fmt.Sprintf("hospitals = 4\ntolerate_liars = %d\nfaults = [\"%s\"]\n[study]\ntask = \"synthetic\"\nrounds = 3\n"+
				"scheme = %q\n", c.liars, c.fault, c.scheme)
			r, err := Run(t.Context(), write(t, manifest, nil), mode, silent())
			if err != nil {
				t.Errorf("%s, %+v: %v", mode, c, err)
				continue
			}
			if end := r.Ended; end == nil || !end.FalseUpdate || end.Round != c.round || !slices.Contains(end.Included, "south") ||
				r.Weights != nil || len(r.Named) > 0 {
				t.Errorf("%s, %+v: it ended by %v: %+v", mode, c, r.Ended, r.DemoReport)
			}
		}
	}
}

// A demonstration tolerates as many liars as it has, or says what that would need.
func TestDemoWithByzantineHospitals(t *testing.T) {
	long.SkipIfShort(t)

	r, err := Demo(t.Context(), DemoOptions{Hospitals: 4, Rounds: 2, Faults: []string{"equivocate:2@1:commit"}, TestFraction: noTestRows}, silent())
	require.NoError(t, err)
	if r.Scheme != protocol.SchemeMasked || r.Liars != 1 || r.Named["south"] == 0 {
		t.Errorf("%+v", r)
	}
	for faults, want := range map[string]string{
		"equivocate:2@1:commit equivocate:3@1:commit": "4 hospitals do not tolerate 2 dishonest",
		"wrong-opening:2@1:deal":                      "means something in [open combine] only",
	} {
		_, err := Demo(t.Context(), DemoOptions{Hospitals: 4, Rounds: 2, Faults: strings.Split(faults, " ")}, silent())
		if input := (*input.Error)(nil); !errors.As(err, &input) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", faults, err)
		}
	}
}

// One of three hospitals is gone before it deals. The round has no result, and its step is retried when the hospital is back.
func TestAbortedRoundsAreReported(t *testing.T) {
	long.SkipIfShort(t)

	for _, mode := range []string{Virtual, Sim} {
		manifest := "hospitals = 3\nfaults = [\"kill:2@1:commit+1\"]\n[study]\ntask = \"synthetic\"\nrounds = 3\n[study.deadlines]\n" +
			"stall = 50\n"
		r, err := Run(t.Context(), write(t, manifest, nil), mode, silent())
		if err != nil {
			t.Fatal(mode, err)
		}
		if len(r.Rounds) != 4 || r.Rounds[0].Unopened == "" || len(r.Rounds[0].Included) != 0 || r.Rounds[1].Unopened != "" ||
			r.Rounds[1].Round != 2 || r.Evaluate == nil || r.Evaluate.Round != 5 {
			t.Errorf("%s: %+v, %+v", mode, r.Rounds, r.Evaluate)
		}
	}
}

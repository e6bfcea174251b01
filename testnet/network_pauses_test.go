package testnet

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// inSimulatedModes runs a manifest in modes virtual and sim, and passes each outcome to check.
func inSimulatedModes(t *testing.T, hospitals, rounds int, faults string, check func(*testing.T, *Report, error)) {
	t.Helper()
	long.SkipIfShort(t)

	manifest := fmt.Sprintf("hospitals = %d\ntolerate_dropouts = %d\nquorum_wait = '1s'\nfaults = [%s]\n[study]\ntask = 'synthetic'\nrounds = %d\n",
		hospitals, (hospitals-1)/2, faults, rounds)
	for _, mode := range []string{Virtual, Sim} {
		t.Run(mode, func(t *testing.T) {
			r, err := Run(t.Context(), write(t, manifest+untested, nil), mode, silent())
			check(t, r, err)
		})
	}
}

// roundsWithout returns the rounds of training whose sum lacks a hospital.
func roundsWithout(r *Report, hospital string) (rounds []uint64) {
	for _, round := range r.Rounds {
		if !slices.Contains(round.Included, hospital) {
			rounds = append(rounds, round.Round)
		}
	}
	return rounds
}

// The pause is longer than quorum_wait, which does not run during it.
func TestTimedFaultsPauseTheStudy(t *testing.T) {
	inSimulatedModes(t, 4, 1, `"kill:north@1+6s", "pause:south@1+6s", "disconnect:east@1+6s"`, func(t *testing.T, r *Report, err error) {
		require.NoError(t, err)
		passed(t, r)
		if len(r.Pauses) != 1 || r.Pauses[0].Round != 1 || r.Pauses[0].Seconds < 5 || r.Pauses[0].Seconds > 8 {
			t.Errorf("pauses: %+v", r.Pauses)
		}
	})
}

func TestFaultsThatBlockEveryRoundAreCutShort(t *testing.T) {
	inSimulatedModes(t, 5, 4, `"kill:north@1+3", "kill:south@2+1", "kill:east@2+1"`, func(t *testing.T, r *Report, err error) {
		require.NoError(t, err)
		passed(t, r)
		if len(r.Pauses) != 1 || r.Pauses[0].Seconds > 5 {
			t.Errorf("pauses: %+v", r.Pauses)
		}
		if got := roundsWithout(r, "north"); !slices.Equal(got, []uint64{1, 2, 3}) {
			t.Errorf("north, whose return the study did not need, missed rounds %v", got)
		}
		if detail := r.Checks[len(r.Checks)-1].Detail; strings.Count(detail, "cut short") != 2 {
			t.Errorf("the check says %q", detail)
		}
	})
}

func TestQuorumWaitRunsOnceTimedFaultsAreOver(t *testing.T) {
	inSimulatedModes(t, 5, 2, `"kill:north@1", "kill:south@1", "kill:east@1", "kill:west@1+3s"`, func(t *testing.T, _ *Report, err error) {
		var quorum *QuorumError
		if !errors.As(err, &quorum) || !slices.Equal(quorum.Missing, []string{"north", "south", "east"}) {
			t.Errorf("%v", err)
		}
	})
}

func TestOverlappingDropoutsMerge(t *testing.T) {
	inSimulatedModes(t, 4, 5, `"kill:east@1+2", "kill:east@2+2", "pause:east@3+2"`, func(t *testing.T, r *Report, err error) {
		require.NoError(t, err)
		passed(t, r)
		if got := roundsWithout(r, "east"); !slices.Equal(got, []uint64{1, 2, 3, 4}) || len(r.Recoveries) != 1 {
			t.Errorf("east missed rounds %v, and returned %d times", got, len(r.Recoveries))
		}
	})
}

func TestATimedDropoutEndsWithTheStudy(t *testing.T) {
	inSimulatedModes(t, 4, 2, `"kill:east@1+1h"`, func(t *testing.T, r *Report, err error) {
		require.NoError(t, err)
		passed(t, r)
		if *r.VirtualSeconds > 60 || len(r.Pauses) != 0 || r.Checks[2].Detail != "4 hospitals hold it" {
			t.Errorf("%.0f s, pauses %+v, checks %+v", *r.VirtualSeconds, r.Pauses, r.Checks)
		}
	})
}

func TestASecondSlowSpellIsSlow(t *testing.T) {
	inSimulatedModes(t, 4, 5, `"slow:north@1+1", "slow:north@3+2"`, func(t *testing.T, r *Report, err error) {
		require.NoError(t, err)
		passed(t, r)
		fast := r.Rounds[4].Seconds
		slow := r.Rounds[3].Seconds
		if slow < 1.5*fast {
			t.Errorf("round 4 took %.2f s, and round 5 %.2f s", slow, fast)
		}
		if r.Rounds[4].BytesGossip == 0 {
			t.Error("a round sent no bytes")
		}
	})
}

func TestAFaultThatDiffersFromItsPlanFailsTheCheck(t *testing.T) {
	for want, deviate := range map[string]func(*network, *injection){
		"ended in round 2": func(n *network, in *injection) { n.endFault(in, false) },
		"never ended":      func(n *network, _ *injection) { n.latestRound = 4 },
		"in the sum of round 3": func(n *network, _ *injection) {
			n.latestRound = 3
			n.round(3).included = append(n.round(3).included, 3)
		},
	} {
		s, err := prepare(DemoOptions{Faults: []string{"kill:east@2+2"}})
		require.NoError(t, err)
		n := newNetwork(s, Options{Tell: quiet})
		n.latestRound = 2
		n.now = func() time.Time { return time.Unix(1, 0) }
		n.hospitals[3].injectFault(&s.faults[0], 2)
		require.NoError(t, n.durationsError())

		deviate(n, n.injections[0])
		if err := n.durationsError(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestAFaultInTheLastRoundIsNotCalledCutShort(t *testing.T) {
	s, err := prepare(DemoOptions{Faults: []string{"kill:east@2+1"}})
	require.NoError(t, err)
	n := newNetwork(s, Options{Tell: quiet})
	n.latestRound = 2
	n.now = func() time.Time { return time.Unix(1, 0) }
	n.hospitals[3].injectFault(&s.faults[0], 2)
	n.endTemporaryFaults()

	var v verdict
	n.checkDurations(&v)
	if got, want := v.checks[0].Detail, "lasted into the last round"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

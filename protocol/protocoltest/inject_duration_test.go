package protocoltest

import (
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
)

// runFaults runs five hospitals, of which two may be away, and returns the notes on the ends of their faults.
func runFaults(t *testing.T, liars int, faults ...string) (r Result, ends []Note) {
	t.Helper()
	opt := Options{
		Thresholds: protocol.Thresholds{Parties: 5, Liars: liars, Dropouts: 2 - 2*liars},
		Scheme:     protocol.SchemeMasked,
		Values:     2,
		Rounds:     3,
		Gate:       true,
		Watch: func(n Note) {
			if n.What == Recovered {
				ends = append(ends, n)
			}
		},
	}
	for _, text := range faults {
		f, err := ParseFault(text, []string{"a", "b", "c", "d", "e"})
		require.NoError(t, err)
		opt.Faults = append(opt.Faults, f)
	}

	r, err := Run(opt)
	require.NoError(t, err)
	if r.Wrong || r.Split || r.Hung {
		t.Fatalf("%v: %+v", faults, r)
	}
	return r, ends
}

func TestEveryKindOfFaultTakesADuration(t *testing.T) {
	long.SkipIfShort(t)

	for _, kind := range []string{Kill, DiskFull, Pause, Disconnect, Partition, Slow, Lossy, Corrupt, Duplicate, ClockSkew, Malformed} {
		// The second fault keeps the run going until the first has ended.
		r, ends := runFaults(t, 0, kind+":a@1+1s", "kill:b@3+30s")
		if !r.Completed || len(ends) != 2 || ends[0].At < 1000 || ends[0].At > 1100 {
			t.Errorf("%s: completed %v, ends %+v", kind, r.Completed, ends)
		}
	}
}

func TestAPartitionEndsDuringAnotherThatLasts(t *testing.T) {
	if r, ends := runFaults(t, 0, "partition:a@1", "partition:b@2+1"); !r.Completed || len(ends) != 1 {
		t.Errorf("completed %v with %d recoveries, want true and 1", r.Completed, len(ends))
	}
}

func TestATimedLieEnds(t *testing.T) {
	if r, _ := runFaults(t, 1, "false-update:a@1:deal+1ms"); r.Aborted != SpoiledSum {
		t.Errorf("the lie does not cover its first round: %+v", r)
	}

	s, err := newSim(Options{Thresholds: protocol.Thresholds{Parties: 4}, Scheme: protocol.SchemeShamir, Values: 1, Rounds: 3,
		Faults: []Fault{{Kind: Malformed, Party: 1, Round: 1, Lasts: 1}}})
	require.NoError(t, err)
	require.NoError(t, s.loop())
	if h := s.hospitals[1]; len(h.byzantineFaults(1)) != 1 || len(h.byzantineFaults(2)) != 0 {
		t.Errorf("lies in round 1: %v, in round 2: %v", h.byzantineFaults(1), h.byzantineFaults(2))
	}
}

func TestALostQuorumIsAPause(t *testing.T) {
	for name, c := range map[string]struct {
		faults       []string
		atLeast, cut int
	}{
		"timed":            {[]string{"kill:a@2+90s", "pause:b@2+90s", "disconnect:c@2+90s"}, 90_000, 0},
		"in rounds":        {[]string{"kill:a@2+2", "kill:b@2+2", "kill:c@2+2"}, shortPause, 3},
		"earliest first":   {[]string{"kill:a@1+4", "kill:b@2+1", "kill:c@2+2"}, shortPause, 1},
		"timed and rounds": {[]string{"kill:a@2+1", "kill:b@2+5s", "kill:c@2+5s"}, 5000, 0},
		"nobody is left":   {[]string{"kill:a@2+1", "kill:b@2+1", "kill:c@2+1", "kill:d@2+1", "kill:e@2+1"}, shortPause, 5},
	} {
		r, ends := runFaults(t, 0, c.faults...)
		cut := 0
		for _, end := range ends {
			if end.Early {
				cut++
			}
		}
		if !r.Completed || r.Pauses != 1 || r.Virtual < int64(c.atLeast) || r.Virtual > int64(c.atLeast)+10_000 || cut != c.cut {
			t.Errorf("%s: completed %v after %d ms, with %d pauses and %d faults cut short", name, r.Completed, r.Virtual, r.Pauses, cut)
		}
	}

	if r, _ := runFaults(t, 0, "kill:a@2", "kill:b@2", "kill:c@2", "kill:d@2+1"); r.Completed || r.Aborted == "" {
		t.Errorf("a quorum that is lost for good: %+v", r)
	}
}

func TestOverlappingOutagesMerge(t *testing.T) {
	r, _ := runFaults(t, 0, "kill:a@2+2", "pause:a@3+3")
	for i, included := range r.Included {
		if round := i + 1; included.Has(1) != (round < 2 || round >= 6) {
			t.Errorf("round %d sums %v", round, included)
		}
	}
}

func TestFaultDurationsAreParsed(t *testing.T) {
	for span, want := range map[string]int64{"90s": 90_000, "1.5s": 1500, "2m": 120_000, "1.5h": 5_400_000, "0s": 0, "-1s": 0, "25h": 0, "3x": 0} {
		f, err := ParseFault("slow:1@2+"+span, []string{"a"})
		if f.Lasts != want || (err == nil) != (want > 0) {
			t.Errorf("+%s: %d ms, %v", span, f.Lasts, err)
		}
	}
}

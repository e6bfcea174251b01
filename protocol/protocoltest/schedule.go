package protocoltest

import (
	"fmt"
	"slices"
	"strconv"

	"consilium/protocol"
)

// Schedule is the serialisable description of one simulated run with random updates. Equal schedules give equal runs.
type Schedule struct {
	Hospitals  int        `toml:"hospitals"`
	Liars      int        `toml:"tolerate_liars"`
	Dropouts   int        `toml:"tolerate_dropouts"`
	Faults     []string   `toml:"faults"` // hospitals are numbers, rounds count from 1
	Simulation Simulation `toml:"simulation"`
}

// Simulation holds the settings of a Schedule that have no counterpart in a testnet of real nodes.
type Simulation struct {
	Seed         uint64     `toml:"seed"`
	Scheme       string     `toml:"scheme"`
	Values       int        `toml:"values"`
	Modulus      int        `toml:"modulus,omitzero"`            // bits of the ring of scheme masked
	Packing      int        `toml:"packing,omitzero"`            // values in a polynomial of scheme shamir
	Sliced       bool       `toml:"sliced,omitzero"`             // rounds of scheme masked
	Rounds       int        `toml:"rounds"`                      // at least
	PowerCuts    []PowerCut `toml:"power_cuts,omitempty"`        // each counts as a fault
	RestartAfter int64      `toml:"restart_after_ms,omitzero"`   // after a power cut
	Loss         float64    `toml:"loss,omitzero"`               // share of messages
	Latency      int64      `toml:"latency_ms,omitzero"`         // 0: from 1 to 40
	Spite        int64      `toml:"hurtful_delays_ms,omitzero"`  // maximum delay by an adaptive adversary
	Late         float64    `toml:"late,omitzero"`               // share of messages that are late on every path
	LateBy       int64      `toml:"late_by_ms,omitzero"`         // delay of the late messages
	LatePhase    string     `toml:"late_phase,omitzero"`         // only messages of this phase; empty: of all
	LateView     uint32     `toml:"late_view,omitzero"`          // and in this view of it
	ServeNobody  bool       `toml:"liars_serve_nobody,omitzero"` // Byzantine hospitals withhold the content that they announce
	FalseHolders bool       `toml:"liars_attest_blind,omitzero"` // Byzantine hospitals claim slices that they do not hold
}

// PowerCut crashes a hospital in the middle of a step, after it has written that many records.
type PowerCut struct {
	Hospital protocol.Party `toml:"hospital"`
	Records  int            `toml:"records"`
	Everyone bool           `toml:"everyone,omitzero"` // all hospitals crash at that moment
}

// Strikes returns the number of injected faults and power cuts. Late messages count as one.
func (s Schedule) Strikes() int {
	n := len(s.Faults) + len(s.Simulation.PowerCuts)
	if s.Simulation.Late > 0 {
		n++
	}
	return n
}

// Options converts the schedule to options for Run, or returns an error if it is inconsistent.
func (s Schedule) Options() (Options, error) {
	m := s.Simulation
	opt := Options{
		Thresholds:   protocol.Thresholds{Parties: s.Hospitals, Liars: s.Liars, Dropouts: s.Dropouts},
		Seed:         m.Seed,
		Scheme:       m.Scheme,
		Values:       m.Values,
		Modulus:      m.Modulus,
		Packing:      m.Packing,
		Rounds:       m.Rounds,
		RestartAfter: m.RestartAfter,
		Adaptive:     m.Spite > 0,
		Hardship: Hardship{
			Spite:  m.Spite,
			Late:   m.Late,
			LateBy: m.LateBy,
			Coarse: true,
		},
		ServeNobody:  m.ServeNobody,
		FalseHolders: m.FalseHolders,
	}

	if err := opt.Thresholds.Validate(); err != nil {
		return opt, err
	}
	opt.LatePhase = protocol.Done
	opt.LateView = m.LateView
	if m.LatePhase != "" {
		var err error
		if opt.LatePhase, err = protocol.ParsePhase(m.LatePhase); err != nil {
			return opt, err
		}
	}

	if m.Sliced {
		opt.Sliced = func(int, int64) bool { return true }
	}
	if m.Loss > 0 || m.Latency > 0 {
		opt.Links = &Links{Latency: max(m.Latency, 1), Bits: 1e9, Loss: m.Loss}
	}

	names := make([]string, s.Hospitals)
	for i := range names {
		names[i] = strconv.Itoa(i + 1)
	}
	for _, text := range s.Faults {
		f, err := ParseFault(text, names)
		if err == nil {
			err = CheckFault(f, m.Scheme)
		}
		if err != nil {
			return opt, err
		}
		opt.Faults = append(opt.Faults, f)
	}

	return opt, s.addPowerCuts(&opt)
}

func (s Schedule) addPowerCuts(opt *Options) error {
	for _, cut := range s.Simulation.PowerCuts {
		if cut.Hospital < 1 || int(cut.Hospital) > s.Hospitals || cut.Records < 1 {
			return fmt.Errorf("power cut of hospital %d after %d records: hospitals are 1 to %d, records count from 1",
				cut.Hospital, cut.Records, s.Hospitals)
		}
		if opt.CrashAt == nil {
			opt.CrashAt = map[protocol.Party]int{}
		}
		opt.CrashAt[cut.Hospital] = cut.Records
		if cut.Everyone {
			opt.Blackout.Add(cut.Hospital)
		}
	}
	return nil
}

// Failures that Broke reports.
const (
	BrokeNothing = ""
	WrongSum     = "wrong"     // a hospital holds a sum that is not that of its set
	TwoResults   = "split"     // hospitals hold different results, or one holds none
	Hangs        = "hung"      // there is no progress, though enough hospitals are there
	Copies       = "copied"    // a hospital in a sum could have copied another's update
	Slander      = "slandered" // there is evidence against an honest hospital
	NoProof      = "unproved"  // evidence does not convince a third party
	Stops        = "aborted"   // though the federation tolerates the faults
	LeavesOut    = "left-out"  // an honest hospital without a fault is not in a sum
	Crashes      = "crashed"   // the state machine returns an error or panics
)

// Broke runs a schedule and returns the first invariant that it violates, or BrokeNothing. An error means that the schedule is
// invalid, or comes from stop.
func (s Schedule) Broke(stop func() error) (what string, err error) {
	opt, err := s.Options()
	if err != nil {
		return BrokeNothing, err
	}

	opt.Stop = stop
	r, failed := runSafely(opt)
	if stop != nil && stop() != nil {
		return BrokeNothing, stop()
	}

	// An honest hospital may be left out legitimately on a bad network, or by a censoring leader.
	quiet := s.Simulation.Loss == 0 && s.Simulation.Late == 0 && s.Simulation.Spite == 0 &&
		!slices.ContainsFunc(opt.Faults, func(f Fault) bool { return f.Kind == LeaveOut || f.Kind == Partition })

	for _, c := range []struct {
		broken bool
		what   string
	}{
		{failed != nil, Crashes}, {r.Wrong, WrongSum}, {r.Split, TwoResults}, {r.Copied, Copies}, {r.Slandered, Slander},
		{r.Unproved, NoProof}, {r.Hung, Hangs},
		{!r.Completed && r.Aborted != SpoiledSum, Stops}, {r.LeftOut && quiet, LeavesOut},
	} {
		if c.broken {
			return c.what, nil
		}
	}
	return BrokeNothing, nil
}

// runSafely is like Run, but converts a panic into an error.
func runSafely(opt Options) (r Result, err error) {
	defer func() {
		if why := recover(); why != nil {
			err = fmt.Errorf("the machine fails: %v", why)
		}
	}()
	return Run(opt)
}

// without returns the schedule without fault i, in the order in which Strikes counts them.
func (s Schedule) without(i int) Schedule {
	s.Faults = slices.Clone(s.Faults)
	s.Simulation.PowerCuts = slices.Clone(s.Simulation.PowerCuts)

	cut := i - len(s.Faults)
	switch m := &s.Simulation; {
	case cut < 0:
		s.Faults = slices.Delete(s.Faults, i, i+1)
	case cut < len(m.PowerCuts):
		m.PowerCuts = slices.Delete(m.PowerCuts, cut, cut+1)
	default:
		m.Late = 0
		m.LateBy = 0
		m.LatePhase = ""
		m.LateView = 0
	}
	return s
}

// Explain describes a failure in words.
func Explain(kind string) string {
	return map[string]string{
		WrongSum: "a wrong sum", TwoResults: "two results", Hangs: "hangs",
		Copies: "one can copy another's update", Slander: "an honest hospital is accused",
		NoProof: "an accusation without proof", Stops: "stops, though enough are there",
		LeavesOut: "leaves an honest hospital out",
		Crashes:   "the program fails",
	}[kind]
}

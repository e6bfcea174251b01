package protocoltest

import (
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// Matrix combines every fault with every phase of every scheme. Its other fields apply to all of these runs.
type Matrix struct {
	Hospitals int    // 0 for the minimum that tolerates the fault
	Liars     int    // number of colluding hospitals, if the fault is Byzantine; 0 means 1
	Beside    string // the kind of a second fault, at another hospital and in a phase drawn from the seed
	Large     int    // one run in this many has bodies too large for messages; 0 for none
	Sliced    bool   // rounds of scheme masked
	// AddFirst slices half of the runs of scheme masked with f = 0, and adds before opening in them. In a quarter of these an adder
	// also miscomputes.
	AddFirst bool
	Spite    int64 // maximum adversarial delay in ms; 0 means 450 in a quarter of the Byzantine runs
}

// Cell is a fault in a phase of a scheme.
type Cell struct {
	Scheme string
	Kind   string
	Phase  protocol.Phase
}

// Lie reports whether the fault is Byzantine.
func (c Cell) Lie() bool { return Fault{Kind: c.Kind}.Lie() }

// Cells returns the meaningful combinations of some schemes and kinds of faults.
func (m Matrix) Cells(schemes, kinds []string) (list []Cell, err error) {
	for _, name := range schemes {
		phases, err := scheme.Phases(name)
		if err != nil {
			return nil, err
		}
		for _, kind := range kinds {
			for _, phase := range phases {
				f := Fault{
					Kind:  kind,
					Name:  "1",
					Party: 1,
					Round: 1,
					Phase: phase,
				}
				if CheckLie(f, name) == nil && CheckSums(f, m.Sliced && name == protocol.SchemeMasked) == nil {
					list = append(list, Cell{name, kind, phase})
				}
			}
		}
	}
	return list, nil
}

// Thresholds returns the thresholds of the smallest federation that tolerates a cell's fault.
func (m Matrix) Thresholds(c Cell) protocol.Thresholds {
	t := protocol.Thresholds{Dropouts: 1}

	if c.Lie() && !(Fault{Kind: c.Kind}).Harmless() {
		t.Liars = max(m.Liars, 1)
		t.Dropouts = 0
		if m.Beside != "" {
			t.Dropouts = 1
		}
	}

	// A quorum must remain, which takes n > 3f+2c. Scheme shamir needs 2f more to correct wrong openings.
	t.Parties = 3*t.Liars + 2*t.Dropouts + 1
	if c.Scheme == protocol.SchemeShamir && t.Liars > 0 {
		t.Parties += 2 * t.Liars
	}

	t.Parties = max(t.Parties, 4, m.Hospitals) // three must remain to deal after a dropout
	return t
}

// Options returns the options of a cell's run. Residues and bits of the seed select the variants, so that consecutive seeds go through
// all of them.
func (m Matrix) Options(c Cell, seed uint64) Options {
	t := m.Thresholds(c)
	n := uint64(t.Parties)
	opt := Options{
		Thresholds: t,
		Scheme:     c.Scheme,
		Values:     3,
		Seed:       seed,
	}
	opt.Adaptive = m.Spite > 0 || c.Lie() && seed%4 == 3
	opt.Spite = m.Spite

	if m.Large > 0 && seed%uint64(m.Large) == 0 {
		opt.Values = 2000
	}

	if c.Scheme == protocol.SchemeMasked {
		opt.Modulus = []int{32, 64}[seed%2]
		if opt.AddFirst = m.AddFirst && t.Liars == 0 && seed/8%2 == 1; opt.AddFirst && seed/16%4 == 3 {
			opt.wrongAdders.Add(protocol.Party(1 + seed/64%n))
		}
		if m.Sliced || opt.AddFirst { // as many slices as hospitals
			opt.Sliced = func(int, int64) bool { return true }
			opt.Values = max(opt.Values, 4*t.Parties)
		}
	}

	addFault := func(kind string, at uint64, phase protocol.Phase, span uint64) {
		p := protocol.Party(1 + at%n)
		opt.Faults = append(opt.Faults, Fault{
			Kind:  kind,
			Name:  p.String(),
			Party: p,
			Round: 1,
			Phase: phase,
			For:   span,
		})
	}

	if !c.Lie() {
		addFault(c.Kind, seed/2, c.Phase, seed%2) // permanent, or for one round
		return opt
	}

	for i := range uint64(max(m.Liars, 1)) {
		// The colluders are three places apart in the roster, which leaves the place after the first free for the second fault.
		addFault(c.Kind, seed+3*i, c.Phase, 0)
	}
	if m.Beside != "" {
		phases, _ := scheme.Phases(c.Scheme) // which Cells has checked
		addFault(m.Beside, seed+1, phases[seed/n%uint64(len(phases))], 0)
	}
	return opt
}

package standing

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/input"
	"consilium/testnet/rig"
)

// Event is news of a federation. The zero value says that the pace, the gate at which nodes wait, or an aim has changed.
type Event struct {
	Hospital string
	State    string       // its new state, as [Resident.State] names it; empty if it has not changed
	Message  *rig.Message // from its node, or nil
}

// Aim is a fault that waits until its hospital is about to enter a phase.
type Aim struct {
	Kind  string
	Phase protocol.Phase
	names []string // the hospital, followed by the others on its side of a partition
}

// Console observes a federation, sets the pace of its rounds, and aims faults at their phases.
type Console struct {
	federation *Federation
	pacer      pacer

	mu      sync.Mutex
	observe func(Event)
	aims    map[string]Aim  // by hospital
	inSet   map[string]bool // by hospital: it has reported an agreed set with its own update, in its present round
}

func newFederation(dir, program string) *Federation {
	f := &Federation{Dir: dir, program: program, opener: &Playground{}}
	f.console = &Console{federation: f, aims: map[string]Aim{}, inSet: map[string]bool{}}
	f.console.pacer.changed = func() { f.console.emit(Event{}) }
	return f
}

// setOpener applies the settings with which the federation was founded or resumed.
func (f *Federation) setOpener(p *Playground) {
	f.opener = p
	f.console.pacer.watched = p.Settings.Watched
}

// ConsoleOf returns a federation's console. It is no method, because Federation's methods are public.
func ConsoleOf(f *Federation) *Console { return f.console }

// Observe passes all further events to a function, or to none. The events of one node arrive in order, and those of different
// nodes concurrently. The function must not call the federation.
func (c *Console) Observe(observe func(Event)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.observe = observe
}

func (c *Console) emit(e Event) {
	c.mu.Lock()
	observe := c.observe
	c.mu.Unlock()
	if observe != nil {
		observe(e)
	}
}

// SetPace changes the pace of the present study and of later ones.
func (c *Console) SetPace(pace Pace) error {
	if !slices.Contains(Paces, pace) {
		return &input.Error{Cause: fmt.Errorf("unknown pace %q: choose one of %v", pace, Paces)}
	}
	c.pacer.setPace(pace)
	return nil
}

// Step opens the next gate at which a node waits, if there is one.
func (c *Console) Step() { c.pacer.step() }

// Pace returns the present pace, and the next gate if a node waits there.
func (c *Console) Pace() (pace Pace, next Gate, waiting bool) {
	c.pacer.mu.Lock()
	defer c.pacer.mu.Unlock()
	next, waiting = c.pacer.nextGate()
	return c.pacer.pace(), next, waiting
}

// Hold is the pace that somebody has chosen, and how far the nodes have been let through.
type Hold struct {
	Pace   Pace // empty if nobody has
	Study  rig.Study
	Opened *Gate // nil before the first

	Watched string // the name of the study that runs slowly until somebody chooses a pace
}

// Hold returns what [Console.Resume] takes.
func (c *Console) Hold() Hold {
	c.pacer.mu.Lock()
	defer c.pacer.mu.Unlock()
	return Hold{c.pacer.chosen, c.pacer.study, c.pacer.opened, c.pacer.watched}
}

// Resume holds the nodes where an earlier run of the testnet did. Call it before they start.
func (c *Console) Resume(h Hold) {
	c.pacer.watched = cmp.Or(c.pacer.watched, h.Watched)
	if slices.Contains(Paces, h.Pace) {
		c.pacer.update(func() { c.pacer.chosen, c.pacer.study, c.pacer.opened = h.Pace, h.Study, h.Opened })
	}
}

// Strike injects a fault at the first of the named hospitals; a partition has the others on its side. If phase is not empty, the
// fault waits until the hospital is about to enter that phase while no other is past it; for phase Open, also until its update is in
// the agreed set.
func (c *Console) Strike(ctx context.Context, kind string, names []string, phase string) error {
	if phase == "" {
		return c.federation.execute(ctx, strings.Join(names, ","), "strike", kind)
	}

	at, err := protocol.ParsePhase(phase)
	if err != nil || !rig.IsGate(at) {
		return &input.Error{Cause: fmt.Errorf("a fault cannot be aimed at %q: choose deal, attest, mask or open", phase)}
	}
	if kinds := protocoltest.ProcessKinds(); !slices.Contains(kinds, kind) {
		return input.Unknown("fault", kind, kinds)
	}
	r, err := c.federation.Find(names[0])
	if err != nil {
		return err
	}
	if state := r.State(); state != Running {
		return r.notRunning(state)
	}

	c.mu.Lock()
	c.aims[r.Name] = Aim{kind, at, names}
	c.mu.Unlock()
	c.emit(Event{})
	return nil
}

// Aimed returns the fault that waits for a hospital.
func (c *Console) Aimed(hospital string) (aim Aim, found bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	aim, found = c.aims[hospital]
	return aim, found
}

// Heal withdraws the fault that waits for a hospital, or else ends the one that it has, if any.
func (c *Console) Heal(ctx context.Context, hospital string) error {
	if _, found := c.takeAim(hospital, func(Aim) bool { return true }); found {
		c.emit(Event{})
		return nil
	}
	if r, err := c.federation.Find(hospital); err == nil && r.State() == Running { // as after a double click
		return nil
	}
	return c.federation.execute(ctx, hospital, "heal", "")
}

// takeAim removes a hospital's aim if it is due, and returns it. isDue is called under the lock.
func (c *Console) takeAim(hospital string, isDue func(Aim) bool) (Aim, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	aim, found := c.aims[hospital]
	if !found || !isDue(aim) {
		return Aim{}, false
	}
	delete(c.aims, hospital)
	return aim, true
}

// setState announces a hospital's new state. A fault that has begun replaces one that was aimed.
func (c *Console) setState(hospital, state string) {
	if state != Running {
		c.takeAim(hospital, func(Aim) bool { return true })
	}
	c.emit(Event{Hospital: hospital, State: state})
}

// handle takes a message of a node's process. It runs in the goroutine that reads them, for which a Resident may wait under its
// lock, so it must not take that lock.
func (c *Console) handle(r *Resident, p *rig.Process, m rig.Message) {
	if m.At == nil || m.Study == nil {
		if m.Observed != nil {
			c.trackAgreedSet(r, *m.Observed)
		}
		c.emit(Event{Hospital: r.Name, Message: &m})
		return
	}

	gate := gateAt(*m.At)
	c.pacer.request(*m.Study, request{
		from:      r,
		gate:      gate,
		release:   func() { p.Send(rig.Order{Answer: m.Question}) },
		takeFault: func() func() { return c.takeFault(r.Name, gate.Phase) },
	})
}

// trackAgreedSet notes whether a hospital's update is in the agreed set. A node reports the set before it asks to open the sum.
func (c *Console) trackAgreedSet(r *Resident, o rig.Observation) {
	if o.Began == nil && o.Entered == nil {
		return
	}
	party := protocol.Party(slices.Index(c.federation.members, r) + 1)

	c.mu.Lock()
	defer c.mu.Unlock()
	c.inSet[r.Name] = o.Entered != nil && o.Entered.Certified.Has(party)
}

// takeFault disarms a hospital's fault if it is due before a phase, and returns a function that injects it, or nil.
func (c *Console) takeFault(hospital string, phase protocol.Phase) (inject func()) {
	aim, due := c.takeAim(hospital, func(a Aim) bool { return a.Phase == phase && (phase != protocol.Open || c.inSet[hospital]) })
	if !due {
		return nil
	}
	// This fails only if another fault has come first, or the testnet is shutting down.
	return func() { _ = c.Strike(context.Background(), aim.Kind, aim.names, "") }
}

package standing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"consilium/node"
	"consilium/node/service"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/input"
	"consilium/testnet/rig"
)

// Resident is a hospital of a [Federation].
type Resident struct {
	Name       string
	Home       string
	Address    string
	Page       string
	federation *Federation
	program    string // instead of the federation's

	mu      sync.Mutex
	process *rig.Process // nil while it is stopped
	fault   string       // the injected fault, until it is healed

	// The federation's lock cutting guards these.
	apart  protocol.Set // the hospitals from which that fault separates it
	cutOff protocol.Set // the hospitals that its process has been told to block

	peers atomic.Int32 // as the node has last reported
}

func (r *Resident) connections() int { return int(r.peers.Load()) }

// States of a hospital without a fault.
const (
	Running = "running"
	Stopped = "stopped"
)

// Log returns the file with the node's output.
func (r *Resident) Log() string { return r.Home + ".log" }

// Client returns a client of the node's local interface.
func (r *Resident) Client() *service.Client { return service.NewClient(r.Home) }

// Invite returns a one-time link with which a person signs in at the hospital's page.
func (r *Resident) Invite(ctx context.Context, person string) (string, error) {
	link := struct {
		Person string `json:"person"`
		URL    string `json:"url"`
	}{Person: person}
	err := r.Client().Do(ctx, "/page", link, &link)
	return link.URL, err
}

// State returns "running", "stopped", or the kind of the injected fault.
func (r *Resident) State() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.fault != "":
		return r.fault
	case r.process == nil || !r.process.Running():
		return Stopped
	}
	return Running
}

// Start starts the node, unless it runs, and returns when it can be reached.
func (r *Resident) Start(ctx context.Context) error {
	if err := r.start(ctx); err != nil || r.State() != Running {
		return err
	}

	// A new process blocks nobody, and has no fault of its own.
	r.federation.cutLines(func() { r.apart, r.cutOff = protocol.Set{}, protocol.Set{} })
	return nil
}

func (r *Resident) start(ctx context.Context) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.process != nil && r.process.Running() {
		return nil
	}

	p := &rig.Process{}
	listening := make(chan struct{})
	console := r.federation.console
	markListening := sync.OnceFunc(func() {
		console.setState(r.Name, Running)
		close(listening)
	})
	err := p.Start(cmp.Or(r.program, r.federation.program), r.Log(), func(w rig.Message) {
		if w.Listening != nil {
			markListening()
		}
		if w.Connected != nil {
			r.peers.Store(int32(w.Connected.Len()))
		}
		console.handle(r, p, w)
	}, "--home", r.Home)
	if err != nil {
		return err
	}

	go func() {
		<-p.Done
		console.pacer.forget(r)
		console.setState(r.Name, Stopped)
	}()

	r.process = p
	r.fault = ""
	select {
	case <-listening:
		return nil
	case <-p.Done:
		r.process = nil
		return fmt.Errorf("the node of %s exited during startup%s", r.Name, rig.LastLines(r.Log()))
	case <-ctx.Done():
		return ctx.Err()
	}
}

// withProcess calls f under the lock, if the node is running.
func (r *Resident) withProcess(f func(*rig.Process)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.process != nil && r.process.Running() {
		f(r.process)
	}
}

// pid returns the id of the node's process, or nil if it is not running.
func (r *Resident) pid() (pid *int) {
	r.withProcess(func(p *rig.Process) { pid = new(p.Cmd.Process.Pid) })
	return pid
}

// terminate signals the process, even a suspended one, and waits for it to exit.
func (r *Resident) terminate(by syscall.Signal) {
	r.withProcess(func(p *rig.Process) {
		p.Signal(syscall.SIGCONT)
		p.Signal(by)
		p.Await(rig.ExitTimeout)
	})
	r.mu.Lock()
	defer r.mu.Unlock()
	r.process = nil
}

// Stop stops the node as its administrator would.
func (r *Resident) Stop() { r.terminate(syscall.SIGTERM) }

// Strike injects a fault that lasts until Heal: kill and pause by a signal to the process, the others by an order on its control
// socket.
func (r *Resident) Strike(kind string) error {
	if kinds := protocoltest.ProcessKinds(); !slices.Contains(kinds, kind) {
		return input.Unknown("fault", kind, kinds)
	}
	if kind == protocoltest.Partition {
		return fmt.Errorf("a partition affects the whole federation, not just %s: use Federation.Part", r.Name)
	}
	if state := r.State(); state != Running {
		return r.notRunning(state)
	}

	r.federation.console.setState(r.Name, kind) // first, so that observers learn of the fault before its effects
	switch kind {
	case protocoltest.Kill:
		r.terminate(syscall.SIGKILL)
	case protocoltest.Pause:
		r.withProcess(func(p *rig.Process) { p.Freeze(true) })
	case protocoltest.Disconnect:
		r.separate(node.Everybody)
	default:
		r.send(rig.Order{Faults: &rig.MessageFaults{kind}})
	}

	r.setFault(kind)
	return nil
}

// notRunning refuses a fault at a hospital in another state than Running.
func (r *Resident) notRunning(state string) error {
	if state == Stopped {
		return fmt.Errorf("%s is not running: start it first", r.Name)
	}
	return fmt.Errorf("%s already has the fault %s; a hospital has one fault at a time, so heal it first", r.Name, state)
}

// setFault records the present fault; "" stands for none.
func (r *Resident) setFault(kind string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fault = kind
}

// Part splits the network between these hospitals and the rest. Healing one of them ends the partition.
func (f *Federation) Part(names []string) error {
	var side, rest protocol.Set
	var members []*Resident
	for i, r := range f.members {
		if !slices.Contains(names, r.Name) {
			rest.Add(protocol.Party(i + 1))
			continue
		}
		if state := r.State(); state != Running {
			return r.notRunning(state)
		}
		side.Add(protocol.Party(i + 1))
		members = append(members, r)
	}

	if side.Len() < len(names) || rest == (protocol.Set{}) {
		return &input.Error{Cause: errors.New(
			"a partition must name some of the hospitals, but not all, as in `testnet strike partition:north,south`")}
	}

	for _, r := range members {
		f.console.setState(r.Name, protocoltest.Partition)
		r.separate(rest)
		r.setFault(protocoltest.Partition)
	}
	return nil
}

// Heal ends the hospital's fault. For a partition it does so for all on its side.
func (r *Resident) Heal(ctx context.Context) error {
	switch r.State() {
	case Running:
		return errors.New(r.Name + " is running, and has no fault to heal")
	case protocoltest.Kill, Stopped:
		return r.Start(ctx)
	case protocoltest.Pause:
		r.withProcess(func(p *rig.Process) { p.Freeze(false) })
	case protocoltest.Partition:
		for _, other := range r.federation.members {
			if other != r && other.State() == protocoltest.Partition {
				other.clearFault()
			}
		}
	}

	r.clearFault()
	return nil
}

// clearFault reconnects the hospital to all others, and ends its message faults.
func (r *Resident) clearFault() {
	r.separate(protocol.Set{})
	r.send(rig.Order{Faults: &rig.MessageFaults{}})
	r.setFault("")
	r.federation.console.setState(r.Name, r.State())
}

// separate cuts the lines between this hospital and some others, in place of those that its fault has cut so far.
func (r *Resident) separate(from protocol.Set) {
	r.federation.cutLines(func() { r.apart = from })
}

// cutLines makes a change, and then has each cut line blocked at both ends. A node whose calls are answered and then refused would blame
// its peer's roster.
func (f *Federation) cutLines(change func()) {
	f.cutting.Lock()
	defer f.cutting.Unlock()
	change()

	var cut [protocol.MaxParties + 1]protocol.Set
	for i, r := range f.members {
		self := protocol.Party(i + 1)
		cut[self] = cut[self].Or(r.apart)
		for _, other := range r.apart.Parties() {
			cut[other].Add(self)
		}
	}

	for i, r := range f.members {
		if r.cutOff != cut[i+1] {
			r.cutOff = cut[i+1]
			r.send(rig.Order{CutOff: new(r.cutOff)})
		}
	}
}

func (r *Resident) send(o rig.Order) { r.withProcess(func(p *rig.Process) { p.Send(o) }) }

package standing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"

	"consilium/node"
	"consilium/node/service"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/internal/input"
	"consilium/testnet/internal/rig"
)

// Resident is a hospital of a federation that keeps running.
type Resident struct {
	Name       string
	Home       string
	Address    string
	Page       string
	federation *Federation
	program    string // instead of the federation's

	mu      sync.Mutex
	process *rig.Process // nil while it is stopped
	struck  string       // by what, until it is healed
}

const running = "running"

// Log returns the file with the node's output.
func (r *Resident) Log() string { return r.Home + ".log" }

// Client returns a client of the hospital's node, as its people use it.
func (r *Resident) Client() *service.Client { return service.NewClient(r.Home) }

// Invite makes a link with which a person can sign in at the hospital's page, once.
func (r *Resident) Invite(ctx context.Context, person string) (string, error) {
	link := struct {
		Person string `json:"person"`
		URL    string `json:"url"`
	}{Person: person}
	err := r.Client().Do(ctx, "/page", link, &link)
	return link.URL, err
}

// State describes the hospital in a word: running, stopped, or its fault.
func (r *Resident) State() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.struck != "":
		return r.struck
	case r.process == nil || !r.process.Running():
		return "stopped"
	}
	return running
}

// Start starts the node, unless it runs, and returns when it can be reached.
func (r *Resident) Start(ctx context.Context) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.process != nil && r.process.Running() {
		return nil
	}
	p, listening := &rig.Process{}, make(chan struct{})
	told := sync.OnceFunc(func() { close(listening) })
	err := p.Start(cmp.Or(r.program, r.federation.program), r.Log(), func(w rig.Message) {
		if w.Listening != nil {
			told()
		}
	}, "--home", r.Home)
	if err != nil {
		return err
	}
	r.process, r.struck = p, ""
	select {
	case <-listening:
		return nil
	case <-p.Done:
		r.process = nil
		return fmt.Errorf("the node of %s ended at once%s", r.Name, rig.LastLines(r.Log()))
	case <-ctx.Done():
		return ctx.Err()
	}
}

// do calls f with the process, if there is one.
func (r *Resident) do(f func(*rig.Process)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.process != nil && r.process.Running() {
		f(r.process)
	}
}

// end ends the process by a signal, and returns when it is gone.
func (r *Resident) end(by syscall.Signal) {
	r.do(func(p *rig.Process) {
		p.Signal(syscall.SIGCONT)
		p.Signal(by)
		p.Await(rig.ExitTimeout)
	})
	r.mu.Lock()
	defer r.mu.Unlock()
	r.process = nil
}

// Stop stops the node as its administrator would.
func (r *Resident) Stop() { r.end(syscall.SIGTERM) }

// InjectFault begins a fault of the hospital, which lasts until Heal.
func (r *Resident) InjectFault(kind string) error {
	if kinds := protocoltest.ProcessKinds(); !slices.Contains(kinds, kind) {
		return input.Unknown("fault", kind, kinds)
	}
	if state := r.State(); state != running {
		return fmt.Errorf("%s is not running: %s", r.Name, state)
	}
	switch kind {
	case protocoltest.Kill:
		r.end(syscall.SIGKILL)
	case protocoltest.Pause:
		r.do(func(p *rig.Process) { p.Freeze(true) })
	case protocoltest.Disconnect:
		r.order(rig.Order{CutOff: &node.Everybody})
	default:
		r.order(rig.Order{Mangle: &rig.MessageFaults{kind}})
	}
	r.is(kind)
	return nil
}

// is notes the fault of the hospital.
func (r *Resident) is(struck string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.struck = struck
}

// Partition splits the network, so that these hospitals and the others only reach their own side. Healing one of these ends it.
func (f *Federation) Partition(names []string) error {
	var side, rest protocol.Set
	var members []*Resident
	for i, r := range f.members {
		if !slices.Contains(names, r.Name) {
			rest.Add(protocol.Party(i + 1))
			continue
		}
		if state := r.State(); state != running {
			return fmt.Errorf("%s is not running: %s", r.Name, state)
		}
		side.Add(protocol.Party(i + 1))
		members = append(members, r)
	}
	if side.Len() < len(names) || rest == (protocol.Set{}) {
		return &input.Error{Cause: errors.New(
			"a partition is between some of the hospitals and the others: as in `testnet strike partition:north,south`")}
	}
	for _, r := range members {
		r.order(rig.Order{CutOff: &rest})
		r.is(protocoltest.Partition)
	}
	return nil
}

// Heal ends the hospital's fault. For a partition it does so for all on its side.
func (r *Resident) Heal(ctx context.Context) error {
	switch r.State() {
	case running:
		return errors.New(r.Name + " is running")
	case protocoltest.Kill, "stopped":
		return r.Start(ctx)
	case protocoltest.Pause:
		r.do(func(p *rig.Process) { p.Freeze(false) })
	case protocoltest.Partition:
		for _, other := range r.federation.members {
			if other != r && other.State() == protocoltest.Partition {
				other.isBack()
			}
		}
	}
	r.isBack()
	return nil
}

// isBack reconnects the hospital to all others, and stops corrupting its messages.
func (r *Resident) isBack() {
	r.order(rig.Order{CutOff: &protocol.Set{}, Mangle: &rig.MessageFaults{}})
	r.is("")
}

func (r *Resident) order(o rig.Order) { r.do(func(p *rig.Process) { p.Send(o) }) }

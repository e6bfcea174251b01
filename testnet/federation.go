package testnet

import (
	"cmp"
	"context"
	"slices"

	"consilium/node/roster"
	"consilium/node/service"
	"consilium/protocol/protocoltest"
	"consilium/testnet/internal/standing"
)

// Federation is a set of long-running hospitals on this machine. Each is a process with a home, a table and a log in one folder,
// and ends with this process.
type Federation struct {
	Dir string

	inner   *standing.Federation
	members []*Resident
}

// Resident is a hospital of a federation that keeps running.
type Resident struct {
	Name    string
	Home    string
	Address string
	Page    string

	inner *standing.Resident
}

// Table is a hospital of a federation: its name, and the source of its rows. A member without patients has no file.
type Table struct{ Name, File string }

// Standing describes the state of a hospital.
type Standing struct {
	Name    string `json:"name"`
	Home    string `json:"home"`
	Address string `json:"address"`
	Page    string `json:"page"`
	Log     string `json:"log"`
	State   string `json:"state"` // running, stopped, or its fault
}

// Playground describes a federation that keeps running on this machine.
type Playground struct {
	Dir       string
	Study     string // a file to propose; empty: of invented hospitals, one that fits them
	Hospitals int    // with invented patients; 0: four
	Tables    []string

	Interpreter string // that runs the study's program; empty: the one with which it was checked
}

// wrapFederation returns the public form of a federation, which may be nil.
func wrapFederation(inner *standing.Federation, err error) (*Federation, error) {
	if inner == nil {
		return nil, publicError(err)
	}

	members := convert(inner.Members(), func(r *standing.Resident) *Resident {
		return &Resident{Name: r.Name, Home: r.Home, Address: r.Address, Page: r.Page, inner: r}
	})
	return &Federation{Dir: inner.Dir, inner: inner, members: members}, publicError(err)
}

// unwrap returns the implementation, also of a Federation that was written as a literal.
func (f *Federation) unwrap() *standing.Federation {
	if f.inner == nil {
		f.inner = &standing.Federation{Dir: f.Dir}
	}
	return f.inner
}

func (r *Resident) unwrap() *standing.Resident {
	return cmp.Or(r.inner, &standing.Resident{Name: r.Name, Home: r.Home})
}

func wrapTable(t standing.Table) Table      { return Table(t) }
func wrapStatus(s standing.Status) Standing { return Standing(s) }

// Tables returns hospitals named by their files.
func Tables(files []string) (tables []Table) { return convert(standing.Tables(files), wrapTable) }

// InventTables writes synthetic patients for each hospital, and the dictionary that describes them.
func InventTables(dir string, hospitals int, seed uint64) (tables []Table, err error) {
	made, err := standing.InventTables(dir, hospitals, seed)
	return convert(made, wrapTable), publicError(err)
}

// Found creates a federation in a folder: keys, a signed roster and a copy of each table. It tolerates that many Byzantine members
// (liars) and dropouts; dropouts < 0 stands for the maximum.
func Found(ctx context.Context, dir, program string, tables []Table, liars, dropouts int) (*Federation, error) {
	own := convert(tables, func(t Table) standing.Table { return standing.Table(t) })
	return wrapFederation(standing.Found(ctx, dir, program, own, liars, dropouts))
}

// Reopen returns the federation that is already in a folder, or nil.
func Reopen(dir, program string) (*Federation, error) {
	return wrapFederation(standing.Reopen(dir, program))
}

// Found makes the federation, or reopens the one in the folder. study is a file to propose, if any.
func (f Playground) Found(ctx context.Context, program string) (federation *Federation, study string, err error) {
	inner, study, err := standing.Playground(f).Found(ctx, program)
	federation, err = wrapFederation(inner, err)
	return federation, study, err
}

// FreshDir makes a folder, and refuses one that is not empty.
func FreshDir(dir string) error { return standing.FreshDir(dir) }

// ErrNotUp says that no federation runs in a folder.
var ErrNotUp = standing.ErrNotUp

// AskUp sends an order to the process that manages a federation. action is "" for none, "down", or start, stop, heal or strike
// with a hospital's name. strike also needs a kind of fault, and a partition has several names. It returns the state of all
// hospitals afterwards.
func AskUp(ctx context.Context, dir, action, name, kind string) ([]Standing, error) {
	all, err := standing.Send(ctx, dir, action, name, kind)
	return convert(all, wrapStatus), publicError(err)
}

// Members returns the hospitals, in the order of the tables.
func (f *Federation) Members() []*Resident { return f.members }

// Find returns the hospital of that name.
func (f *Federation) Find(name string) (*Resident, error) {
	r, err := f.unwrap().Find(name)
	if err != nil {
		return nil, publicError(err)
	}
	return f.members[slices.Index(f.inner.Members(), r)], nil
}

// Start starts all nodes, and returns when each can be reached.
func (f *Federation) Start(ctx context.Context) error { return f.unwrap().Start(ctx) }

// Close ends all nodes, and returns when they are gone.
func (f *Federation) Close() { f.unwrap().Close() }

// Roster returns the roster that all have signed.
func (f *Federation) Roster() (*roster.Roster, error) { return f.unwrap().Roster() }

// Standing returns the state of all hospitals, in their order.
func (f *Federation) Standing() (all []Standing) { return convert(f.unwrap().Status(), wrapStatus) }

// Keep saves the list of hospitals for Reopen.
func (f *Federation) Keep() error { return f.unwrap().Save() }

// Listen accepts commands, which wait until Serve answers them. So a hospital can be stopped as soon as its node runs. The nodes
// have to run already: only then does no other process manage the same folder.
func (f *Federation) Listen() (err error) { return f.unwrap().Listen() }

// Serve answers commands until one of them, or the context, ends the federation.
func (f *Federation) Serve(ctx context.Context) error { return f.unwrap().Serve(ctx) }

// Part partitions the network between these hospitals and the rest. Healing one of them ends the partition.
func (f *Federation) Part(names []string) error { return publicError(f.unwrap().Partition(names)) }

// ProposeHalf proposes a study at the first hospital, and lets all but the last two approve it.
func (f *Federation) ProposeHalf(ctx context.Context, file string) (name string, err error) {
	name, err = f.unwrap().ProposeHalf(ctx, file)
	return name, publicError(err)
}

// Live proposes a study at the hospital named by, has it approved everywhere and waits for its end, injecting the faults on the
// way.
func (f *Federation) Live(
	ctx context.Context, files map[string][]byte, by string, faults []protocoltest.Fault, progress func(string),
) (*StudyReport, error) {
	o, err := f.unwrap().RunStudy(ctx, files, by, faults, progress)
	if o == nil {
		return nil, publicError(err)
	}
	return &StudyReport{o.Name, o.State, o.Why, o.Injected, o.States, o.Same, o.Seconds, o.Faults}, publicError(err)
}

// Log returns the file with the node's output.
func (r *Resident) Log() string { return r.unwrap().Log() }

// Client returns a client of the hospital's node, as its people use it.
func (r *Resident) Client() *service.Client { return r.unwrap().Client() }

// Invite makes a link with which a person can sign in at the hospital's page, once.
func (r *Resident) Invite(ctx context.Context, person string) (string, error) {
	return r.unwrap().Invite(ctx, person)
}

// Approve lets the hospital's people read a study and approve it, unless they have.
func (r *Resident) Approve(ctx context.Context, hash string) error {
	return r.unwrap().Approve(ctx, hash)
}

// State describes the hospital in a word: running, stopped, or its fault.
func (r *Resident) State() string { return r.unwrap().State() }

// Start starts the node, unless it runs, and returns when it can be reached.
func (r *Resident) Start(ctx context.Context) error { return r.unwrap().Start(ctx) }

// Stop stops the node as its administrator would.
func (r *Resident) Stop() { r.unwrap().Stop() }

// Strike injects a fault, which lasts until Heal.
func (r *Resident) Strike(kind string) error { return publicError(r.unwrap().InjectFault(kind)) }

// Heal ends the hospital's fault. For a partition it does so for all on its side.
func (r *Resident) Heal(ctx context.Context) error { return r.unwrap().Heal(ctx) }

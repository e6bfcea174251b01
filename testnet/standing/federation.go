package standing

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"path/filepath"
	"slices"
	"sync"

	"consilium/internal/base/durable"
	"consilium/model"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/roster"
	snapshots "consilium/node/tables"
	"consilium/paillier"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/protocol/scheme"
	"consilium/testnet/cohort"
	"consilium/testnet/input"
	"consilium/testnet/rig"
)

// Federation is a set of long-running hospitals. Each is a process with a home, a table and a log in Dir, and ends with this
// process.
type Federation struct {
	Dir     string
	members []*Resident
	program string
	console *Console
	opener  *Playground // that has founded or resumed it; the zero value if none has

	commands net.Listener // where other commands ask for something

	cutting sync.Mutex // see cutLines
}

// Table is a hospital of a federation: its name, and the source of its rows. A member without patients has no file.
type Table struct {
	Name, File, Encoding string
	Answers              []string // further lines for its table.toml
}

// Tables returns hospitals named by their files.
func Tables(files []string, encoding string, answers ...string) (tables []Table) {
	for _, file := range files {
		tables = append(tables, Table{cohort.HospitalName(file), file, encoding, cohort.Answers(answers).For(file)})
	}
	return tables
}

// InventTables writes synthetic patients for each hospital, and the dictionary that describes them.
func InventTables(dir string, hospitals int, seed uint64) (tables []Table, err error) {
	return inventWithin(1, math.MaxInt, dir, hospitals, seed)
}

// InventSmallTables is InventTables for [WatchedNetwork]: each hospital has too few patients to train it well alone. All together
// have the three for each weight that a study demands, also if there are only three hospitals.
func InventSmallTables(dir string, hospitals int, seed uint64) (tables []Table, err error) {
	if hospitals == 3 {
		return inventWithin(1, 100, dir, hospitals, seed)
	}
	return inventWithin(80, 80, dir, hospitals, seed)
}

// inventLargeTables is InventTables for wideNetwork. Without their test patients, all hospitals together still have the three patients
// for each weight that a study demands.
func inventLargeTables(dir string, hospitals int, seed uint64) (tables []Table, err error) {
	const patients = 21_000
	each := patients / cmp.Or(hospitals, cohort.DefaultHospitals)
	return inventWithin(each, each, dir, hospitals, seed)
}

// inventWithin writes tables of minRows to maxRows patients. A table that is too short is extended by those of the following seeds.
func inventWithin(minRows, maxRows int, dir string, hospitals int, seed uint64) (tables []Table, err error) {
	hospitals = cmp.Or(hospitals, cohort.DefaultHospitals)
	for i := range hospitals {
		var header []byte
		var rows [][]byte
		for next := seed; len(rows) < minRows; next++ {
			text, err := model.SyntheticTable(next, i, hospitals)
			if err != nil {
				return nil, &input.Error{Cause: err}
			}
			lines := slices.Collect(bytes.Lines(text))
			header, rows = lines[0], append(rows, lines[1:]...)
		}

		text := slices.Concat(header, slices.Concat(rows[:min(len(rows), maxRows)]...))
		name := model.HospitalName(i)
		t := Table{Name: name, File: filepath.Join(dir, name+".csv")}
		if err := durable.WriteFile(t.File, text, 0o600); err != nil {
			return nil, err
		}
		tables = append(tables, t)
	}

	text, err := cohort.TaskDictionary("synthetic")
	if err != nil {
		return nil, err
	}
	return tables, durable.WriteFile(filepath.Join(dir, "dictionary.toml"), text, 0o600)
}

// Found creates the homes of a federation: keys, a signed roster and a snapshot of each table. The federation tolerates that many
// Byzantine members (liars) and dropouts; dropouts < 0 stands for the maximum.
func Found(ctx context.Context, dir, program string, tables []Table, liars, dropouts int) (*Federation, error) {
	return foundFor(ctx, dir, program, tables, liars, dropouts, "")
}

// foundFor is Found for studies under a scheme. For paillier it deals the published test key.
func foundFor(ctx context.Context, dir, program string, tables []Table, liars, dropouts int, schemeName string) (*Federation, error) {
	// Each hospital needs two ports: the first half are for libp2p, the second for the pages.
	free, err := rig.FreePorts(2 * len(tables))
	if err != nil {
		return nil, err
	}

	var settings []node.Settings
	for i, t := range tables {
		if slices.ContainsFunc(tables[:i], func(o Table) bool { return o.Name == t.Name }) {
			return nil, &input.Error{Cause: fmt.Errorf("hospitals are named after their files, and two files would give the name %q: rename one of them", t.Name)}
		}
		address := []string{fmt.Sprintf("/ip4/127.0.0.1/tcp/%d", free[i])}
		settings = append(settings, node.Settings{
			Name:      t.Name,
			Listen:    address,
			Addresses: address,
			Page:      fmt.Sprintf("127.0.0.1:%d", free[len(tables)+i]),
		})
	}

	members, err := rig.MakeHomes(dir, settings)
	if err != nil {
		return nil, err
	}

	f := newFederation(dir, program)
	for i, m := range members {
		if source := (snapshots.Import{File: tables[i].File, Encoding: tables[i].Encoding}); source.File != "" {
			if err := source.AddAnswered(ctx, m.Home, tables[i].Answers); err != nil {
				return nil, &input.Error{Cause: err}
			}
		}
		f.members = append(f.members, &Resident{
			Name:       m.Name,
			Home:       m.Home,
			Address:    m.Addresses[0],
			federation: f,
			Page:       fmt.Sprintf("http://%s.localhost:%d", m.Name, free[len(tables)+i]),
		})
	}

	t := rig.Founded(len(members), liars, schemeName)
	if dropouts >= 0 {
		t.Dropouts = dropouts
	}
	var key *paillier.ThresholdKey
	if schemeName == protocol.SchemePaillier {
		if key, err = f.dealTestKey(t); err != nil {
			return nil, err
		}
	}
	return f, f.sign(members, t, key)
}

// dealTestKey puts a share of the published test key into each holder's home.
func (f *Federation) dealTestKey(t protocol.Thresholds) (*paillier.ThresholdKey, error) {
	public, shares, err := rig.DealKey(rig.TestKeyBits, false, paillier.InsecureTestBits, scheme.Holders(t), scheme.HolderThreshold(t))
	for i, share := range shares {
		err = errors.Join(err, identity.KeepShare(f.members[i].Home, share))
	}
	return public, err
}

// sign writes the signed roster into every home. key may be nil.
func (f *Federation) sign(members []rig.Member, t protocol.Thresholds, key *paillier.ThresholdKey) error {
	r, err := rig.SignedRoster("testnet", members, t, key)
	if err != nil {
		return &input.Error{Cause: err}
	}

	text, err := r.Encode()
	for _, m := range f.members {
		err = errors.Join(err, durable.WriteFile(filepath.Join(m.Home, node.RosterFile), text, 0o600))
	}
	return err
}

// LiftRules gives every home the policy of [rig.LiftRules].
func (f *Federation) LiftRules() (err error) {
	for _, m := range f.members {
		err = errors.Join(err, rig.LiftRules(m.Home))
	}
	return err
}

// Members returns the hospitals, in the order of the tables.
func (f *Federation) Members() []*Resident { return f.members }

// names lists the hospitals that a fault affects.
func (f *Federation) names(fault protocoltest.Fault) (names []string) {
	for _, p := range fault.Parties() {
		names = append(names, f.members[p-1].Name)
	}
	return names
}

// Find returns the hospital of that name.
func (f *Federation) Find(name string) (*Resident, error) {
	var names []string
	for _, m := range f.members {
		if m.Name == name {
			return m, nil
		}
		names = append(names, m.Name)
	}
	return nil, input.Unknown("hospital", name, names)
}

// Close stops all nodes, and waits until they have exited.
func (f *Federation) Close() {
	if f.console != nil {
		f.console.Observe(nil) // these exits are no news
	}
	var all sync.WaitGroup
	for _, m := range f.members {
		all.Go(m.Stop)
	}
	all.Wait()
}

// Roster returns the roster that all have signed.
func (f *Federation) Roster() (*roster.Roster, error) {
	return roster.Read(filepath.Join(f.members[0].Home, node.RosterFile))
}

//go:build long

package standing

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/roster"
	"consilium/node/study/proposal"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/cohort"
	"consilium/testnet/rig"
)

// yearPlan describes a year of a federation: its studies, and the events between and during them. Equal seeds give equal years.
type yearPlan struct {
	Studies  int
	Members  int // times that a hospital joins, or one leaves
	Moves    int // to another address
	Disks    int // that are lost, and restored from a back-up
	Upgrades int // of hospitals that run the program Before until then, one after the other before the first study
	Kills    int // while a study waits, begins or runs
	Seed     uint64
	Before   string       // an earlier release; empty: upgrades are restarts
	Tell     func(string) // receives events
}

// yearReport has the results of a year.
type yearReport struct {
	Studies []*Outcome
	Events  []string
	Load    []load // after each study
}

// load has the resources that the hospitals' nodes use, with the largest value of each.
type load struct {
	Memory      int // kB that are resident
	Descriptors int
	Disk        int64 // bytes of a home
}

// Events between two studies.
const (
	memberChanges = "members"
	moves         = "address"
	diskLoss      = "disk"
	upgrade       = "upgrade"
)

// yearStudies are the questions of a year, asked in turn.
var yearStudies = []string{
	`"Patients" = "table1(age + sex + chol ~ disease)"`,
	`"Odds ratios" = "glm(disease ~ age + sex, binomial)"`,
	`"Cholesterol" = "lm(chol ~ age + sex)"`,
}

// year is the state of a year in progress.
type year struct {
	yearPlan
	dir        string
	federation *Federation
	random     *rand.Rand
	tables     []Table             // of hospitals that have still to join
	homes      map[string]string   // of all hospitals that there ever were
	taken      map[string][]string // hospitals of a finished study
	changed    []string            // have joined or left, so that later studies reveal their totals
	report     *yearReport
}

// run runs the year with the program in a folder. Four hospitals found a federation, and people decide by its commands. At the
// end, the results of each study are read at each of its members.
func (y yearPlan) run(ctx context.Context, dir, program string) (*yearReport, error) {
	all, err := InventTables(dir, cohort.DefaultHospitals+y.Members, y.Seed)
	if err != nil {
		return nil, err
	}
	l := &year{
		yearPlan: y, dir: dir, random: rand.New(rand.NewPCG(y.Seed, 1)), tables: all[cohort.DefaultHospitals:], report: &yearReport{},
		homes: map[string]string{}, taken: map[string][]string{},
	}
	if l.federation, err = Found(ctx, dir, program, all[:cohort.DefaultHospitals], 0, -1); err != nil {
		return nil, err
	}
	defer l.federation.Close()
	for i, r := range l.federation.members {
		l.homes[r.Name] = r.Home
		if i < y.Upgrades {
			r.program = y.Before
		}
	}
	if err := l.federation.Start(ctx); err != nil {
		return nil, err
	}
	events, kills := l.draw()
	for i := range y.Studies {
		if err := l.month(ctx, i, events[i], kills[i]); err != nil {
			return l.report, err
		}
	}
	return l.report, l.check(ctx)
}

// month runs the events before a study, and the study.
func (y *year) month(ctx context.Context, number int, events []string, kills int) error {
	for _, event := range events {
		if err := y.happen(ctx, event, number); err != nil {
			return fmt.Errorf("%s before study %d: %w", event, number+1, err)
		}
	}
	return y.study(ctx, number, kills)
}

// draw draws the events before each study, and how many hospitals are killed in it.
func (y *year) draw() (events map[int][]string, kills map[int]int) {
	events = map[int][]string{}
	kills = map[int]int{}
	for _, e := range []struct {
		kind  string
		times int
	}{{memberChanges, y.Members}, {moves, y.Moves}, {diskLoss, y.Disks}} {
		for range e.times {
			at := 1 + y.random.IntN(y.Studies-1) // the first study follows only the upgrades
			events[at] = append(events[at], e.kind)
		}
	}
	events[0] = slices.Repeat([]string{upgrade}, y.Upgrades)
	for range y.Kills {
		kills[y.random.IntN(y.Studies)]++
	}
	return events, kills
}

func (y *year) log(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	y.report.Events = append(y.report.Events, text)
	y.Tell(text)
}

// study proposes a study, and runs it to its end.
func (y *year) study(ctx context.Context, number, kills int) error {
	name := fmt.Sprintf("study-%02d", number+1)
	files, err := y.draft(name, number)
	if err != nil {
		return err
	}
	members := y.federation.members
	var faults []protocoltest.Fault
	for _, i := range y.random.Perm(len(members))[:min(kills, len(members)-1)] {
		faults = append(faults, protocoltest.Fault{
			Kind: protocoltest.Kill, Party: protocol.Party(i + 1), Moment: Moments[y.random.IntN(3)], Lasts: 500,
		})
	}
	by := members[y.random.IntN(len(members))].Name
	r, err := y.federation.Live(ctx, files, by, faults, func(text string) { y.consent(ctx, text) })
	if err := y.note(r, err); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	load, err := y.measure()
	y.report.Load = append(y.report.Load, load)
	return err
}

// consent tells a line of progress, and runs the command with which it asks for a person's consent, if it does.
func (y *year) consent(ctx context.Context, text string) {
	y.Tell(text)
	if _, command, asks := strings.Cut(text, "`hospital-node "); asks {
		arguments := words.SplitCommand(strings.TrimSuffix(command, "`"))
		if out, err := exec.CommandContext(ctx, y.federation.program, arguments...).CombinedOutput(); err != nil {
			y.log("the consent has failed: %v: %s", err, out)
		}
	}
}

// note stores the outcome of a study, and which hospitals should have its result.
func (y *year) note(r *Outcome, err error) error {
	if r != nil {
		y.report.Studies = append(y.report.Studies, r)
	}
	if err != nil {
		return err
	}
	if r.State != proposal.Finished || !r.Same {
		return fmt.Errorf("%s: %s", r.State, cmp.Or(r.Why, "hospitals hold different results"))
	}
	for _, m := range y.federation.members {
		y.taken[r.Name] = append(y.taken[r.Name], m.Name)
	}
	return nil
}

// happen runs an event between two studies. An earlier release may lack the necessary commands, so it chooses a hospital with
// this release.
func (y *year) happen(ctx context.Context, event string, number int) error {
	members := slices.DeleteFunc(slices.Clone(y.federation.members), y.isOld)
	who := members[y.random.IntN(len(members))]
	switch event {
	case memberChanges:
		if len(y.federation.members) > cohort.DefaultHospitals {
			return y.leaves(ctx, who)
		}
		return y.joins(ctx)
	case moves:
		port, err := rig.FreePorts(1)
		if err != nil {
			return err
		}
		who.Address = fmt.Sprintf("/ip4/127.0.0.1/tcp/%d", port[0])
		y.log("%s moves to another address", who.Name)
		if _, err := who.command(ctx, "", "address", who.Address); err != nil {
			return err
		}
		who.Stop()
		return who.Start(ctx)
	case diskLoss:
		return y.losesDisk(ctx, who)
	}
	return y.upgrades(ctx, cmp.Or(y.old(), who), number)
}

// losesDisk deletes a home, and restores it from a back-up.
func (y *year) losesDisk(ctx context.Context, who *Resident) error {
	y.log("%s loses its disk", who.Name)
	file := filepath.Join(y.dir, who.Name+".age")
	phrase := filepath.Join(y.dir, "phrase.txt")
	if err := durable.WriteFile(phrase, []byte("four invented words here\n"), 0o600); err != nil {
		return err
	}
	if _, err := who.command(ctx, "", "backup", file, "--passphrase-file", phrase); err != nil {
		return err
	}
	who.terminate(syscall.SIGKILL)
	if err := os.RemoveAll(who.Home); err != nil {
		return err
	}
	if _, err := who.command(ctx, "", "restore", file, "--passphrase-file", phrase); err != nil {
		return err
	}
	return who.Start(ctx)
}

// joins lets a new hospital join. The first member invites it, and all confirm it in a call.
func (y *year) joins(ctx context.Context) error {
	f := y.federation
	t := y.tables[0]
	y.tables = y.tables[1:]
	y.log("%s joins", t.Name)
	y.changed = words.Add(y.changed, t.Name)
	host := f.members[0]
	var invited struct{ Invitations []struct{ Invitation string } }
	if err := host.ask(ctx, &invited, "invite", t.Name); err != nil {
		return err
	}
	free, err := rig.FreePorts(1)
	if err != nil {
		return err
	}
	r := &Resident{
		Name:       t.Name,
		Home:       filepath.Join(y.dir, t.Name),
		Address:    fmt.Sprintf("/ip4/127.0.0.1/tcp/%d", free[0]),
		federation: f,
	}
	_, err = r.command(ctx, "", "join", invited.Invitations[0].Invitation, "--data", t.File, "--address", r.Address, "--listen", r.Address)
	if err != nil {
		return err
	}
	started := make(chan error, 1)
	go func() { started <- r.Start(ctx) }() // it can be reached when all have confirmed it
	f.members = append(f.members, r)
	y.homes[r.Name] = r.Home
	return errors.Join(f.confirm(ctx, host), <-started)
}

// leaves removes a hospital. Its node ends by itself, and its home stays readable.
func (y *year) leaves(ctx context.Context, who *Resident) error {
	f := y.federation
	y.log("%s leaves", who.Name)
	y.changed = words.Add(y.changed, who.Name)
	f.members = slices.DeleteFunc(f.members, func(r *Resident) bool { return r == who })
	defer who.Stop()
	if _, err := f.members[0].command(ctx, "", "remove", who.Name); err != nil {
		return err
	}
	return f.confirm(ctx, f.members[0])
}

// confirm lets the people of all hospitals type the code that the inviting hospital reads out, and waits until all have the new
// members.
func (f *Federation) confirm(ctx context.Context, host *Resident) error {
	var said struct{ Code string }
	if err := until(ctx, func() error { return host.ask(ctx, &said, "code") }); err != nil {
		return err
	}
	for _, r := range f.members {
		err := until(ctx, func() error {
			_, err := r.command(ctx, "y\n", "confirm", strings.ReplaceAll(said.Code, " ", "-"))
			return err
		})
		if err != nil {
			return err
		}
	}
	for _, r := range f.members {
		err := until(ctx, func() error {
			members, err := roster.Read(filepath.Join(r.Home, node.RosterFile))
			if err == nil && len(members.Members) != len(f.members) {
				err = errors.New(r.Name + " has not changed its members")
			}
			if err != nil {
				return err
			}

			// The new roster is on disk before the node restarts its service, so the old one may still answer.
			if status, err := node.ReadStatus(r.Home); err != nil || status.Epoch != members.Epoch {
				return errors.Join(errors.New(r.Name+" does not run under the new roster"), err)
			}
			_, err = r.Client().List(ctx)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// until repeats try until it succeeds, or the context ends.
func until(ctx context.Context, try func() error) error {
	for {
		err := try()
		if err == nil {
			return nil
		}
		if ended := pollDelay(ctx); ended != nil {
			return errors.Join(ended, err)
		}
	}
}

// command runs a command of the hospital's program as people type it, and returns its output.
func (r *Resident) command(ctx context.Context, answer string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, cmp.Or(r.program, r.federation.program), append(args, "--home", r.Home)...)
	var said bytes.Buffer
	cmd.Env = rig.Environment()
	cmd.Stdin = strings.NewReader(answer)
	cmd.Stderr = &said
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("hospital-node %s: %w: %s", args[0], err, strings.TrimSpace(said.String()))
	}
	return out, err
}

// ask runs a command and decodes its JSON.
func (r *Resident) ask(ctx context.Context, answer any, args ...string) error {
	out, err := r.command(ctx, "", append(args, "--json")...)
	if err != nil {
		return err
	}
	return json.Unmarshal(out, answer)
}

// measure measures the nodes.
func (y *year) measure() (l load, err error) {
	for _, r := range y.federation.members {
		r.withProcess(func(p *rig.Process) {
			at := fmt.Sprintf("/proc/%d/", p.Cmd.Process.Pid)
			files, _ := os.ReadDir(at + "fd")
			l.Descriptors = max(l.Descriptors, len(files))
			status, _ := os.ReadFile(at + "status")
			if _, after, found := strings.Cut(string(status), "VmRSS:"); found {
				var kB int
				if _, err := fmt.Sscan(after, &kB); err == nil {
					l.Memory = max(l.Memory, kB)
				}
			}
		})
		size := int64(0)
		err = filepath.Walk(r.Home, func(_ string, info os.FileInfo, err error) error {
			if err == nil && info.Mode().IsRegular() {
				size += info.Size()
			}
			return nil // files come and go
		})
		l.Disk = max(l.Disk, size)
	}
	return l, err
}

// check reads every finished study at every hospital that was a member then, and verifies all records.
func (y *year) check(ctx context.Context) error {
	var wrong []error
	for name, members := range y.taken {
		var first []byte
		for _, member := range members {
			text, err := readResult(filepath.Join(y.homes[member], "results", name))
			if err == nil && first != nil && !bytes.Equal(text, first) {
				err = fmt.Errorf("%s: %s has another result than %s", name, member, members[0])
			}
			wrong = append(wrong, err)
			if first == nil {
				first = text
			}
		}
	}
	for _, home := range y.homes {
		_, err := (&Resident{Home: home, federation: y.federation}).command(ctx, "", "record", "verify")
		wrong = append(wrong, err)
	}
	return errors.Join(wrong...)
}

// A federation lives for a year. Members, addresses and programs change, disks are lost, and nodes are killed. Every finished
// study is readable at all of its members, and all records verify. At the end, the nodes use no more resources than at the
// beginning.
func TestYear(t *testing.T) {
	program := filepath.Join(t.TempDir(), "hospital-node")
	execute(t, "go", "build", "-ldflags=-s -w", "-o", program, "../../cmd/hospital-node")
	y := yearPlan{
		Studies: 50, Members: 5, Moves: 3, Disks: 4, Upgrades: 2, Kills: 20, Seed: 1, Before: released(t),
		Tell: func(text string) { t.Log(text) },
	}
	r, err := y.run(t.Context(), t.TempDir(), program)
	if r != nil {
		for i, l := range r.Load {
			t.Logf("after study %d: %d kB, %d descriptors, %d bytes of disk", i+1, l.Memory, l.Descriptors, l.Disk)
		}
	}
	require.NoError(t, err)
	first, last := r.Load[0], r.Load[len(r.Load)-1]
	if last.Memory > 2*first.Memory || last.Descriptors > 2*first.Descriptors {
		t.Errorf("nodes took %+v after the first study, and %+v after the last", first, last)
	}
	if each := last.Disk / int64(len(r.Load)); each > 2*first.Disk { // results stay, and nothing else does
		t.Errorf("a home grows by %d bytes with each study, and had %d after the first", each, first.Disk)
	}
}

// released builds the latest release from the history, or uses the program that CONSILIUM_BEFORE names.
func released(t *testing.T) string {
	t.Helper()
	if program := os.Getenv("CONSILIUM_BEFORE"); program != "" {
		return program
	}
	const release = "3fc57ca9"
	if exec.Command("git", "cat-file", "-e", release+"^{commit}").Run() != nil {
		t.Skipf("this clone lacks the history with release %s: git fetch --unshallow", release)
	}
	source := t.TempDir()
	program := filepath.Join(t.TempDir(), "hospital-node")
	archive := filepath.Join(source, "source.tar")
	execute(t, "git", "-C", "../..", "archive", "--output", archive, release)
	execute(t, "tar", "-x", "-f", archive, "-C", source)
	execute(t, "go", "-C", source, "build", "-buildvcs=false", "-o", program, "./cmd/hospital-node")
	return program
}

func execute(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), args[0], args[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
}

package nodecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/datacmd"
	"consilium/cmd/hospital-node/internal/membercmd"
	"consilium/internal/base/account"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/policy"
	"consilium/node/roster"
	"consilium/node/roster/removal"
	"consilium/node/tables"
	"consilium/node/tables/mappings"
)

type doctorFlags struct {
	home       string
	roster     string
	testNotify bool
	given      *pflag.FlagSet
}

// doctorReport says what is wrong with a home and its node.
type doctorReport struct {
	Name       string           `json:"name"`
	Federation string           `json:"federation"`
	Running    bool             `json:"running"`
	Hospitals  []doctorHospital `json:"hospitals"`       // the others
	ClockAhead float64          `json:"clock_ahead"`     // seconds, of the others' median
	DiskFree   uint64           `json:"disk_free_bytes"` // where the home is
	FreeFiles  uint64           `json:"disk_free_files"` // files that can still be made there
	OpenFiles  uint64           `json:"open_files"`      // files that a process may have open
	Kernel     string           `json:"paillier_kernel"` // see paillier.Kernel
	Table      string           `json:"table,omitempty"` // the version that future studies read
	Settings   []setting        `json:"settings"`
	Problems   []string         `json:"problems"`
	Notes      []string         `json:"notes"` // nothing is wrong, but people may want to know

	testKey   bool   // the roster's Paillier key protects nothing
	isLeftOut bool   // of the sums of the running study
	quorum    string // in words
}

type doctorHospital struct {
	Name       string   `json:"name"`
	Connected  bool     `json:"connected"`
	Why        string   `json:"why"`         // it is not
	ClockAhead *float64 `json:"clock_ahead"` // seconds, of this hospital's; null while not known
}

// setting is a value that `run` would use here, with its origin.
type setting struct {
	Name   string `json:"name"`
	Value  string `json:"value"`
	Origin string `json:"origin"` // a flag, a variable of the environment, a file or the default
}

const originDefault = "default"

// NewDoctor returns the command `doctor`.
func NewDoctor(a *cli.App) *cobra.Command {
	f := &doctorFlags{}
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Diagnose connections, clock, disk and settings",
		Args:  cli.NoArgs,
		Long: "Reports whether each member is reachable and, if not, why. It also checks the clock, the disk, the\n" +
			"limit on open files and whether programs can start, and lists the settings that are not defaults\n" +
			"(--verbose lists all). If the node is running, it also reports a stalled study, any error that keeps\n" +
			"this hospital from computing its part, and why the sums leave it out. The exit code is 0 if all is\n" +
			"well, 2 if a hospital is unreachable, 4 for an invalid file, and 1 for any other problem.",
		Example: "  hospital-node doctor --home north",
		RunE: a.Reports(func(cmd *cobra.Command, _ []string) (any, error) {
			f.given = cmd.Flags()
			r, err := examine(cmd.Context(), f)
			if r != nil && f.testNotify {
				err = errors.Join(err, r.testNotify(cmd.Context(), f.home))
			}
			if r != nil {
				r.print(a)
			}
			return r, err
		}),
	}
	cli.HomeFlag(cmd, &f.home)
	cmd.Flags().StringVar(&f.roster, "roster", "", "the signed roster (default: roster.toml in the home)")
	cmd.Flags().BoolVar(&f.testNotify, "test-notify", false, "send a test message through the command of the setting notify")
	return cmd
}

// examine runs all checks. It returns an error if there is any problem, of the type that gives the exit code.
func examine(ctx context.Context, f *doctorFlags) (*doctorReport, error) {
	home, err := node.ReadSettings(f.home)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	awaitConfirmedRoster(ctx, f.home)
	file := cmp.Or(f.roster, filepath.Join(f.home, node.RosterFile))
	if f.roster == "" && !cli.Exists(file) && invitation.Begun(f.home) {
		return examineJoining(ctx, f, home)
	}
	members, err := account.Access(file, roster.Read)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	id, err := identity.Load(f.home)
	if err != nil {
		return nil, cli.BadInput(err)
	}

	r := &doctorReport{
		Name:       home.Name,
		Federation: members.Federation,
		Hospitals:  []doctorHospital{},
		Problems:   []string{},
		Notes:      []string{},
	}
	if err := r.examinePolicy(f.home); err != nil {
		return nil, cli.BadInput(err)
	}
	if r.Settings, err = settingsOf(f, home); err != nil {
		return nil, err
	}

	if notice := removal.Notice(f.home); notice != "" && f.roster == "" {
		return r, r.examineRemoved(f.home, notice)
	}

	given := slices.ContainsFunc(r.Settings, func(s setting) bool { return s.Name == "data" && s.Value != "" })
	if without := withoutTable(f.home); without != "" && !given {
		r.Notes = append(r.Notes, without)
	}
	r.examineTable(ctx, f.home)
	if home.NotifyOn != nil && home.Notify == "" {
		r.Notes = append(r.Notes, "The setting notify_on has no effect, because notify names no command.")
	}
	if r.testKey = members.HasTestKey(); r.testKey {
		r.Notes = append(r.Notes, "The federation's Paillier key is a test key and protects nothing. Before any study with scheme paillier "+
			"on real patients, replace it: hospital-node keys make")
	}
	r.quorum = membercmd.DescribeQuorum(members.Thresholds())
	if risk := membercmd.DescribeMajority(members.Thresholds()); risk != "" {
		r.Notes = append(r.Notes, risk)
	}
	if err := r.examineAddresses(f.home, members); err != nil {
		return nil, err
	}

	self, _ := members.Find(id.Public())
	r.examineMachine(f.home, node.CheckHome(f.home, members, self))
	r.examineShare(f.home, members, self)
	r.examinePrograms(f.home, home, members, self)

	awaitConnections(ctx, f.home, members)
	s, err := node.Look(ctx, f.home, node.Options{Roster: members})
	if err != nil {
		r.Problems = append(r.Problems, "could not contact the other hospitals: "+err.Error())
		return r, err
	}
	r.Running = s.Running
	if s.Proxy != "" {
		r.Notes = append(r.Notes, "This hospital dials through the proxy "+s.Proxy+".")
	}
	r.examineNode(s, home)

	switch unreached := r.examineOthers(s); {
	case len(unreached) > 0:
		return r, &cli.UnreachableError{Names: unreached}
	case len(r.Problems) > 0:
		return r, fmt.Errorf("%s", strings.Join(r.Problems, "; "))
	}
	return r, nil
}

// withoutTable says what a member without a table can do. It is empty if there is a table.
func withoutTable(home string) string {
	if !tables.None(home) {
		return ""
	}
	return "This member has no table. It can help others to compute, without patients, in studies that name it as a helper."
}

// examineTable names the version of the table that future studies read, and notes if it is out of date or missing.
func (r *doctorReport) examineTable(ctx context.Context, home string) {
	if t, found := tables.Latest(home); found {
		r.Table = tables.Describe(t)
		if stale := tables.Stale(ctx, home, t); stale != "" {
			r.Notes = append(r.Notes, stale)
		}
		return
	}
	if tables.None(home) {
		return
	}

	remedy := "Studies cannot run here until: hospital-node data add FILE --home " + words.Shell(home)
	source, _ := tables.Source(home, "") // without one the remedy is the same
	if source == "" {
		r.Notes = append(r.Notes, "This hospital has no table, because its snapshot has been removed. "+remedy)
	} else if m, err := datacmd.FindMapping(&datacmd.CheckFlags{Home: home}); err == nil && m.File != "" && !cli.Exists(m.Path()) {
		r.Notes = append(r.Notes, fmt.Sprintf("This hospital has no table, because %s is missing. %s", m.Path(), remedy))
	}
}

// examinePolicy validates policy.toml, and notes if it lifts disclosure rules that only earlier releases had.
func (r *doctorReport) examinePolicy(home string) error {
	rules, err := policy.Of(home)
	if err != nil {
		return err
	}
	idle := slices.DeleteFunc(cli.SortedKeys(rules.Lift), func(limit string) bool { return !policy.Idle(limit) })
	if len(idle) > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("%s switches off %s. This version has no such %s: you can delete that entry.",
			filepath.Join(home, policy.File), words.And(idle), words.Plural(len(idle), "rule")))
	}
	r.examineRefusedVariables(home, rules.Refuse.Variables)
	return nil
}

// examineRefusedVariables notes the names that the current table lacks, since a misspelt one refuses nothing.
func (r *doctorReport) examineRefusedVariables(home string, refused []string) {
	current, found := tables.Latest(home)
	if !found || len(refused) == 0 {
		return
	}
	m, err := current.Mapping()
	if err != nil { // whoever reads the table reports that
		return
	}

	for _, name := range mappings.Unknown(m, refused) {
		r.Notes = append(r.Notes, fmt.Sprintf("%s refuses %q, but the table has no such column. Check its spelling.",
			filepath.Join(home, policy.File), name))
	}
}

// examineAddresses warns if only one member can be dialled. That is no fault, so it does not change the exit code.
func (r *doctorReport) examineAddresses(home string, members *roster.Roster) error {
	reachable, err := membercmd.ReachableMembers(home, members)
	if err == nil && reachable.Len() == 1 && len(members.Members) > 2 {
		r.Notes = append(r.Notes, fmt.Sprintf("Everything depends on %s, the only member with an address: while it is off, no two "+
			"hospitals can make a new connection. Give a second member an address (`hospital-node address`, and relay = true in its %s).",
			members.Name(reachable.Parties()[0]), node.SettingsFile))
	}
	return err
}

// problemsOf returns the problems that a running node reports, in the words of `status` and `doctor`.
func problemsOf(s node.Status) []string {
	problems := slices.Clone(s.Warnings)
	if stalled := s.Health.Problem(time.Now()); stalled != "" {
		problems = append(problems, stalled)
	}
	if h := s.Health; h.IsFailingHere() && s.Failing == 0 { // a failing program has a warning of its own
		problems = append(problems, "this hospital cannot compute its updates for study "+h.Study+". The node's log has the error")
	}
	if s.Stuck != "" {
		problems = append(problems, "the node is stuck: "+s.Stuck+". Restart it; running studies will resume")
	}
	// A node writes its status every second, or every few seconds in a large federation.
	if time.Since(s.Updated) > 15*time.Second {
		problems = append(problems,
			"the program has written no status since "+s.Updated.Format(time.RFC3339)+". Either the node hangs or the disk is full")
	}
	return problems
}

// examineNode repeats what the running node reports. If none runs, it checks whether one could serve Prometheus.
func (r *doctorReport) examineNode(s node.Status, home node.Settings) {
	if s.Running {
		if h := s.Health; h != nil && !h.IsStalled() {
			r.Notes = append(r.Notes, fmt.Sprintf("Study %s %s. %s", h.Study, h.Predicate(), h.Summary(time.Now())))
		}
		if r.isLeftOut = s.Health != nil && s.Health.LeftOut != ""; r.isLeftOut {
			r.Notes = slices.Insert(r.Notes, 0, s.Health.LeftOut)
		}
		r.Problems = words.Add(r.Problems, problemsOf(s)...)
		return
	}
	if home.Metrics == "" {
		return
	}
	l, err := net.Listen("tcp", home.Metrics)
	if err != nil {
		r.Problems = append(r.Problems, node.NoMetrics(home.Metrics, err))
		return
	}
	_ = l.Close()
}

// examineOthers checks the connections to the other hospitals, and compares clocks. It returns the hospitals that cannot be
// reached.
func (r *doctorReport) examineOthers(s node.Status) (unreached []string) {
	names := slices.Concat(s.Connected, cli.SortedKeys(s.Unreachable))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		h := doctorHospital{Name: name, Connected: slices.Contains(s.Connected, name), Why: s.Unreachable[name]}
		if ahead, known := s.Clocks[name]; known {
			h.ClockAhead = &ahead
		}
		switch {
		case !h.Connected:
			unreached = append(unreached, name)
			r.Problems = append(r.Problems, fmt.Sprintf("%s cannot be reached: %s", name, h.Why))
		case h.Why != "": // it is connected, and takes no part
			r.Problems = append(r.Problems, name+" "+h.Why)
		}
		r.Hospitals = append(r.Hospitals, h)
	}

	r.ClockAhead = node.ClockAhead(s.Clocks)
	if wrong := describeClockSkew(r.ClockAhead); wrong != "" {
		whom := fmt.Sprintf("those of the %d others", len(s.Clocks))
		if len(s.Clocks) == 1 {
			whom = "that of " + cli.SortedKeys(s.Clocks)[0]
		}
		r.Problems = append(r.Problems,
			fmt.Sprintf("this machine's clock is %s %s. Synchronise it with a time server. Studies still work, but times in the log are wrong",
				wrong, whom))
	}
	return unreached
}

// describeClockSkew says how far a clock is ahead or behind. It is empty below a minute.
func describeClockSkew(seconds float64) string {
	size := math.Abs(seconds)
	side := "ahead of"
	if seconds < 0 {
		side = "behind"
	}
	switch {
	case size < 60:
		return ""
	case size < 90*60:
		return fmt.Sprintf("%.0f min %s", size/60, side)
	case size < 48*3600:
		return fmt.Sprintf("%.0f h %s", size/3600, side)
	}
	return fmt.Sprintf("%.0f days %s", size/86400, side)
}

// settingsOf returns the settings that `run` would use for a home, each with its origin.
func settingsOf(f *doctorFlags, home node.Settings) ([]setting, error) {
	// A scratch copy of `run` supplies its flags, their defaults, and what the environment would set.
	run := NewRun(&cli.App{})
	if err := cli.FromEnvironment(run.Flags(), os.LookupEnv); err != nil {
		return nil, err
	}
	file := filepath.Join(f.home, node.SettingsFile)
	elsewhere := map[string]string{"listen": strings.Join(home.Listen, " "), "data": home.Data}
	explained, err := home.Explain()
	if err != nil {
		return nil, err
	}

	// First come the settings that only config.toml has.
	var list []setting
	for _, e := range explained {
		if run.Flags().Lookup(e.Key) != nil {
			continue // below
		}
		s := setting{e.Key, e.Default, originDefault}
		if e.Value != "" {
			s = setting{e.Key, e.Value, file}
		}
		list = append(list, s)
	}

	// Then come the flags of `run`. One that was given to `doctor` itself, such as --home, counts as given to `run`.
	run.Flags().VisitAll(func(flag *pflag.Flag) {
		if given := f.given.Lookup(flag.Name); given != nil {
			flag = given
		}
		if flag.Hidden || flag.Name == "help" {
			return
		}
		s := setting{flag.Name, flag.Value.String(), originDefault}
		if several, is := flag.Value.(pflag.SliceValue); is {
			s.Value = strings.Join(several.GetSlice(), " ")
		}
		switch variable := flag.Annotations[cli.EnvAnnotation]; {
		case len(variable) > 0:
			s.Origin = "environment " + variable[0]
		case flag.Changed:
			s.Origin = "--" + flag.Name
		case elsewhere[flag.Name] != "":
			s.Value = elsewhere[flag.Name]
			s.Origin = file
		case flag.Name == "roster", flag.Name == "study":
			s.Value = filepath.Join(f.home, flag.Name+".toml")
		}
		list = append(list, s)
	})
	return list, nil
}

package nodecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/home"
	"consilium/cmd/hospital-node/internal/membercmd"
	"consilium/internal/base/headroom"
	"consilium/internal/base/processor"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/budget"
	"consilium/node/health"
	"consilium/node/job"
	"consilium/node/migrate"
	"consilium/node/record"
	"consilium/node/repeat"
	"consilium/node/roster"
	"consilium/node/rounds"
	"consilium/node/service"
	"consilium/node/study"
	"consilium/node/study/catalogue"
	"consilium/node/tables"
	"consilium/protocol"
	"consilium/protocol/spdz/learning"
	"consilium/testnet/rig"
)

type runFlags struct {
	home     string
	roster   string
	study    string
	data     string
	encoding string
	listen   []string
	timeout  time.Duration
	serve    bool
	sitOut   bool
	wait     bool
	approve  []string
	control  int

	exact       bool
	differsFrom []string
	statement   job.Statement
}

// NewRun returns the command `run`.
func NewRun(a *cli.App) *cobra.Command {
	f := &runFlags{}
	cmd := &cobra.Command{
		Use:         "run",
		Short:       "Run a hospital's node",
		Args:        cli.NoArgs,
		Annotations: map[string]string{cli.DropsRoot: "yes"},
		Long: "Runs until it is stopped, and takes part in the studies that this hospital approves (`hospital-node\n" +
			"study list`).\n\n" +
			"With --study it runs only that study, which the other hospitals also start by hand, and then exits.\n" +
			"Hospitals may join late, leave and return: the node waits for a quorum, and resumes after a restart.\n" +
			"A file that this home has run before resumes its study, with the settings that it began with.",
		Example: "  hospital-node run --home north\n  hospital-node run --home north --study study.toml --exact --data processed.cleveland.data",
		RunE:    a.Reports(func(cmd *cobra.Command, _ []string) (any, error) { return runNode(cmd.Context(), a, f) }),
	}
	flags := cmd.Flags()
	cli.HomeFlag(cmd, &f.home)
	flags.StringVar(&f.roster, "roster", "", "the signed roster (default: roster.toml in the home)")
	flags.StringVar(&f.study, "study", "", "run only this study file, and exit when it ends")
	flags.StringVar(&f.data, "data", "",
		"this hospital's table (default: data in config.toml, for questions file in table.toml; invented for task synthetic)")
	cli.EncodingFlag(cmd, &f.encoding)
	flags.StringArrayVar(&f.listen, "listen", nil, "multiaddress to listen on; repeatable (default: listen in config.toml)")
	flags.DurationVar(&f.timeout, "timeout", 0, "give up when a round takes longer, such as 10m (default: no limit)")
	flags.BoolVar(&f.serve, "serve", false, "keep running after the study, to serve hospitals that come late")
	flags.BoolVar(&f.wait, "wait", false, "on an empty home, wait for found, join or restore instead of exiting, as in a container")
	flags.BoolVar(&f.sitOut, "sit-out", false, "skip a round whose log is damaged, instead of stopping")
	flags.StringArrayVar(&f.approve, "approve", nil,
		"consent to the study's revealing the named hospital's own totals; repeatable")
	cli.ExactFlag(cmd, &f.exact)
	cli.DiffersFromFlag(cmd, &f.differsFrom)
	cli.StatementFlags(cmd, &f.statement)
	flags.IntVar(&f.control, "control", 0, "inherited socket of the testnet that starts this node and injects its faults")
	_ = flags.MarkHidden("control")
	return cmd
}

func runNode(ctx context.Context, a *cli.App, f *runFlags) (any, error) {
	if f.timeout < 0 {
		return nil, cli.BadInput(fmt.Errorf("--timeout must not be negative, got %v", f.timeout))
	}
	var err error
	if f.listen, err = membercmd.ParseListen(f.listen); err != nil {
		return nil, err
	}

	a.SurviveHangup()
	if f.wait && !awaitHome(ctx, a, f.home) {
		return nil, nil
	}
	if f.study == "" {
		a.Stays = true
		return runService(ctx, a, f)
	}
	return runStudy(ctx, a, f)
}

// runStudy runs a single study from a file. There is no proposal: an operator at every hospital starts the same file, which counts as
// approval.
func runStudy(ctx context.Context, a *cli.App, f *runFlags) (any, error) {
	if f.roster == "" {
		if err := home.AdoptSuccessor(f.home, a.Progressf); err != nil {
			return nil, err
		}
	}

	// The table is read before the home is opened.
	if err := migrate.Home(f.home, a.Logger()); err != nil {
		return nil, err
	}
	settings, members, byHand, err := f.readFiles()
	if err != nil {
		return nil, cli.BadInput(err)
	}
	isBegun, err := byHand.IsBegun(f.home)
	if err != nil {
		return nil, err
	}
	if err := f.checkExact(byHand.Study, isBegun); err != nil {
		return nil, cli.BadInput(err)
	}
	j, options, err := f.prepare(ctx, a, settings, members, byHand.Study)
	if err != nil {
		return nil, err
	}

	// control is the link to a testnet that has started this process and injects its faults. Without --control it does nothing.
	control, err := rig.JoinControl(f.control)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	control.Watch(&options)

	h, err := node.Open(f.home, options)
	if err != nil {
		return nil, err
	}
	defer h.Close()
	if err := migrate.FoldLog(f.home, h.Roster, j.Study); err != nil {
		return nil, err
	}
	tuneRuntime(h.Parties())
	if aside, err := j.ClaimResults(isBegun); err != nil {
		return nil, err
	} else if aside != "" {
		a.Progressf("The results of an earlier study were in this one's place, and are now in %s.", aside)
	}
	if err := byHand.Save(f.home); err != nil {
		return nil, err
	}

	show := &job.Follower{Hospital: h, Timeout: f.timeout, Say: a.Progressf, Brief: j.Study.Kind() == study.Program}
	o := job.Options{
		Person:   cli.PersonName(),
		ByHand:   true,
		Serve:    f.serve,
		SitOut:   f.sitOut,
		Ready:    func() { control.Up(h); printAddresses(a, h) },
		Progress: show.Step,
		Rounds:   func(ctx context.Context, cfg *rounds.Config) context.Context { return control.Direct(ctx, nil, cfg) },
		Shares: func(ctx context.Context, part *learning.Study, _ func()) context.Context {
			return control.DirectShares(ctx, part)
		},
	}
	if f.control == 0 { // testnets write no record, since one person holds all tables
		if o.Record, err = record.Open(f.home); err != nil {
			return nil, err
		}
		defer o.Record.Close()
		o.ReplacesService, o.AwaitsRepair = true, true
	}

	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	h.Go(func() {
		if err := h.AwaitLoss(ctx); errors.Is(err, health.ErrCopy) {
			stop(err)
		}
	})

	came, err := show.Run(ctx, func(ctx context.Context) (*job.Outcome, error) {
		came, err := j.Run(ctx, h, o)
		return came, errors.Join(err, control.End(came))
	})
	if errors.Is(context.Cause(ctx), health.ErrCopy) {
		return nil, health.ErrCopy
	}
	if err != nil {
		return nil, err
	}

	if !came.Finished && j.Study.HasCurve() { // came counts the protocol's rounds, which run ahead of the training's
		a.Printf("Stopped during the training. Start again to resume.\n")
	} else if !came.Finished {
		a.Printf("Stopped in round %d. Start again to resume.\n", came.Rounds)
	}
	report, err := j.Report(h, came)
	if report != nil {
		a.Printf("%s", report.Text())
	}
	return report, err
}

// prepare makes this hospital's job. It fails unless the operator has consented to what the study reveals.
func (f *runFlags) prepare(ctx context.Context, a *cli.App, home node.Settings, r *roster.Roster,
	s *study.Study) (*job.Job, node.Options, error) {
	// A spent privacy budget is no mistake in the arguments, and keeps its own exit code.
	fail := func(err error) (*job.Job, node.Options, error) {
		if !cli.As[*budget.SpentError](err) {
			err = cli.BadInput(err)
		}
		return nil, node.Options{}, err
	}

	why, err := s.Settle(r.Thresholds()) // chooses the scheme where the file leaves it open
	if err != nil {
		return fail(err)
	}
	if why != "" {
		a.Logger().Info(why)
	}
	if !s.Kind().OnShares() { // a study on shares describes its secrecy in its own plan
		k, curious := membercmd.OpeningThreshold(r, s.Scheme == protocol.SchemePaillier)
		if s.Scheme != protocol.SchemePaillier { // the study may have a larger quorum than the roster
			k = s.RoundThresholds(r.Thresholds()).Openings()
			curious = k - 1
		}
		a.Progressf("%s", s.Secrecy(r.Thresholds(), k, curious))
	}

	place, err := job.PlaceOf(f.home, r)
	if err != nil {
		return fail(err)
	}
	place.Logger = a.Logger()
	j, err := f.job(ctx, place, s)
	if err != nil {
		return fail(membercmd.WithExpectedEpoch(r, err))
	}
	if err := f.checkConsent(a, j); err != nil {
		return fail(err)
	}
	for _, line := range j.About() {
		a.Progressf("%s", line)
	}

	listen := f.listen
	if len(listen) == 0 {
		listen = home.Listen
	}
	if err := node.CheckListen(listen); err != nil {
		return fail(err)
	}
	return j, node.Options{
		Roster:  r,
		Listen:  listen,
		Relay:   home.Relay,
		Metrics: home.Metrics,
		Logger:  a.Logger(),
	}, nil
}

// job makes this hospital's job, and adds a hint if its table does not fit the study.
func (f *runFlags) job(ctx context.Context, place job.Place, s *study.Study) (*job.Job, error) {
	for _, name := range f.approve {
		if !slices.Contains(s.Reveals, name) {
			return nil, fmt.Errorf("--approve %s: study %s does not say reveals = [%q]", name, s.Name, name)
		}
	}
	if err := tables.RememberEncoding(f.home, f.encoding); err != nil {
		return nil, cli.BadInput(err)
	}
	file, err := tables.Source(f.home, f.data)
	if err != nil {
		return nil, err
	}
	j, err := job.New(ctx, place, s, file)
	if cli.As[*job.MisfitError](err) {
		beside := filepath.Join(filepath.Dir(f.study), s.Dictionary)
		err = cli.WithHint(err, fmt.Sprintf("`hospital-node data check --home %s --dictionary %s` proposes what to write into table.toml",
			words.Shell(f.home), words.Shell(beside)))
	}
	return j, err
}

// checkExact refuses a training without noise, unless the person who starts it has agreed, or the home has begun it before. The file's key
// exact will not do, since somebody else may have written it.
func (f *runFlags) checkExact(s *study.Study, isBegun bool) error {
	if f.exact && s.Privacy != nil {
		return study.ErrExactWithNoise
	}
	if f.exact || isBegun || !s.TrainsExactly() {
		return nil
	}

	advice := "If you agree, start it with --exact"
	if !s.Kind().OnShares() {
		advice += ". For differential privacy, as --privacy gives it to a proposal, all hospitals need a file with epsilon = 3 below [privacy]"
	}
	return fmt.Errorf("%s: %s %s", f.study, s.ExactRisk(), advice)
}

// checkConsent refuses a study that shows hospitals' own totals or a few patients, unless the person who starts it has agreed. Invented
// rows need no consent.
func (f *runFlags) checkConsent(a *cli.App, j *job.Job) error {
	if j.Sums == nil {
		return nil
	}

	var codes []string
	for _, earlier := range f.differsFrom {
		codes = append(codes, service.DiffersFrom(earlier))
	}
	if err := errors.Join(service.CheckNear(j, codes), checkCarry(j)); err != nil {
		return err
	}

	if err := j.State(j.Study.Hash().String(), cli.PersonName(), f.statement); err != nil {
		return err
	}

	reveals := j.Study.Reveals
	// --timeout also limits the wait for the hospitals that were in earlier sums.
	j.Sums.Wait = f.timeout
	if len(reveals) == 0 {
		return nil
	}
	sentence := fmt.Sprintf("With this study, everybody reads %s", rounds.OwnTotals(reveals))
	flags := "--approve " + strings.Join(reveals, " --approve ")
	if slices.ContainsFunc(reveals, func(name string) bool { return !slices.Contains(f.approve, name) }) {
		return fmt.Errorf("%s. If you agree, start it with %s", sentence, flags)
	}
	a.Progressf("%s. You agreed with %s", sentence, flags)
	return nil
}

// checkCarry compares a study with the earlier ones of its home, as a node does for a proposal. It refuses where a proposal would inherit
// carry, since hospitals with different histories would otherwise make different studies of one file.
func checkCarry(j *job.Job) error {
	earlier, err := job.EarlierByHand(j.Home, j.Study)
	if err != nil {
		return err
	}

	if studies, err := catalogue.Read(j.Home); err == nil { // with --roster, the home may have none
		for _, e := range studies.Entries {
			if e.Study != nil && e.Study.Begun() {
				earlier = append(earlier, e.Study.Spec)
			}
		}
	}
	if err := (repeat.Comparison{Home: j.Home, Members: j.Roster, Study: j.Study, Earlier: earlier}).CheckCarry(); err != nil {
		return fmt.Errorf("study %s cannot run: %w", j.Study.Name, err)
	}
	return nil
}

// readFiles reads the home's settings, the roster and the study.
func (f *runFlags) readFiles() (home node.Settings, r *roster.Roster, byHand *job.ByHand, err error) {
	if home, err = node.ReadSettings(f.home); err != nil {
		return home, nil, nil, err
	}
	if r, err = roster.Read(cmp.Or(f.roster, filepath.Join(f.home, "roster.toml"))); err != nil {
		return home, nil, nil, err
	}
	written, err := study.Read(f.study)
	if err != nil {
		return home, nil, nil, err
	}

	if byHand, err = job.FindByHand(f.home, written, r.Thresholds()); err != nil {
		return home, nil, nil, fmt.Errorf("%s: %w", f.study, err)
	}
	if why := byHand.Retired(f.home); why != nil {
		err = fmt.Errorf("%s was begun by an earlier release and cannot go on, but the home keeps what it has so far: %w", f.study, why)
	}
	return home, r, byHand, err
}

// minMembersForSlack is the size from which a node spends more on waking up than a millisecond of delay would cost it.
const minMembersForSlack = 20

// tuneRuntime fits the process to the size of the federation.
//
// It sets how far the heap may grow between collections, unless GOGC does. A small federation collects earlier than by default: the
// vectors of a round are cheap to scan and expensive to keep twice. Each member adds goroutines and small objects, which are the opposite.
func tuneRuntime(members int) {
	if os.Getenv("GOGC") == "" {
		headroom.SetPercent(50 + min(members, 100))
	}
	if members >= minMembersForSlack {
		processor.SetTimerSlack(time.Millisecond)
	}
}

// printAddresses prints how other hospitals reach this one.
func printAddresses(a *cli.App, h *node.Hospital) {
	if len(h.Addresses()) == 0 {
		a.Progressf("%s accepts no inbound connections, and dials the others", h.Name(h.Self))
		return
	}
	a.Progressf("%s listens on %s", h.Name(h.Self), strings.Join(h.Addresses(), " "))
}

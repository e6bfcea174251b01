package testnet

import (
	"cmp"
	"context"
	"log/slog"
	"time"
)

// Options say how a testnet runs, independently of its scenario.
type Options struct {
	Dir     string       // keeps the study, the roster, the logs and what [folder.keep] names; empty keeps nothing
	Program string       // hospital-node itself, for mode process; empty for the one on the PATH
	Logger  *slog.Logger // may be nil
	Tell    func(Event)  // receives events while it runs; may be nil
}

// withDefaults returns the options with stand-ins for Program, Logger and Tell, where these are not set.
func (opt Options) withDefaults() Options {
	opt.Program = cmp.Or(opt.Program, "hospital-node")
	opt.Logger = cmp.Or(opt.Logger, slog.New(slog.DiscardHandler))
	if opt.Tell == nil {
		opt.Tell = func(Event) {}
	}
	return opt
}

// runAndVerify runs a scenario to its end and verifies it. Once the hospitals have started it also returns a report with an error, as far
// as the run went.
func runAndVerify(ctx context.Context, s *scenario, opt Options) (*Report, error) {
	started := time.Now()
	x, isProgram := s.workload.(*programTraining)
	if isProgram {
		audited, err := x.audit(ctx)
		if err != nil {
			return nil, err
		}
		x.plan = audited
	}
	n, err := s.run(ctx, opt)
	if n == nil {
		return nil, err
	}
	if isProgram && err == nil {
		x.conclude(ctx, n.trainings.Reached.State, "")
	}
	var v *verdict
	if err == nil {
		v, err = s.workload.verify(n)
	}
	if err == nil && s.program == nil {
		n.checkAgreement(v)
	}
	if err == nil {
		n.checkDurations(v)
	}
	report := n.report(v)
	s.workload.amendReport(n, report)
	report.Started = started.UTC().Truncate(time.Second)
	report.Seconds = time.Since(started).Seconds()
	if s.mode == Virtual || s.mode == Sim {
		virtual := n.timeline[len(n.timeline)-1].Time.Sub(n.timeline[0].Time).Seconds()
		report.VirtualSeconds = &virtual
	}
	if err == nil {
		err = cmp.Or(v.failure(), v.noModel)
	}
	return report, err
}

// run runs the hospitals. The network has what they did, also with an error. It is nil if they did not start.
func (s *scenario) run(ctx context.Context, opt Options) (_ *network, err error) {
	if s.mode == Sim {
		n := newNetwork(s, opt.withDefaults())
		return n, n.simulate(ctx)
	}

	if err := s.homes.keep(opt.Dir); err != nil {
		return nil, err
	}
	defer func() { err = cmp.Or(err, s.homes.keep(opt.Dir)) }()

	if s.mode == Virtual {
		return s.runVirtually(ctx, opt)
	}
	return s.runOn(ctx, opt, onLoopback())
}

// runOn runs real nodes from the homes.
func (s *scenario) runOn(ctx context.Context, opt Options, where runner) (*network, error) {
	opt = opt.withDefaults()
	f := s.homes
	n := newNetwork(s, opt)
	n.committee.roster = f.roster
	n.committee.file = f.rosterFile()
	n.homes = f.homes
	n.runner = where
	s.workload.attach(n, f)
	if s.mode == Process {
		n.runner = &processRunner{program: opt.Program, folder: f, logs: cmp.Or(opt.Dir, f.dir)}
	}
	if err := n.run(ctx); err != nil {
		return n, err
	}
	return n, n.collectEvidence(f)
}

package testnet

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"consilium/node/study"
	"consilium/protocol"
	"consilium/testnet/cohort"
	"consilium/testnet/input"
	"consilium/testnet/rehearsal"
	"consilium/testnet/rig"
)

// Rehearse runs the manifest's study as `hospital-node demo` does: it trains a task or a program, or asks questions. Paths are relative
// to the current folder. Once the hospitals of a training have started it also returns a report with an error, as far as the run went.
func (m Manifest) Rehearse(ctx context.Context, settings rehearsal.Demo, opt Options) (rehearsal.Result, error) {
	if settings.WarnOfLength != nil && settings.Mode != Virtual { // virtual time says nothing about the wait
		opt.Tell = watchLength(opt.withDefaults().Tell, settings.WarnOfLength)
	}

	r := newDemoReader(m, settings)
	switch {
	case m.trainsTask():
		report, err := r.trainTask(ctx, opt)
		return rehearsal.Result{Report: report}, err
	case m.hasProgram():
		report, err := r.trainProgram(ctx, opt, true)
		return report.result(), err
	}
	return r.ask(ctx, opt)
}

// Check returns what would stop [Manifest.Rehearse] before any node starts.
func (m Manifest) Check(ctx context.Context, settings rehearsal.Demo) error {
	r := newDemoReader(m, settings)
	s, err := r.demoScenario(ctx)
	if err != nil {
		return err
	}
	s.close()
	if s.study.Asks() {
		r.printNotes(s.cohort)
	}
	return nil
}

// demoSettings has what a demo adds to its manifest.
type demoSettings struct {
	rehearsal.Demo

	command  []string      // replaces the manifest's program, unless it is nil
	wait     time.Duration // for that program in a round; 0: programWait
	isRepeat bool          // of a private training, but without privacy
}

func newDemoReader(m Manifest, settings rehearsal.Demo) *manifestReader {
	m.Name = cmp.Or(m.Name, "demo")
	settings.Mode = cmp.Or(settings.Mode, InProcess)

	// A study that states its federation's thresholds is rehearsed under them.
	if assumed := m.Study.Thresholds; assumed != nil {
		m.Liars = assumed.Liars
		m.Dropouts = cmp.Or(m.Dropouts, &assumed.Dropouts)
	}
	return &manifestReader{Manifest: m, isDemo: true, demo: demoSettings{Demo: settings}}
}

// fewestHospitals returns the smallest number, from the default up, among which a single table can rehearse the study's file. It returns 0
// if something else decides the number, or if none fits.
func (r *manifestReader) fewestHospitals() int {
	isSplitBySite := r.Split != "" && !strings.Contains(r.Split, ":")
	if r.demo.StudyFile == "" || len(r.tableFiles()) != 1 || isSplitBySite || r.Study.Reveal != "" {
		return 0
	}

	for n := cohort.DefaultHospitals; n <= protocol.MaxParties; n++ {
		s, err := study.Read(r.demo.StudyFile) // anew, because Settle completes it
		if err != nil {
			return 0
		}

		t := rig.Founded(n+len(s.Helpers), r.Liars, r.Study.Scheme)
		t.Dropouts = *cmp.Or(r.Dropouts, &t.Dropouts)
		if t.Validate() != nil {
			continue
		}
		s.Quorum = cmp.Or(s.Quorum, study.QuorumForColluders(s, t))
		if _, err := s.Settle(t); err == nil {
			return n
		}
	}
	return 0
}

// demoScenario checks everything that can be checked before the hospitals of a demo start. The caller has to close the scenario.
func (r *manifestReader) demoScenario(ctx context.Context) (*scenario, error) {
	s, err := r.scenario(ctx, r.demo.Mode)
	if err != nil {
		return nil, &input.Error{Cause: err}
	}
	return s, nil
}

// checkRehearsable refuses a program's study that real nodes would refuse, or that only nodes which keep running can run.
func (r *manifestReader) checkRehearsable() error {
	if r.demo.StudyFile == "" || !r.hasProgram() {
		return nil
	}
	if s := r.Study; s.Start != "" || s.Helpers != nil || s.External.Validate {
		return fmt.Errorf("%s: a demo trains a program from its untrained model, at hospitals with patients: rehearse start, validate "+
			"and helpers with `hospital-node testnet up --study`", r.demo.StudyFile)
	}
	_, err := study.Read(r.demo.StudyFile)
	return err
}

func (r *manifestReader) printNotes(c *cohort.Cohort) {
	for _, note := range c.Notes {
		if r.demo.IsVerbose || !slices.Contains(c.Routine, note) {
			r.demo.Progressf("%s", note)
		}
	}
}

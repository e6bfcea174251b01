package standing

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"consilium/internal/base/clock"
	"consilium/internal/base/words"
	"consilium/node/results"
	"consilium/node/service"
	"consilium/node/study/proposal"
	"consilium/protocol/protocoltest"
)

// This file runs one study of a manifest with [[studies]], from its proposal to the comparison of the results, and injects its faults.

// Moments are the stages of a study at which a fault can be injected, in order.
var Moments = []string{"waits", "begins", "runs", "ended"}

// ParseFault parses KIND:NAME@MOMENT[+SECONDS]. Only a fault after the end of the study may be permanent.
func ParseFault(text string, hospitals []string) (protocoltest.Fault, error) {
	f, err := protocoltest.Grammar{Kinds: protocoltest.ProcessKinds(), Names: hospitals, Moments: Moments}.Parse(text)
	if err == nil && f.ForGood() && f.Moment != "ended" {
		err = fmt.Errorf("fault %s: say for how many seconds, as in %[1]s+3: a study waits for each hospital that has approved it", f)
	}
	return f, err
}

// Outcome has the outcome of a study in a testnet.
type Outcome struct {
	Name    string            `json:"name"`
	State   proposal.State    `json:"state"`
	Why     string            `json:"why"` // one sentence
	Struck  []string          `json:"struck"`
	States  map[string]string `json:"states"` // by hospital; those that are gone for good are missing
	Same    bool              `json:"same"`   // all of them hold the same files of results
	Seconds float64           `json:"seconds"`
	faults  []protocoltest.Fault
}

// OK reports whether the study is finished everywhere, with one result.
func (r *Outcome) OK() bool { return r.State == proposal.Finished && r.Same }

// FaultsOf returns the faults that were injected during a study. It is no method, because Outcome's methods are public.
func FaultsOf(r *Outcome) []protocoltest.Fault { return r.faults }

// Live proposes a study at the hospital named by, has it approved everywhere and waits for its end, injecting the faults on
// the way.
func (f *Federation) Live(
	ctx context.Context, files map[string][]byte, by string, faults []protocoltest.Fault, progress func(string),
) (*Outcome, error) {
	l, err := f.propose(ctx, files, by, faults, progress)
	if err != nil {
		return nil, err
	}
	return l.report, l.run(ctx)
}

// propose submits a study at the hospital named by.
func (f *Federation) propose(
	ctx context.Context, files map[string][]byte, by string, faults []protocoltest.Fault, progress func(string),
) (*studyRun, error) {
	proposer, err := f.Find(by)
	if err != nil {
		return nil, err
	}

	l := &studyRun{
		federation: f,
		proposer:   proposer,
		faults:     faults,
		progress:   progress,
		report:     &Outcome{Struck: []string{}, States: map[string]string{}},
		started:    time.Now(),
	}

	shown, err := proposer.propose(ctx, wanted(files))
	if err != nil {
		return nil, err
	}

	l.report.Name = shown.Name
	l.hash = shown.Hash
	progress(shown.Name + " is proposed by " + by)
	return l, nil
}

// studyRun is a study in progress.
type studyRun struct {
	federation *Federation
	proposer   *Resident
	hash       string
	faults     []protocoltest.Fault
	report     *Outcome
	progress   func(string)
	started    time.Time
	healing    sync.WaitGroup
}

// run injects the faults of each moment, and then advances the study to the next moment.
func (l *studyRun) run(ctx context.Context) error {
	defer l.healing.Wait()

	// next has the condition that ends each moment. The first moment, "waits", has none: it ends when all have approved.
	next := map[string]func([]service.Listed) bool{
		"begins": func(all []service.Listed) bool {
			return slices.ContainsFunc(all, isOver) || slices.ContainsFunc(all, isUnderWay)
		},
		"runs":  func(all []service.Listed) bool { return slices.ContainsFunc(all, isOver) },
		"ended": func(all []service.Listed) bool { return !slices.ContainsFunc(all, lacksResult) },
	}
	for _, moment := range Moments {
		err := l.injectFaults(ctx, moment)
		if moment == "ended" {
			l.healing.Wait()
		}
		if err == nil && next[moment] == nil {
			err = l.approve(ctx)
		} else if err == nil {
			err = l.waitUntil(ctx, next[moment])
		}
		if err != nil {
			return err
		}
	}

	l.report.Seconds = time.Since(l.started).Seconds()
	return l.compare(ctx)
}

// injectFaults injects the faults of one moment, and heals the temporary ones in the background.
func (l *studyRun) injectFaults(ctx context.Context, when string) error {
	for _, fault := range l.faults {
		if fault.Moment != when {
			continue
		}

		names := l.federation.names(fault)
		r, err := l.federation.Find(names[0])
		if err == nil && fault.Kind == protocoltest.Partition {
			err = l.federation.Part(names)
		} else if err == nil {
			err = r.Strike(fault.Kind)
		}
		if err != nil {
			return err
		}

		text := fmt.Sprintf("%s: %s while %s %s", words.And(names), fault.Kind, l.report.Name, when)
		if when == "ended" {
			text = fmt.Sprintf("%s: %s after %s ended", words.And(names), fault.Kind, l.report.Name)
		}

		l.report.Struck = append(l.report.Struck, text)
		l.report.faults = append(l.report.faults, fault)
		l.progress("  ! " + text)
		if fault.ForGood() {
			continue
		}

		l.healing.Go(func() {
			if !clock.Sleep(ctx, time.Duration(fault.Lasts)*time.Millisecond) {
				return
			}
			if err := r.Heal(ctx); err == nil {
				l.progress("  + " + words.And(names) + " is back")
			}
		})
	}
	return nil
}

// approve approves at every hospital. The proposer comes first, since nobody else hears of a draft.
func (l *studyRun) approve(ctx context.Context) error {
	for _, r := range slices.Concat([]*Resident{l.proposer}, l.federation.members) {
		if err := l.approveAt(ctx, r); err != nil {
			return err
		}
	}

	l.progress(l.report.Name + " is approved by all")
	return nil
}

// approveAt waits for a hospital that has a fault, and for a person who has to consent there.
func (l *studyRun) approveAt(ctx context.Context, r *Resident) error {
	for {
		err := r.Approve(ctx, l.hash)
		if pending, isPending := errors.AsType[*PendingError](err); isPending {
			l.progress(pending.Error())
			return r.awaitDecision(ctx, pending)
		}
		if err == nil || errors.As(err, new(*RefusalError)) {
			return err
		}
		if err := pollDelay(ctx); err != nil {
			return err
		}
	}
}

func pollDelay(ctx context.Context) error {
	clock.Sleep(ctx, 50*time.Millisecond)
	return ctx.Err()
}

func isOver(s service.Listed) bool { return s.State.Closed() }

// lacksResult reports whether a hospital has yet to reach the end, or to fetch the result.
func lacksResult(s service.Listed) bool {
	return !isOver(s) || s.State == proposal.Finished && s.Results == ""
}

func isUnderWay(s service.Listed) bool { return s.Round > 0 }

// waitUntil polls the hospitals that can answer until their states of the study satisfy the condition.
func (l *studyRun) waitUntil(ctx context.Context, holds func([]service.Listed) bool) error {
	for {
		var all []service.Listed
		for _, r := range l.federation.members {
			// A disconnected node is cut off from its peers only, and still answers on its local interface.
			if s := r.State(); s != Running && s != "disconnect" {
				continue
			}
			within, cancel := context.WithTimeout(ctx, 5*time.Second)
			if s, err := r.Client().Look(within, l.hash[:16]); err == nil {
				all = append(all, *s)
				l.report.States[r.Name] = string(s.State)
				l.report.State = s.State
				l.report.Why = s.Now
			}
			cancel()
		}

		if len(all) > 0 && holds(all) {
			return nil
		}
		if err := pollDelay(ctx); err != nil {
			return fmt.Errorf("%s did not finish: %s: %w", l.report.Name, l.report.Why, err)
		}
	}
}

// compare checks whether all running hospitals hold the same result.
func (l *studyRun) compare(ctx context.Context) error {
	var first []byte
	l.report.Same = true
	for _, r := range l.federation.members {
		if r.State() != Running {
			delete(l.report.States, r.Name)
			continue
		}

		s, err := r.Client().Look(ctx, l.hash[:16])
		if err != nil {
			return err
		}

		result, err := readResult(s.Results)
		if err != nil && s.State == proposal.Finished {
			return fmt.Errorf("%s has finished the study, but has no result: %w", r.Name, err)
		}
		if first == nil {
			first = result
		}

		l.report.Same = l.report.Same && bytes.Equal(first, result)
	}
	return nil
}

// readResult reads the answers in a folder of results, or the model.
func readResult(folder string) (text []byte, err error) {
	for _, name := range []string{"results.json", results.ModelFile, results.TensorsFile} {
		if text, err = os.ReadFile(filepath.Join(folder, name)); !errors.Is(err, fs.ErrNotExist) {
			return text, err
		}
	}
	return nil, err
}

package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/durable"
	"consilium/protocol/protocoltest"
)

// Finding is a schedule of faults that violates an invariant, after shrinking. Strikes is the number of its faults.
type Finding struct {
	Manifest string `json:"manifest"` // plays it again
	Kind     string `json:"kind"`     // what broke: see package protocoltest
	Strikes  int    `json:"strikes"`
}

// Search draws random fault schedules within the federation's tolerance, and looks for those that violate an invariant.
type Search struct {
	Seed uint64
	Time time.Duration
	Dir  string // for the manifests of what is found; made when something is
	// Progress is called from time to time with the number of runs, and with each finding. Calls do not overlap.
	Progress func(runs int, found *Finding)

	mu         sync.Mutex
	next       uint64
	runs       int
	reportedAt time.Time
	found      []Finding
	minFaults  map[string]int // of the smallest finding in each class
}

const maxFindings = 10 // of different classes

// Run explores until the time is over, or there are enough findings. The error is about the context or the disk.
func (e *Search) Run(ctx context.Context) (found []Finding, runs int, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, e.Time, errTimeUp)
	defer cancel()
	e.next = e.Seed
	e.minFaults = map[string]int{}
	e.reportedAt = time.Now()
	errs := make([]error, runtime.GOMAXPROCS(0))
	var all sync.WaitGroup
	for i := range errs {
		all.Go(func() { errs[i] = e.work(ctx) })
	}

	all.Wait()
	return e.found, e.runs, errors.Join(errs...)
}

var errTimeUp = errors.New("the time is over")

// work runs schedules, seed after seed. One that violates an invariant in a new way is shrunk and saved.
func (e *Search) work(ctx context.Context) error {
	stop := func() error { return context.Cause(ctx) }
	for {
		seed, more := e.nextSeed()
		if !more {
			return nil
		}

		s := protocoltest.Draw(seed)
		violation, err := s.Broke(stop)
		if violation != protocoltest.BrokeNothing && e.isNew(violation, s) {
			var smallest protocoltest.Schedule
			if smallest, violation, err = s.Shrink(stop); violation != protocoltest.BrokeNothing {
				err = errors.Join(err, e.save(smallest, violation))
			}
		}

		if errors.Is(err, errTimeUp) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// nextSeed also reports progress, about once a second.
func (e *Search) nextSeed() (seed uint64, more bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if time.Since(e.reportedAt) >= time.Second && e.Progress != nil {
		e.reportedAt = time.Now()
		e.Progress(e.runs, nil)
	}
	e.next++
	e.runs++
	return e.next - 1, len(e.found) < maxFindings
}

// isNew reports whether a failing schedule has fewer faults than the smallest finding of its class. One bug causes many failures,
// and larger ones add nothing.
func (e *Search) isNew(violation string, s protocoltest.Schedule) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	known, found := e.minFaults[findingClass(violation, s)]
	if found && s.Strikes() >= known {
		return false
	}
	e.minFaults[findingClass(violation, s)] = s.Strikes()
	return true
}

func findingClass(violation string, s protocoltest.Schedule) string {
	return violation + " " + s.Simulation.Scheme
}

// save writes a schedule as a manifest that replays it.
func (e *Search) save(s protocoltest.Schedule, violation string) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	f := Finding{
		Manifest: filepath.Join(e.Dir, fmt.Sprintf("%s-%s-%d.toml", violation, s.Simulation.Scheme, s.Simulation.Seed)),
		Kind:     violation,
		Strikes:  s.Strikes(),
	}

	var text bytes.Buffer
	fmt.Fprintf(&text, "# Breaks something (%s). To see it: hospital-node testnet run THIS-FILE\n", violation)
	if err := toml.NewEncoder(&text).Encode(s); err != nil {
		return err
	}
	if err := os.MkdirAll(e.Dir, 0o755); err != nil {
		return err
	}

	if err := durable.WriteFile(f.Manifest, text.Bytes(), 0o644); err != nil {
		return err
	}

	e.found = append(e.found, f)
	e.minFaults[findingClass(violation, s)] = f.Strikes
	if e.Progress != nil {
		e.Progress(e.runs, &f)
	}
	return nil
}

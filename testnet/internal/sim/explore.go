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

	"consilium/internal/durable"
	"consilium/protocol/protocoltest"
)

// Finding is a run with a failure, made as small as possible.
type Finding struct {
	Manifest string // plays it again
	Kind     string // what broke: see package protocoltest
	Strikes  int
}

// Search searches for runs of the pure machine that fail although the federation tolerates their faults.
type Search struct {
	Seed uint64
	Time time.Duration
	Dir  string // for the manifests of what is found; made when something is
	// Progress is called from time to time with the number of runs, and with each finding. Calls do not overlap.
	Progress func(runs int, found *Finding)

	mu    sync.Mutex
	next  uint64
	runs  int
	told  time.Time
	found []Finding
	least map[string]int // strikes, by what broke
}

const enoughFound = 10 // different ones

// Run explores until the time is over, or there are enough findings. The error is about the context or the disk.
func (e *Search) Run(ctx context.Context) (found []Finding, runs int, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, e.Time, errTimeUp)
	defer cancel()
	e.next, e.least, e.told = e.Seed, map[string]int{}, time.Now()
	errs := make([]error, runtime.GOMAXPROCS(0))
	var all sync.WaitGroup
	for i := range errs {
		all.Go(func() { errs[i] = e.work(ctx) })
	}
	all.Wait()
	return e.found, e.runs, errors.Join(errs...)
}

var errTimeUp = errors.New("the time is over")

func (e *Search) work(ctx context.Context) error {
	stop := func() error { return context.Cause(ctx) }
	for {
		seed, more := e.take()
		if !more {
			return nil
		}
		s := protocoltest.Draw(seed)
		what, err := s.Broke(stop)
		if what != protocoltest.BrokeNothing && e.isNew(what, s) {
			var smallest protocoltest.Schedule
			if smallest, what, err = s.Shrink(stop); what != protocoltest.BrokeNothing {
				err = errors.Join(err, e.keep(smallest, what))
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

// take returns the next seed.
func (e *Search) take() (seed uint64, more bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if time.Since(e.told) >= time.Second && e.Progress != nil {
		e.told = time.Now()
		e.Progress(e.runs, nil)
	}
	e.next, e.runs = e.next+1, e.runs+1
	return e.next - 1, len(e.found) < enoughFound
}

// isNew reports whether a finding differs from all earlier ones. One that only adds strikes is not new, since one mistake causes
// many failures.
func (e *Search) isNew(what string, s protocoltest.Schedule) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	least, found := e.least[alike(what, s)]
	if found && s.Strikes() >= least {
		return false
	}
	e.least[alike(what, s)] = s.Strikes()
	return true
}

func alike(what string, s protocoltest.Schedule) string { return what + " " + s.Simulation.Scheme }

func (e *Search) keep(s protocoltest.Schedule, what string) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	f := Finding{
		Manifest: filepath.Join(e.Dir, fmt.Sprintf("%s-%s-%d.toml", what, s.Simulation.Scheme, s.Simulation.Seed)),
		Kind:     what,
		Strikes:  s.Strikes(),
	}
	var text bytes.Buffer
	fmt.Fprintf(&text, "# Breaks something (%s). To see it: hospital-node testnet run THIS-FILE\n", what)
	if err := toml.NewEncoder(&text).Encode(s); err != nil {
		return err
	}
	if err := os.MkdirAll(e.Dir, 0o755); err != nil {
		return err
	}
	if err := durable.WriteFile(f.Manifest, text.Bytes(), 0o644); err != nil {
		return err
	}
	e.found, e.least[alike(what, s)] = append(e.found, f), f.Strikes
	if e.Progress != nil {
		e.Progress(e.runs, &f)
	}
	return nil
}

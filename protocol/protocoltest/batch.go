package protocoltest

import (
	"crypto/sha256"
	"runtime"
	"sync"

	"consilium/protocol"
)

// Summary counts the outcomes of many runs with consecutive seeds.
type Summary struct {
	Runs      int
	Completed int
	Aborted   map[string]int
	Wrong     int
	Split     int
	Hung      int
	LeftOut   int // runs in which a sum omits an honest hospital that had no fault
	Named     map[protocol.Party]int
	Bytes     int64 // posted by all hospitals in all runs
	Messages  int64
	Virtual   int64             // milliseconds, of all runs
	Unopened  int               // rounds without a result that were retried, of all runs
	Pauses    int               // as in Result, of all runs
	Bad       []uint64          // seeds of runs that broke an invariant
	Trace     [sha256.Size]byte // hash of all runs' traces
}

// Batch runs the seeds opt.Seed, opt.Seed+1, … on all processors. It calls done, if set, with the number of finished runs.
func Batch(opt Options, runs int, done func(int)) (Summary, error) {
	return BatchOf(opt.Seed, runs, func(seed uint64) Options {
		own := opt // opt is shared between the goroutines
		own.Seed = seed
		return own
	}, done)
}

// BatchOf is like Batch with options that depend on the seed. It calls options concurrently.
func BatchOf(first uint64, runs int, options func(seed uint64) Options, done func(int)) (Summary, error) {
	results := make([]Result, runs)
	errs := make([]error, runs)
	next := 0
	finished := 0
	var mu sync.Mutex
	var workers sync.WaitGroup

	for range min(runs, runtime.GOMAXPROCS(0)) {
		workers.Go(func() {
			for {
				mu.Lock()
				i := next
				next++
				mu.Unlock()

				if i >= runs {
					return
				}

				results[i], errs[i] = Run(options(first + uint64(i)))
				mu.Lock()
				finished++
				if done != nil {
					done(finished)
				}
				mu.Unlock()
			}
		})
	}
	workers.Wait()

	s := Summary{Runs: runs, Aborted: map[string]int{}, Named: map[protocol.Party]int{}}
	trace := sha256.New()
	for i, r := range results {
		if errs[i] != nil {
			return s, errs[i]
		}
		s.add(r, first+uint64(i))
		trace.Write(r.Trace[:])
	}

	copy(s.Trace[:], trace.Sum(nil))
	return s, nil
}

func (s *Summary) add(r Result, seed uint64) {
	if r.Completed {
		s.Completed++
	}
	if r.Aborted != "" {
		s.Aborted[r.Aborted]++
	}
	for count, broken := range map[*int]bool{&s.Wrong: r.Wrong, &s.Split: r.Split, &s.Hung: r.Hung, &s.LeftOut: r.LeftOut} {
		if broken {
			*count++
		}
	}

	if r.Wrong || r.Split || r.Hung || r.Slandered || r.Unproved {
		s.Bad = append(s.Bad, seed)
	}
	for _, p := range r.Named {
		s.Named[p]++
	}

	s.Bytes += r.Bytes
	s.Messages += r.Messages
	s.Virtual += r.Virtual
	s.Unopened += r.Unopened
	s.Pauses += r.Pauses
}

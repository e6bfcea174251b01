package driver

import (
	"time"

	"consilium/protocol"
	"consilium/protocol/pacing"
	"consilium/protocol/scheme"
)

// Description is all that the driver knows about a study. It must be the same at every hospital. The members and the fault thresholds
// are those of the hospital's roster.
type Description struct {
	Name        string        // for logs, errors and the status
	Hash        protocol.Hash // identifies the study on the wire and on disk
	Computation int           // the version of what hospitals send each other; those with different versions do not meet

	// Text is served to hospitals that run a study with another hash, and Differences explains how their text differs.
	Text        []byte
	Differences func(theirs []byte) string

	Scheme      string
	Packing     uint32 // values in a polynomial of scheme shamir
	Sliced      *bool  // whether scheme masked slices its updates; nil: where that saves traffic
	Hybrid      bool   // whether scheme paillier uses hybrid encryption for long updates
	SmallestSet int    // minimum number of hospitals in any sum, if higher than the roster's

	Helpers protocol.Set // the members without patients

	// Thresholds returns the thresholds of the rounds, given those of the roster. It must be idempotent. It has no default, so that a
	// forgotten field cannot stand for the bare majority.
	Thresholds func(protocol.Thresholds) protocol.Thresholds

	Tick      time.Duration
	Deadlines protocol.Deadlines // in ticks
	// TrainingStep names the steps that need not wait for a hospital which keeps missing Deadlines.Training. It may be empty.
	TrainingStep string

	// LogsSums saves a large state only at checkpoints, and the sums in between: see checkpoint.go.
	LogsSums bool
	Released Released
}

// Round returns what follows from a study and its thresholds for a round that attempts a step after tries rounds without a sum. It is
// a pure function. The caller adds the roster, the round's number, its state, the key, and what belongs to one hospital.
func (s Description) Round(t protocol.Thresholds, step Step, tries uint32) protocol.Config {
	t = s.Thresholds(t)
	d := protocol.Description{
		Study:        s.Hash,
		Step:         step.Name + s.Released.StepSuffix,
		Scheme:       s.Scheme,
		Packing:      s.Packing,
		Thresholds:   t,
		Smallest:     uint32(s.smallestSet(step)),
		Length:       uint64(step.Length),
		Limit:        uint64(step.Limit),
		FractionBits: uint32(step.FractionBits),
		Deadlines:    s.deadlines(t, step, tries),
		Wraps:        step.Wraps,
		Hybrid:       s.Hybrid && step.Length >= protocol.MinHybridLength,
	}

	surplus := s.Surplus(t, step, tries)
	if surplus > 0 {
		d.Smallest = uint32(s.floor(t, step) + surplus)
		d.Deadlines.Patient = false // a retry at the floor needs fewer hospitals, so there is no point in waiting
	}

	d.Modulus = scheme.Modulus(d.Scheme, t, d.Limit)
	if d.Scheme == protocol.SchemeMasked {
		if d.Wraps {
			d.Modulus = 32
		}
		d.Sliced = s.slices(d)
	}

	cfg := protocol.Config{
		Description: d,
		Impatient:   surplus > 0,
		IdleTimeout: s.pacedStep(t, step).IdleTimeout(int(tries), d.Deadlines.Stall),
		MinRate:     minRate(s.Tick),
		AddFirst:    d.Wraps || !s.Released.ReplicatesSlices,
	}
	if step.IsOptional() {
		cfg.Barred = protocol.AllOf(t.Parties).Minus(step.Contributors)
		cfg.Admits = func(set protocol.Set) bool { return set.Within(step.Contributors) }
	}
	return cfg
}

// pacedStep returns what the rules of progress need to know about a step.
func (s Description) pacedStep(t protocol.Thresholds, step Step) pacing.Step {
	return pacing.Step{
		Training:      s.TrainingStep != "" && step.Name == s.TrainingStep,
		Optional:      step.IsOptional(),
		RaisesMinimum: s.Surplus(t, step, 0) > 0,
	}
}

// deadlines returns the deadlines of a round. An optional sum is given up sooner than another round is repeated, and does not wait
// for a hospital that it needs and the training does not.
func (s Description) deadlines(t protocol.Thresholds, step Step, tries uint32) protocol.Deadlines {
	d := s.Deadlines.Again(int(tries), t)
	// Patient is set unless the study has chosen Stall or f > 0, in which cases Stall stays as it is. An exact sum is lost with any one
	// contributor, so it does not wait for those that are offline.
	if step.IsOptional() && d.Patient {
		d.Stall = max(s.Deadlines.Commit, s.Deadlines.Deal) + s.Deadlines.Attest
		d.Patient = !step.Exact
	}
	return d
}

// smallestSet returns the minimum number of hospitals in the sum of a step. The roster's thresholds may demand more.
func (s Description) smallestSet(step Step) int { return max(s.SmallestSet, step.Smallest) }

// minSaving is how many bytes slices must spare each hospital to be worth their further round trips.
const minSaving = 1 << 20

// slices reports whether a round of scheme masked slices its updates.
func (s Description) slices(d protocol.Description) bool {
	t := d.Thresholds
	if s.Sliced != nil {
		return *s.Sliced
	}
	if s.Released.FirstSlicing && !d.Wraps {
		sliced, _ := scheme.Sliced(t, d.Length, d.Modulus)
		return sliced
	}

	// Compare how many vectors a hospital transfers without slices and with them. With no malicious hospital to
	// tolerate, slices cost 2(n−1)/n vectors, as a reduce-scatter and an all-gather do.
	vectors := scheme.Vectors(t, true)
	if t.Liars == 0 {
		vectors = 2 * float64(t.Parties-1) / float64(t.Parties)
	}
	size := d.Length * uint64(d.Modulus/8)
	return (scheme.Vectors(t, false)-vectors)*float64(size) >= minSaving
}

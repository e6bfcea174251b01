package trainer

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
)

// fingerprint has the norm of an example's gradient, and three sums over it.
type fingerprint [4]float64

// examples describes the training examples that a program has made of a table.
type examples struct {
	count        int
	fingerprints []fingerprint // the finite ones; nil if there were too many examples
	ofTests      []fingerprint // likewise, of the test examples
}

// maxFingerprints returns for how many examples a trial computes gradients: few where files are read or the model is large.
func (p *Plan) maxFingerprints(cfg Config) int {
	const fewest, most = 256, 4096
	if len(cfg.layout.Files) > 0 {
		return fewest
	}

	values := int64(p.Size()+valueCount(p.Local)) + p.HashedValues
	return int(min(max(maxValues/values, fewest), most))
}

// fingerprints runs the program, and asks it for the fingerprints of at most so many examples.
func fingerprints(ctx context.Context, p *Plan, cfg Config, most int) (found examples, err error) {
	t := New(ctx, p, cfg)
	defer t.Close()
	t.mu.Lock()
	defer t.mu.Unlock()

	prepared := t.initialPreprocessing(nil)
	prepared.Scalers = p.scalerInputs.standIns() // the same for every table, as the joint figures will be
	t.launchedWith = prepared.encode()
	model, err := t.launch(t.ctx)
	if err != nil {
		return found, err
	}

	// The program's own first weights may differ from run to run.
	weights := t.initial
	if weights == nil {
		if weights, err = t.readInitial(t.Tensors, t.Untrained); err != nil {
			return found, err
		}
	}
	if weights == nil {
		weights = model.shared
	}

	err = t.running.killOnCancel(t.ctx, func() (err error) {
		found, err = t.askFingerprints(weights, most)
		return err
	})
	return found, err
}

func (t *Trainer) askFingerprints(weights []byte, most int) (examples, error) {
	err := t.send(t.running, roundHeader{Type: "round", Fingerprints: most, TestFingerprints: true}, weights)
	reply, readErr := readHeader(t.running.out)
	if err = cmp.Or(err, readErr); err != nil {
		return examples{}, err
	}

	const size = 4 * len(fingerprint{})
	all := reply.Bytes / size
	if reply.Type != "prediction" || reply.Bytes%size != 0 || all > 2*most || reply.Examples < 0 || reply.Tested < 0 || reply.Tested > int64(all) {
		return examples{}, errors.New("it gives no fingerprints")
	}
	values, err := readBody(t.running.out, reply, reply.Bytes)
	if err != nil {
		return examples{}, err
	}

	// A program's own copy of the library may not count its examples, and then has no fingerprints of test examples, which come last.
	training := all - int(reply.Tested)
	return examples{
		count:        max(int(min(reply.Examples, math.MaxInt32)), training),
		fingerprints: decodeFingerprints(values[:training*size]),
		ofTests:      decodeFingerprints(values[training*size:]),
	}, nil
}

// decodeFingerprints returns the finite ones.
func decodeFingerprints(values []byte) (finite []fingerprint) {
	for encoded := range slices.Chunk(values, 4*len(fingerprint{})) {
		var f fingerprint
		for i := range f {
			f[i] = float32At(encoded, i)
		}
		if f[0] <= math.MaxFloat32 { // the norm is neither infinite nor NaN
			finite = append(finite, f)
		}
	}
	return finite
}

// tests returns the test examples in place of the training examples.
func (e examples) tests() examples { return examples{count: len(e.ofTests), fingerprints: e.ofTests} }

// withTests returns all examples, however the program has split them.
func (e examples) withTests() examples { return e.join(e.tests()) }

func (e examples) hasGradients() bool {
	return slices.ContainsFunc(e.fingerprints, func(f fingerprint) bool { return f[0] > 0 })
}

func (e examples) join(other examples) examples {
	return examples{count: e.count + other.count, fingerprints: slices.Concat(e.fingerprints, other.fingerprints)}
}

// equal reports whether both have the same fingerprints, each equally often.
func (e examples) equal(other examples) bool {
	if e.count != other.count || len(e.fingerprints) != len(other.fingerprints) {
		return false
	}

	unmatched := slices.Clone(other.fingerprints)
	floor := e.meanNorm()
	for _, f := range e.fingerprints {
		i := f.nearest(unmatched, floor)
		if i < 0 {
			return false
		}
		unmatched = slices.Delete(unmatched, i, i+1)
	}
	return true
}

// shareAmong returns the fraction of the fingerprints that occur among the other's at all. It is NaN if there are none.
func (e examples) shareAmong(other examples) float64 {
	found := 0.0
	floor := e.meanNorm()
	for _, f := range e.fingerprints {
		if f.nearest(other.fingerprints, floor) >= 0 {
			found++
		}
	}
	return found / float64(len(e.fingerprints))
}

func (e examples) meanNorm() (mean float64) {
	for _, f := range e.fingerprints {
		mean += f[0] / float64(len(e.fingerprints))
	}
	return mean
}

// nearest returns the index of the closest of others, or -1 if none is equal but for rounding. The error of a gradient that nearly
// cancels is relative to a typical norm, and not to its own.
func (f fingerprint) nearest(others []fingerprint, typicalNorm float64) int {
	best := -1
	least := 1e-4*f[0] + 1e-5*typicalNorm
	for i, g := range others {
		if math.Abs(f[0]-g[0]) > least {
			continue
		}
		if distance := max(math.Abs(f[0]-g[0]), math.Abs(f[1]-g[1]), math.Abs(f[2]-g[2]), math.Abs(f[3]-g[3])); distance <= least {
			best = i
			least = distance
		}
	}
	return best
}

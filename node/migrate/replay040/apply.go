package replay040

import (
	"bytes"
	"encoding/binary"
	"errors"
	"maps"
	"math"
	"slices"

	"consilium/model/privacy"
	"consilium/node/trainer/lowrank"
)

// Plan has the settings of a training, with their defaults filled in.
type Plan struct {
	Study           string
	Seed            uint64
	Parties, Rounds int
	SmallestSet     int
	Tensors         []Tensor

	Optimiser               string
	Rate, Momentum, Epsilon float64
	Decay                   float64
	Range                   float64 // 0: the default of release 0.4.0
	Warmup                  int
	Cosine, AutoNorm        bool

	Fit                              bool
	Batch, LocalSteps, EvaluateEvery int

	Metrics []string
	AUCs    []int // for each outcome that has scores, the index of its metric
	Classes int

	Best     string // the metric that chooses the best model
	Least    bool
	Patience int

	Privacy      *privacy.Settings
	Bounded      []string // the metrics that have a joint value under differential privacy
	MetricRanges [][2]float64
}

// Tensor is a shared tensor of the model.
type Tensor struct {
	Name, TiedTo    string
	Size            int
	Weight, Integer bool
	Quantised       bool
	Range           float64       // 0: the default
	LowRank         lowrank.Shape // zero: it is not compressed
}

// round turns one state into the next.
type round struct {
	*Plan
	s, next state
	sum     []int64 // what has not been read yet
	short   bool    // more was read than the sum has
}

// Apply returns the state after a round. sum is nil for a round of an evaluation that ended without one. The values of the sum are not
// checked again: release 0.4.0 has accepted them, and the caller compares the checksum of the result.
func (p *Plan) Apply(encoded []byte, sum []int64) ([]byte, error) {
	s, err := p.decodeState(encoded)
	if err != nil {
		return nil, err
	}
	next, _ := p.decodeState(bytes.Clone(encoded))
	// These sections last for one round: see transientSections in package trainer.
	for _, name := range []string{"evaluated", "phase", "rankers", "test set"} {
		next.set(name, nil)
	}

	r := &round{Plan: p, s: s, next: next, sum: sum}
	switch e := s.pendingEvaluation(); {
	case e != nil && sum == nil:
		e.Done, e.Phase = e.Done+1, 0
		r.advance(e)
	case e != nil:
		next.set("curve", p.curveRows(s))
		r.evaluate(e)
	default:
		next.setWord(headStep, uint64(s.step()+1))
		next.set("curve", p.curveRows(s))
		if p.Privacy == nil {
			r.exactStep()
		} else if err := r.privateStep(); err != nil {
			return nil, err
		}
	}

	if r.short || len(r.sum) > 0 {
		return nil, errors.New("the sum does not have the length that release 0.4.0 gave this round")
	}
	return next.encode(), nil
}

// take reads the next n words of the sum. Beyond its end they are zero.
func (r *round) take(n int) []int64 {
	if n > len(r.sum) {
		r.short = true
		return make([]int64, n)
	}
	words := r.sum[:n]
	r.sum = r.sum[n:]
	return words
}

// takeCounts reads n numbers of one word each.
func (r *round) takeCounts(n int) (counts []float64) {
	for _, word := range r.take(n) {
		counts = append(counts, float64(word))
	}
	return counts
}

// takeReals reads n numbers of three words each: 20 fractional bits, the 22 low bits of the integer part, and its high bits.
func (r *round) takeReals(n int) (totals []float64) {
	for words := range slices.Chunk(r.take(3*n), 3) {
		totals = append(totals, math.Ldexp(float64(words[0]+(words[1]+words[2]<<22)<<20), -20))
	}
	return totals
}

// takeHospitals reads a word for each hospital, and returns the numbers of those whose word exceeds a threshold.
func (r *round) takeHospitals(threshold int64) (hospitals []int) {
	for i, word := range r.take(r.Parties) {
		if word > threshold {
			hospitals = append(hospitals, i+1)
		}
	}
	return hospitals
}

// state is a decoded state: a head of 8-byte words, the model and the optimiser's moments as float32, and named sections.
type state struct {
	head, model, moments []byte
	sections             map[string][]byte
}

const (
	headStep = iota
	headExamples
	headTestExamples
	headMetrics
)

func (p *Plan) decodeState(encoded []byte) (state, error) {
	head, size := 8*(headMetrics+len(p.Metrics)), 0
	for _, t := range p.Tensors {
		size += 4 * t.Size
	}
	// The model is followed by one moment of its size for momentum, and by two for Adam.
	end := head + size*(1+map[string]int{"momentum": 1, "adam": 2}[p.Optimiser])
	if len(encoded) < end {
		return state{}, errors.New("the state is shorter than the study's model")
	}

	s := state{encoded[:head], encoded[head:][:size], encoded[head+size : end], map[string][]byte{}}
	for rest := encoded[end:]; len(rest) > 0; {
		var fields [2][]byte // name and content
		for i := range fields {
			length, n := binary.Uvarint(rest)
			if n <= 0 || length > uint64(len(rest)-n) {
				return state{}, errors.New("the last section of the state is cut off")
			}
			fields[i], rest = rest[n:][:length:length], rest[n:][length:]
		}
		s.sections[string(fields[0])] = fields[1]
	}
	return s, nil
}

func (s state) encode() []byte {
	parts := [][]byte{s.head, s.model, s.moments}
	for _, name := range slices.Sorted(maps.Keys(s.sections)) {
		label := append(binary.AppendUvarint(nil, uint64(len(name))), name...)
		parts = append(parts, binary.AppendUvarint(label, uint64(len(s.sections[name]))), s.sections[name])
	}
	return slices.Concat(parts...)
}

func (s state) set(name string, content []byte) {
	if s.sections[name] = content; len(content) == 0 {
		delete(s.sections, name)
	}
}

func (s state) floats(name string) []float64          { return decodeFloats(s.sections[name]) }
func (s state) setFloats(name string, all ...float64) { s.set(name, encodeFloats(all)) }
func (s state) integer(name string) int               { return int(append(s.floats(name), 0)[0]) }

func (s state) word(i int) uint64           { return binary.LittleEndian.Uint64(s.head[8*i:]) }
func (s state) setWord(i int, value uint64) { binary.LittleEndian.PutUint64(s.head[8*i:], value) }

func (s state) step() int       { return int(s.word(headStep)) }
func (s state) examples() int   { return int(s.word(headExamples)) }
func (s state) modelRound() int { return max(s.step()-1, 0) }

func decodeFloats(content []byte) (all []float64) {
	for ; len(content) >= 8; content = content[8:] {
		all = append(all, math.Float64frombits(binary.LittleEndian.Uint64(content)))
	}
	return all
}

func encodeFloats(all []float64) (content []byte) {
	for _, x := range all {
		content = binary.LittleEndian.AppendUint64(content, math.Float64bits(x))
	}
	return content
}

func asFloats(numbers []int) (all []float64) {
	for _, n := range numbers {
		all = append(all, float64(n))
	}
	return all
}

func float32At(b []byte, i int) float64 {
	return float64(math.Float32frombits(binary.LittleEndian.Uint32(b[4*i:])))
}

func putFloat32(b []byte, i int, x float64) {
	binary.LittleEndian.PutUint32(b[4*i:], math.Float32bits(float32(x)))
}

package replay040

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"consilium/model/optimiser"
	"consilium/node/trainer/lowrank"
	"consilium/node/trainer/quantise"
)

// This file mirrors update*.go and optimiser.go of package trainer, which name and explain the constants that are literals here.

func (r *round) trains() bool       { return r.s.step() <= r.Rounds }
func (p *Plan) sumsGradients() bool { return p.Fit && p.LocalSteps == 1 }

// exactStep applies the count of the examples, a round of training, or the flags of the last evaluation.
func (r *round) exactStep() {
	switch {
	case r.s.step() == 0:
		r.next.setWord(headExamples, uint64(r.take(1)[0]))
		r.next.setFloats("pass", float64(r.next.examples()))
		r.denominator()
		r.norm()
		r.rms()
		r.setBases(nil)

	case !r.trains():
		r.next.setFloats("hospitals", r.takeCounts(1)...)
		r.flags()

	default:
		r.next.setWord(headExamples, uint64(r.take(1)[0]))
		r.next.setFloats("hospitals", r.takeCounts(1)...)
		r.denominator()
		r.change()
		r.next.setFloats("shortened", r.takeCounts(1)...)
		r.norm()
		r.rms()
		if slices.ContainsFunc(r.Tensors, Tensor.isCompressed) {
			r.next.setFloats("summed", asFloats(r.takeHospitals(0))...)
		}
		r.addPoint()
		r.flags()
	}
}

// denominator reads the scale of the losses' denominators or, once that is known, the hospitals' mean ratio to it.
func (r *round) denominator() {
	switch {
	case !r.sumsGradients():
	case r.s.sections["denominator scale"] == nil:
		if totals := r.takeReals(2); totals[0] > 0 && totals[1] > 0 {
			r.next.setFloats("denominator scale", totals[0]/totals[1])
		}
	default:
		r.next.set("denominator ratio", nil)
		if mean := r.takeReals(1)[0] / float64(r.next.examples()); mean > 0 && mean != 1 {
			r.next.setFloats("denominator ratio", mean)
		}
	}
}

// norm reads the mean logarithm of the lengths of the changes.
func (r *round) norm() {
	if !r.AutoNorm {
		return
	}
	if sum := r.take(2); sum[1] > 0 {
		r.next.setFloats("log length", float64(sum[0])/float64(sum[1]<<16)) // a total with 16 fractional bits, and a count
	}
}

// rms reads the root mean square of the change in each quantised tensor.
func (r *round) rms() {
	if !r.quantises() {
		return
	}

	means := make([]float64, len(r.Tensors))
	for i, t := range r.Tensors {
		if t.Quantised {
			// Three digits of 20 bits, the lowest first, with 30 fractional bits in all.
			for j, digit := range r.take(3) {
				means[i] += math.Ldexp(float64(digit), 20*j-30)
			}
			means[i] /= float64(r.next.examples())
		}
	}
	r.next.setFloats("rms", means...)
	r.next.setFloats("max examples", float64(max(r.s.integer("max examples"), r.next.examples())))
	if r.mayOverflow() {
		r.next.set("shortened", r.next.sections["hospitals"])
	}
}

func (p *Plan) quantises() bool {
	return slices.ContainsFunc(p.Tensors, func(t Tensor) bool { return t.Quantised })
}

func (r *round) mayOverflow() bool {
	return r.s.step() > 0 && r.quantises() && !quantise.Fits(r.Parties, int64(r.s.integer("max examples")), int64(r.next.examples()))
}

func (t Tensor) isCompressed() bool { return t.LowRank.Rank > 0 }

// isWide reports whether a value takes two words, the low one of 22 bits, as that of a running statistic does.
func (t Tensor) isWide() bool { return !t.Weight && !t.Integer && t.Range == 0 }

// change reads the weighted changes of all tensors, and takes the joint step.
func (r *round) change() {
	at, step, ratio := 0, r.jointStep(), r.next.floats("denominator ratio")
	bases, projections := r.s.sections["bases"], map[string]lowrank.Pair{}
	weights, moved := false, false

	for i, t := range r.Tensors {
		var mean []float64
		switch {
		case t.isCompressed():
			projections[t.Name], mean = r.lowRankMean(t, bases)
			bases = bases[min(4*t.LowRank.Length(), len(bases)):]
		case t.Quantised:
			mean = r.quantisedMean(i)
		default:
			mean = r.exactMean(t)
		}
		if r.mayOverflow() { // the model stays as it was
			continue
		}

		weights = weights || t.Weight
		for k, change := range mean {
			switch {
			case t.Weight:
				if ratio != nil {
					change /= ratio[0]
				}
				moved = moved || change != 0
				step(at+k, change)
			case t.Integer:
				putFloat32(r.next.model, at+k, math.RoundToEven(float32At(r.s.model, at+k)+change))
			default:
				putFloat32(r.next.model, at+k, float32At(r.s.model, at+k)+change)
			}
		}
		at += t.Size
	}
	if r.mayOverflow() {
		return
	}

	r.next.set("idle", nil)
	if weights && !moved {
		r.next.setFloats("idle", float64(r.s.integer("idle")+1))
	}
	r.setBases(projections)
}

// unit returns the mean change that 1 in the sum of a tensor stands for. A hospital's largest integer, limit, stands for a change of
// bound. Hospitals weighted their changes by the last round's examples, which the ratio corrects: see fixedPointUnit in package trainer.
func (r *round) unit(t Tensor) float64 {
	words := (1<<31 - 1) / int64(r.Parties)
	limit, bound := float64(words), cmp.Or(t.Range, r.Range, 16)
	switch {
	case t.isWide():
		limit = float64(words << 22)
		bound = math.Ldexp(limit, -24)
	case t.Integer && t.Range == 0:
		bound = 1 << 20
	}
	return bound / limit * (float64(r.s.examples()) / float64(r.next.examples()))
}

func (r *round) exactMean(t Tensor) []float64 {
	mean, unit := make([]float64, t.Size), r.unit(t)
	for i := range mean {
		word := r.take(1)[0]
		if t.isWide() {
			word += r.take(1)[0] << 22
		}
		mean[i] = float64(float64(word) * unit)
	}
	return mean
}

func (r *round) quantisedMean(tensor int) []float64 {
	params := quantise.Params{
		Length:   r.Tensors[tensor].Size,
		Parties:  r.Parties,
		Examples: int64(max(1, r.s.integer("max examples"))),
		Seed:     sha256.Sum256(fmt.Appendf(nil, "consilium/rotation/1 %q %d %d %d", r.Study, r.Seed, r.s.step(), tensor)),
	}
	if all := r.s.floats("rms"); tensor < len(all) {
		params.RMS = all[tensor]
	}

	codec, decoded := quantise.New(params), make([]byte, 4*params.Length)
	codec.Decode(decoded, r.take(quantise.Words(params.Length)))

	mean, unit := make([]float64, params.Length), codec.Unit(int64(r.next.examples()))
	for i := range mean {
		mean[i] = float64(float64(int32(binary.LittleEndian.Uint32(decoded[4*i:]))) * unit)
	}
	return mean
}

// lowRankMean returns the mean projections of a tensor, and the change that they expand to.
func (r *round) lowRankMean(t Tensor, encodedBases []byte) (projections lowrank.Pair, mean []float64) {
	bases, unit := make(lowrank.Pair, t.LowRank.Length()), r.unit(t)
	for i := range min(len(bases), len(encodedBases)/4) {
		bases[i] = float32(float32At(encodedBases, i))
	}
	for _, word := range r.take(len(bases)) {
		projections = append(projections, float32(float64(word)*unit))
	}

	entries := make([]float32, t.Size)
	t.LowRank.Expand(projections, bases).AddTo(entries, 0)
	for _, x := range entries {
		mean = append(mean, float64(x))
	}
	return projections, mean
}

func (r *round) setBases(projections map[string]lowrank.Pair) {
	var encoded []byte
	for _, t := range r.Tensors {
		if !t.isCompressed() {
			continue
		}
		mean := make(lowrank.Pair, t.LowRank.Length())
		copy(mean, projections[t.Name])
		for _, x := range t.LowRank.Bases(mean, fmt.Sprintf("consilium/low rank/1 %q %d %d", r.Study, r.Seed, r.s.step())) {
			encoded = binary.LittleEndian.AppendUint32(encoded, math.Float32bits(x))
		}
	}
	r.next.set("bases", encoded)
}

// jointStep returns a function that moves the weight with index i of the model, and its moments, in a direction. Every product is
// converted to float64, which forbids the compiler to fuse it with a sum.
func (r *round) jointStep() func(i int, direction float64) {
	n, schedule := r.s.step(), optimiser.Schedule{Steps: r.Rounds, Warmup: r.Warmup, Cosine: r.Cosine}
	rate := float64(r.Rate * schedule.Factor(max(min(n, r.Rounds), 1)))
	retain := optimiser.Power(1-float64(rate*r.Decay), max(r.LocalSteps, 1))
	if r.LocalSteps > 1 { // the key rate is that of the local steps
		rate = 1
		if r.Optimiser == "adam" {
			rate = 0.01
		}
	}

	beta1, beta2, gain2, epsilon := r.Momentum, 0.99, 0.01, r.Epsilon
	// The usual values of 1 − β₁ are literals, which differ from the computed ones in their last bits.
	gain1 := cmp.Or(map[float64]float64{0.9: 0.1, 0.99: 0.01, 0.999: 0.001}[beta1], 1-beta1)
	if r.Optimiser == "adam" && r.sumsGradients() {
		beta2, gain2 = 0.999, 0.001
		root := math.Sqrt(1 - optimiser.Power(beta2, n)) // Adam's bias correction, folded into the rate and ε
		rate, epsilon = float64(rate*root)/(1-optimiser.Power(beta1, n)), float64(epsilon*root)
	}

	size := len(r.s.model) / 4
	return func(i int, direction float64) {
		delta := float64(rate * direction)
		switch r.Optimiser {
		case "momentum":
			m := float64(beta1*float32At(r.s.moments, i)) + direction
			putFloat32(r.next.moments, i, m)
			delta = float64(rate * m)
		case "adam":
			m := float64(beta1*float32At(r.s.moments, i)) + float64(gain1*direction)
			v := float64(beta2*float32At(r.s.moments, size+i)) + float64(gain2*float64(direction*direction))
			putFloat32(r.next.moments, i, m)
			putFloat32(r.next.moments, size+i, v)
			delta = float64(rate*m) / (math.Sqrt(v) + epsilon)
		}
		putFloat32(r.next.model, i, float64(float32At(r.s.model, i)*retain)+delta)
	}
}

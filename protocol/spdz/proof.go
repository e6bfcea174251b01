package spdz

import (
	"crypto/sha256"
	"encoding/binary"

	"consilium/sharing/wide"
)

// This file is the distributed zero-knowledge proof of an inner product, on which malicious security rests. One party proves a claim about
// shared vectors, and all others verify it together on their shares. proven.go uses it for the openings of products, and inputrange.go for
// the bounds of inputs. The verifiers' results are accumulated and opened only in Engine.Check.

// transcript is a running hash of messages, from which the challenges are derived (Fiat, Shamir 1986). Parties with different
// transcripts get independent challenges.
type transcript [sha256.Size]byte

// absorb appends a party's message to the transcript.
func (t *transcript) absorb(party int, body []byte) {
	var head [12]byte
	binary.LittleEndian.PutUint32(head[:], uint32(party))
	binary.LittleEndian.PutUint64(head[4:], uint64(len(body)))
	h := sha256.New()
	h.Write(t[:])
	h.Write(head[:])
	h.Write(body)
	h.Sum(t[:0])
}

// seed returns the seed of the challenges for the transcript so far.
func (t *transcript) seed() [wide.SeedSize]byte { return deriveSeed("challenge", t[:]) }

// challengePair returns two challenges for the transcript so far.
func (t *transcript) challengePair() (first, second wide.Element) {
	s := t.seed()
	word := func(i int) uint64 { return binary.LittleEndian.Uint64(s[8*i:]) }
	return wide.FromUint(word(0), word(1)), wide.FromUint(word(2), word(3))
}

// claim is the statement ⟨a, b⟩ = c of a distributed inner-product proof. Each verifier holds a share of degree t of every entry.
// The statement is about the values of these polynomials at one evaluation point, which the prover knows: its own number for an
// opening, and 0 for an input.
type claim struct {
	a []wide.Element
	b []wide.Element
	c wide.Element
}

// Each folding step shortens the vectors by a factor of foldParts, until at most maxFinalFold entries are left.
const (
	foldParts    = 4
	maxFinalFold = 4
)

// proofLength returns the number of field elements in a proof about vectors of the given length. A proof also consumes that many
// masks: its last two elements are published unmasked, and two masks pad the vectors instead.
func proofLength(length int) int {
	// The count starts with the final a and b. A fold into k parts publishes 2k−2 values, and the last fold has length+1 parts.
	published := 2
	for length > maxFinalFold {
		published += 2*foldParts - 2
		length = (length + foldParts - 1) / foldParts
	}
	return published + 2*length
}

// proofMasks returns this party's shares of the masks that make a proof zero-knowledge. They are PRSS values from the sets that
// contain the prover, so the prover knows their values at point and any t other parties do not. The prover gets those values
// instead of shares.
func (e *Engine) proofMasks(prover, point, count int) []wide.Element {
	masks := make([]wide.Element, count)
	for _, k := range e.ownSets {
		if !k.has(prover) {
			continue
		}
		scale := k.scaled[point]
		if prover == e.self {
			scale = wide.FromInt(1) // the set's polynomial at point
		}
		for i := range masks {
			masks[i] = wide.Add(masks[i], wide.Mul(scale, k.uniform.Element()))
		}
	}
	return masks
}

// folding is a proof in progress, at the prover or at a verifier. The prover fills published, and the verifiers read it.
type folding struct {
	claim
	engine     *Engine
	transcript *transcript
	prover     int
	masks      []wide.Element
	published  []wide.Element
}

// prove returns a proof of c. The transcript must have absorbed the whole statement, and must differ from that of every other
// proof.
func (e *Engine) prove(t *transcript, c claim, masks []wide.Element) []wide.Element {
	proof := make([]wide.Element, proofLength(len(c.a)))
	f := folding{
		claim:      c,
		engine:     e,
		transcript: t,
		prover:     e.self,
		masks:      masks,
		published:  proof,
	}
	f.run()
	return proof
}

// verify returns this party's share of the proof's result, a polynomial of degree t that is zero at the claim's evaluation point if
// the proof is valid. For a false claim it is zero there with probability below 2⁻¹²⁰ for each hash that the prover computes.
func (e *Engine) verify(prover int, t *transcript, c claim, masks, proof []wide.Element) wide.Element {
	f := folding{
		claim:      c,
		engine:     e,
		transcript: t,
		prover:     prover,
		masks:      masks,
		published:  proof,
	}
	return f.run()
}

// run folds the claim down to a single product a·b = c, publishes a and b, and returns a random linear combination of the three
// remaining equations, which are linear in the shares. Publishing a and b reveals nothing, because each vector was padded with a
// random mask before the last fold.
func (f *folding) run() wide.Element {
	pads := f.takeMasks(2)
	for len(f.a) > maxFinalFold {
		f.fold(foldParts, foldParts)
	}

	last := len(f.a)
	f.a, f.b = append(f.a, pads[0]), append(f.b, pads[1])
	f.fold(last+1, last)

	if f.isProver() {
		copy(f.published, []wide.Element{f.a[0], f.b[0]})
	}
	values := f.take(2)
	x, y := f.transcript.challengePair()

	result := wide.Sub(f.c, wide.Mul(values[0], values[1]))
	result = wide.Add(result, wide.Mul(f.engine.coefficient(x), wide.Sub(f.a[0], values[0])))
	return wide.Add(result, wide.Mul(f.engine.coefficient(y), wide.Sub(f.b[0], values[1])))
}

func (f *folding) isProver() bool { return f.prover == f.engine.self }

// take consumes the next count elements of the proof and absorbs them into the transcript.
func (f *folding) take(count int) []wide.Element {
	list := f.published[:count]
	f.published = f.published[count:]
	f.transcript.absorb(f.prover, wide.Append(nil, list))
	return list
}

func (f *folding) takeMasks(count int) []wide.Element {
	list := f.masks[:count]
	f.masks = f.masks[count:]
	return list
}

// fold splits both vectors into parts, and reduces the claim to one about vectors of the length of one part. The inner products of
// the first claimed parts must sum to c.
//
// Part j of a is read as the value a(j) of a vector of polynomials, and likewise for b. The inner product c(s) = ⟨a(s), b(s)⟩ has
// twice their degree. The prover publishes the masked values c(1), c(2), …, and c(0) follows from the claim. All parties then
// continue with a(s), b(s) and c(s) at a random point s.
func (f *folding) fold(parts, claimed int) {
	length := (len(f.a) + parts - 1) / parts
	padding := make([]wide.Element, parts*length-len(f.a))
	f.a, f.b = append(f.a, padding...), append(f.b, padding...)

	points := 2*parts - 1
	masks := f.takeMasks(points - 1)
	if f.isProver() {
		f.publishProducts(parts, length)
		wide.SubTo(f.published[:points-1], masks)
		if cheat := f.engine.checker.cheat; cheat != nil {
			cheat(f, parts, claimed)
		}
	}

	values := make([]wide.Element, points)
	copy(values[1:], f.take(points-1))
	wide.AddTo(values[1:], masks)
	values[0] = f.c
	for j := 1; j < claimed; j++ {
		values[0] = wide.Sub(values[0], values[j])
	}

	s := f.engine.challenge(f.transcript)
	lambda := f.engine.lagrangeAt(parts, s)
	wide.Combine(f.a[:length], lambda, f.a)
	wide.Combine(f.b[:length], lambda, f.b)
	f.a, f.b = f.a[:length], f.b[:length]
	f.c = wide.Dot(f.engine.lagrangeAt(points, s), values)
}

// publishProducts writes the unmasked values c(1), c(2), … into the proof.
func (f *folding) publishProducts(parts, length int) {
	// A faster routine for the usual fold, whose four parts define cubic polynomials.
	if parts == 4 {
		dots := wide.CubicDots(f.a, f.b)
		copy(f.published, dots[:])
		return
	}
	for j := 1; j < 2*parts-1; j++ {
		f.published[j-1] = wide.Dot(f.evaluateAt(j, parts, length))
	}
}

// evaluateAt returns a(j) and b(j).
func (f *folding) evaluateAt(j, parts, length int) (a, b []wide.Element) {
	if j < parts {
		return f.a[j*length : (j+1)*length], f.b[j*length : (j+1)*length]
	}
	row := f.engine.extrapolation[parts][j-parts]
	return combineParts(row, f.a, length), combineParts(row, f.b, length)
}

// combineParts returns Σ λ[j]·(part j of v).
func combineParts(lambda, v []wide.Element, length int) []wide.Element {
	sum := make([]wide.Element, length)
	wide.Combine(sum, lambda, v)
	return sum
}

// lagrangeTables holds precomputed values for interpolating polynomials from their values at 0, 1, 2, ….
type lagrangeTables struct {
	extrapolation   [maxFinalFold + 2][][]wide.Element // by number of parts k: the coefficients for the points k…2k−2
	invDenominators [2*maxFinalFold + 2][]wide.Element // by number of points: the inverted Lagrange denominators
}

func newLagrangeTables() (p lagrangeTables, err error) {
	for parts := 1; parts < len(p.extrapolation); parts++ {
		xs := make([]int, parts)
		for j := range xs {
			xs[j] = j
		}
		for j := parts; j < 2*parts-1; j++ {
			row, err := wide.Lagrange(xs, j)
			if err != nil {
				return p, err
			}
			p.extrapolation[parts] = append(p.extrapolation[parts], row)
		}
	}

	for count := 1; count < len(p.invDenominators); count++ {
		for j := range count {
			product := wide.FromInt(1)
			for k := range count {
				if k != j {
					product = wide.Mul(product, wide.FromInt(int64(j-k)))
				}
			}
			p.invDenominators[count] = append(p.invDenominators[count], wide.InvVarTime(product))
		}
	}
	return p, nil
}

// lagrangeAt returns the Lagrange coefficients that give f(at) from f(0), …, f(count−1).
func (p *lagrangeTables) lagrangeAt(count int, at wide.Element) []wide.Element {
	// The numerator Π (at − k) over k ≠ j is the product of a prefix and a suffix, so one pass in each direction gives all of them.
	lambda := make([]wide.Element, count)
	before := wide.FromInt(1)
	for j := range lambda {
		lambda[j] = before
		before = wide.Mul(before, wide.Sub(at, wide.FromInt(int64(j))))
	}

	after := wide.FromInt(1)
	for j := count - 1; j >= 0; j-- {
		lambda[j] = wide.Mul(wide.Mul(lambda[j], after), p.invDenominators[count][j])
		after = wide.Mul(after, wide.Sub(at, wide.FromInt(int64(j))))
	}
	return lambda
}

// challenge derives a random evaluation point that differs from all interpolation points.
func (e *Engine) challenge(t *transcript) wide.Element {
	// The interpolation points of every fold are below first.
	const first = 2*maxFinalFold + 2
	s, _ := t.challengePair()
	if q := e.checker.challenges; q > 0 {
		s.Lo, s.Hi = s.Lo%q, 0
	}
	if s.Hi == 0 && s.Lo < 1<<63 {
		s.Lo += first // an honest challenge is this small with probability 2⁻⁶⁴
	}
	return s
}

// coefficient returns the challenge c, reduced to a small range if a test asks for that.
func (e *Engine) coefficient(c wide.Element) wide.Element {
	if q := e.checker.challenges; q > 0 {
		return wide.Element{Lo: c.Lo % q}
	}
	return c
}

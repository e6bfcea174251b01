package spdz

import "consilium/sharing/wide"

// With malicious security, a masked product is opened as the constant term of the polynomial
//
//	P(X) = Σ a(X)·b(X) + l(X) + r(X) + Σ Xˡ·σₗ(X) + Σ X·ρᵢ(X)·Vᵢ(X)/(i − X) + ρ(X)·B(X)
//
// of degree 2t. Its terms are the products, the linear summand, the mask, t random sharings of degree t that hide all coefficients
// but P(0), and two blinding terms. Sender j sends λⱼ·P(j) with a proof of correctness in the same message. The other parties'
// shares determine P(j), since each is a point of a polynomial of degree t whose value at j is the sender's share. A distributed
// inner-product proof therefore applies (Boneh et al. 2019, "Zero-knowledge proofs on secret-shared data via fully linear PCPs",
// sections 4 and 6; Boyle et al. 2019, "Practical fully secure three-party computation via sublinear distributed zero-knowledge
// proofs").
//
// Vᵢ is the shared polynomial that combines the results of sender i's proofs, and Vᵢ(i) = 0 unless one of them was false. ρᵢ is a
// random polynomial of degree t with ρᵢ(i) = 0, drawn from the PRSS sets without i. As long as Vᵢ(i) = 0, the term
// X·ρᵢ(X)·Vᵢ(X)/(i − X) is a polynomial without constant term that vanishes at i, and does not change P(0). Otherwise it has a
// random value at i that only honest parties know, and no party can compute P(0), in this or any later opening (conditional
// disclosure of secrets: Gertner et al. 2000).
//
// Hence nothing that depends on a corrupted value is ever opened, although the parties do not wait for the proofs to be verified.
// Check verifies them before a result is revealed. The last term blinds in the same way after a failed range check: B is zero
// unless an Engine.Promise has failed, and ρ is random.
//
// σ and ρ are derived from the PRSS seeds and the hash of all earlier messages. If a malicious party has sent two honest parties
// different messages, their later messages are therefore independent random values.

// opening holds this party's shares of the terms of P while a list of values is opened.
type opening struct {
	engine   *Engine
	products []*Product
	count    int            // number of values
	addend   []wide.Element // l + r: the linear summand plus the mask
	blinding []wide.Element // rows of count shares: a work row; σ₁…σₜ; ρᵢ for each sender i; ρ
	length   int            // of the vectors in a proof
	scratch  claim          // buffers for these vectors
	lambda   []wide.Element
}

// scratchSpace holds buffers that successive openings reuse.
type scratchSpace struct {
	blinding []wide.Element
	lambda   []wide.Element
	a        []wide.Element
	b        []wide.Element
	numbers  []wide.Element
	expander wide.Expander
}

// reuse returns count elements of the buffer, growing it if necessary. Their content is undefined.
func reuse(memory *[]wide.Element, count int) []wide.Element {
	if cap(*memory) < count {
		*memory = make([]wide.Element, count)
	}
	return (*memory)[:count]
}

func (o *opening) row(i int) []wide.Element { return o.blinding[i*o.count : (i+1)*o.count] }

// zeroSharing returns the shares of σₗ, for 1 ≤ l ≤ t.
func (o *opening) zeroSharing(l int) []wide.Element { return o.row(l) }

// proofBlinder returns the shares of ρᵢ, which are zero at party i.
func (o *opening) proofBlinder(i int) []wide.Element { return o.row(o.engine.Threshold + i) }

// rangeBlinder returns the shares of ρ.
func (o *opening) rangeBlinder() []wide.Element {
	return o.row(o.engine.Threshold + len(o.engine.senders) + 1)
}

func (e *Engine) newOpening(products []*Product, masks []wide.Element) *opening {
	o := &opening{
		engine:   e,
		products: products,
		count:    len(masks),
		length:   len(e.senders),
		addend:   masks,
	}

	at := 0
	for _, p := range products {
		if p.linear != nil {
			wide.AddTo(o.addend[at:at+len(p.share)], p.linear)
		}
		at += len(p.share)
		for _, f := range p.factors {
			o.length += f.length()
		}
	}

	o.lambda = reuse(&e.scratch.lambda, o.count)
	// The extra foldParts entries are room for the padding that a fold appends.
	o.scratch = claim{a: reuse(&e.scratch.a, o.length+foldParts), b: reuse(&e.scratch.b, o.length+foldParts)}
	o.drawBlinding()
	return o
}

// drawBlinding draws the shares of σₗ, ρᵢ and ρ, from seeds that depend on this party's view.
func (o *opening) drawBlinding() {
	e := o.engine
	o.blinding = reuse(&e.scratch.blinding, (2+e.Threshold+len(e.senders))*o.count)
	clear(o.blinding)

	drawn := o.row(0)
	for _, k := range e.ownSets {
		x := &e.scratch.expander
		x.Reset(deriveSeed("cover", k.seed[:], e.checker.view[:]), e.checker.openings)
		for l := 1; l <= e.Threshold; l++ {
			addDrawn(o.zeroSharing(l), k.weight, x)
		}
		addDrawn(o.rangeBlinder(), k.weight, x)
		clear(drawn)
		addDrawn(drawn, k.weight, x)
		for _, i := range e.senders {
			if !k.has(i) {
				wide.AddTo(o.proofBlinder(i), drawn)
			}
		}
	}
	e.checker.openings++
}

// addDrawn adds weight times a fresh element of x to each entry.
func addDrawn(list []wide.Element, weight wide.Element, x *wide.Expander) {
	for i := range list {
		list[i] = wide.Add(list[i], wide.Mul(weight, x.Element()))
	}
}

// openProven opens the masked products with proofs, in one round. masks holds this party's Shamir shares of the masks.
func (e *Engine) openProven(products []*Product, masks []wide.Element) ([]wide.Element, error) {
	o := e.newOpening(products, masks)
	view := e.checker.view
	count := proofLength(o.length)
	proofMasks := make([][]wide.Element, len(e.senders)+1)
	for _, i := range e.senders { // in the same order at every party
		proofMasks[i] = e.proofMasks(i, i, count)
	}

	sum := make([]wide.Element, o.count)
	numbers := reuse(&e.scratch.numbers, o.count)
	proof := make([]wide.Element, count)
	own := view
	if e.isSender() {
		o.ownShares(sum)
		body := wide.Append(make([]byte, 0, wide.Size*(o.count+count)), sum)
		own.absorb(e.self, body)
		e.sendAll(wide.Append(body, e.prove(&own, o.claimOf(e.self, sum, &own), proofMasks[e.self])))
	}

	results := make([]wide.Element, len(proofMasks))
	for _, i := range e.senders {
		t := own
		if i != e.self {
			t = view
			if err := e.receiveProven(i, &t, numbers, proof); err != nil {
				return nil, err
			}
			results[i] = e.verify(i, &t, o.claimOf(i, numbers, &t), proofMasks[i], proof)
			wide.AddTo(sum, numbers)
		}
		e.checker.view.absorb(i, t[:])
	}

	e.accumulateResults(e.checker.proofResults, results)
	return sum, nil
}

// receiveProven reads the values and the proof of sender i, and absorbs the values into t.
func (e *Engine) receiveProven(i int, t *transcript, numbers, proof []wide.Element) error {
	body, err := e.channel.Receive(i)
	if err != nil {
		return err
	}

	split := min(len(body), wide.Size*len(numbers))
	if wide.Decode(numbers, body[:split]) != nil || wide.Decode(proof, body[split:]) != nil {
		return &CheatError{Party: i, What: "sent a malformed list of elements"}
	}
	t.absorb(i, body[:split])
	return nil
}

// accumulateResults adds the result of each prover's last proof to its combined result in all, with a random coefficient that is
// determined only once all proofs are fixed.
func (e *Engine) accumulateResults(all, last []wide.Element) {
	x := wide.NewExpander(e.checker.view.seed(), 0)
	for i, v := range last {
		all[i] = wide.Add(all[i], wide.Mul(e.coefficient(x.Element()), v))
	}
	e.checker.pending = true
}

// ownShares writes λⱼ·P(j) to dst, where j is this party.
func (o *opening) ownShares(dst []wide.Element) {
	e := o.engine
	whole := o.row(0)
	at := 0
	for _, p := range o.products {
		part := whole[at : at+len(p.share)]
		copy(part, p.share)
		if p.linear != nil {
			// p.share includes the linear summand, and so does addend, which is added below.
			wide.SubTo(part, p.linear)
		}
		at += len(p.share)
	}
	wide.AddTo(whole, o.addend)

	// One factor for each row of blinding, times λⱼ: 1 for the work row, jˡ for σₗ, j/(i−j)·Vᵢ(j) for ρᵢ, and B(j) for ρ.
	lambda := e.lagrange[e.self]
	factors := []wide.Element{lambda}
	power := lambda
	for range e.Threshold {
		power = wide.Mul(power, wide.FromInt(int64(e.self)))
		factors = append(factors, power)
	}
	for _, i := range e.senders {
		factors = append(factors, wide.Mul(lambda, wide.Mul(e.blindingCoeffs[i][e.self], e.checker.proofResults[i])))
	}
	factors = append(factors, wide.Mul(lambda, e.checker.violation))
	wide.Combine(dst, factors, o.blinding)
}

// claimOf returns this party's shares of the claim that sender i computed numbers correctly. The claim is a random linear
// combination over all values of the opening, and is valid until the next call.
func (o *opening) claimOf(i int, numbers []wide.Element, t *transcript) claim {
	e := o.engine
	lambda := o.lambda
	e.scratch.expander.Reset(t.seed(), 0)
	for k := range lambda {
		lambda[k] = e.coefficient(e.scratch.expander.Element())
	}

	// The linear terms of P(i) go into c, and the products into the vectors.
	c := claim{a: o.scratch.a[:0], b: o.scratch.b[:0]}
	c.c = wide.Sub(wide.Mul(e.lagrangeInv[i], wide.Dot(lambda, numbers)), wide.Dot(lambda, o.addend))
	power := wide.FromInt(1)
	for l := 1; l <= e.Threshold; l++ {
		power = wide.Mul(power, wide.FromInt(int64(i)))
		c.c = wide.Sub(c.c, wide.Mul(power, wide.Dot(lambda, o.zeroSharing(l))))
	}
	at := 0
	for _, p := range o.products {
		c.addProduct(p, lambda[at:at+len(p.share)])
		at += len(p.share)
	}

	for _, s := range e.senders {
		if s != i {
			c.a = append(c.a, wide.Dot(lambda, o.proofBlinder(s)))
			c.b = append(c.b, wide.Mul(e.blindingCoeffs[s][i], e.checker.proofResults[s]))
		}
	}
	c.a = append(c.a, wide.Dot(lambda, o.rangeBlinder()))
	c.b = append(c.b, e.checker.violation)
	return c
}

// addProduct appends Σ λ[o]·product[o] as an inner product.
func (c *claim) addProduct(p *Product, lambda []wide.Element) {
	for _, f := range p.factors {
		scaled := lambda
		if f.coefficient != wide.FromInt(1) {
			scaled = make([]wide.Element, len(lambda))
			wide.Accumulate(scaled, f.coefficient, lambda)
		}
		c.addFactor(f, scaled)
	}
}

// length returns the number of entries that the factor adds to the vectors of a claim.
func (f factor) length() int {
	if f.elementwise || f.a.Rows <= f.b.Cols {
		return f.a.Len()
	}
	return f.b.Len()
}

// addFactor appends Σ λ[o]·(a·b)[o] as an inner product. In a matrix product the coefficients are multiplied into the larger
// operand, so the vectors grow only by the size of the smaller one.
func (c *claim) addFactor(f factor, lambda []wide.Element) {
	a, b := f.a, f.b
	switch {
	case f.elementwise:
		group := max(1, f.group)
		for i, v := range a.share {
			c.a = append(c.a, wide.Mul(lambda[i/group], v))
		}
		c.b = append(c.b, b.share...)
	case a.Rows <= b.Cols:
		transposed := make([]wide.Element, b.Len())
		wide.Transpose(transposed, b.share, b.Rows, b.Cols)
		combined := make([]wide.Element, a.Len())
		wide.MatMul(combined, lambda, transposed, a.Rows, b.Cols, b.Rows)
		c.a, c.b = append(c.a, a.share...), append(c.b, combined...)
	default:
		transposed := make([]wide.Element, a.Len())
		wide.Transpose(transposed, a.share, a.Rows, a.Cols)
		combined := make([]wide.Element, b.Len())
		wide.MatMul(combined, transposed, lambda, a.Cols, a.Rows, b.Cols)
		c.a, c.b = append(c.a, combined...), append(c.b, b.share...)
	}
}

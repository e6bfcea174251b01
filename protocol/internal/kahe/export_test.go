package kahe

import "encoding/binary"

// Names for the tests of whole deals, which import package scheme and so cannot be inside this package.
const (
	Degree     = degree
	SeedDigits = seedDigits
	PerSecret  = perSecret
)

func (l *Layout) DrawKey(party int, seed Seed) Key { return l.drawKey(party, seed) }
func (c *Cipher) PadSeed(key Key, party int) Seed  { return c.padSeed(key, party) }
func (l *Layout) Lanes() (width, lanes int)        { return l.width, l.lanes }

// Roots returns ψ for each prime.
func Roots() (roots []uint64) {
	r := newRing()
	for i := range r.fields {
		roots = append(roots, r.fields[i].roots[degree/2].value)
	}
	return roots
}

// Tables returns the thresholds of the two samplers, in 16 big-endian bytes each.
func Tables() (secret, noise []byte) {
	encode := func(g gaussian) (data []byte) {
		for _, t := range g {
			data = binary.BigEndian.AppendUint64(data, t.high)
			data = binary.BigEndian.AppendUint64(data, t.low)
		}
		return data
	}
	return encode(secretGaussian), encode(noiseGaussian)
}

// Terms has the parts of a polynomial of a ciphertext. Residues are listed for one prime after another.
type Terms struct {
	PublicValues, Product, Pad []uint64
	Noise                      []int64
}

// Terms takes polynomial j of a party's ciphertext apart.
func (c *Cipher) Terms(party int, key Key, j int, encrypted []byte) (terms Terms) {
	count := len(encrypted) / coefficientSize
	product := maskOf(c, key, j)
	whole := c.newMasker(key, []int{party})
	whole.advance(j-j%perSecret, degree)
	whole.advance(j, count)

	public := publicPolynomial(c, j)
	for i, q := range primes {
		whole.fields[i].evaluate(&public[i])
		for _, value := range &public[i] {
			terms.PublicValues = append(terms.PublicValues, value%q)
		}
		for k, x := range product[i][:count] {
			terms.Product = append(terms.Product, x)
			terms.Pad = append(terms.Pad, (whole.mask[i][k]+q-x)%q)
		}
	}

	for k := range count {
		var x wide
		c0, c1, c2, c3 := decodeCoefficient(encrypted[k*coefficientSize:])
		whole.decrypt(&x, &coefficient{c0, c1, c2, c3}, k)
		terms.Noise = append(terms.Noise, int64(x[3])>>noiseShift)
	}
	return terms
}

// Dissect takes a party's ciphertext apart with its key. It returns the noise, and the pad modulo the first prime.
func (c *Cipher) Dissect(party int, key Key, chunks [][]byte) (noise []int64, pad []uint64) {
	whole := c.newMasker(key, []int{party})
	product := c.newMasker(key, nil)
	for i, chunk := range chunks {
		c.maskChunk(whole, i)
		c.maskChunk(product, i)

		first, count := c.span(i)
		for k := range count {
			var residues coefficient
			for p := range residues {
				residues[p] = binary.LittleEndian.Uint64(chunk[k*coefficientSize+8*p:])
			}

			var x wide
			at := (first + k) % degree
			whole.decrypt(&x, &residues, at)
			noise = append(noise, int64(x[3])>>noiseShift)
			pad = append(pad, reduce(whole.mask[0][at]+2*primes[0]-product.mask[0][at], primes[0]))
		}
	}
	return noise, pad
}

package disclosure

import (
	"encoding/binary"
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"sync"

	"consilium/model/sketch"
)

// This file keeps the exported names of a disclosure rule that is no longer applied. It tested whether the columns that had been summed
// so far could be combined to isolate one patient. Each column was compressed into a random linear sketch over a prime field ([Sums]),
// and [Span.Reads] found the patients whose unit vector lay in the span of these sketches.

// Dimensions is the length of a sketch, and so the largest rank that a [Span] can detect.
//
// Deprecated: no disclosure rule uses sketches of columns.
const Dimensions = sketch.Dimensions

// source seeds the random vector of each [Number].
type source [32]byte

func (s Secrets) source() source { return s.Draw("numbers", 0) }

// numbers returns a uniform vector over the field: the generator has 64 bits, the field 42.
func (s source) numbers(n Number) (list Sums) {
	binary.BigEndian.PutUint64(s[24:], uint64(n))
	random := rand.NewChaCha8(s)
	for i := range list {
		list[i] = random.Uint64() % prime
	}
	return list
}

// Sums is a linear sketch of a column: the sum of its values times the patients' secret random vectors.
//
// Deprecated: no disclosure rule uses sketches of columns.
type Sums [Dimensions]uint64

// Check returns an error if an entry is not an element of the field.
func (s Sums) Check() error { return sketch.Check(s) }

// Number selects a patient's random vector. In a large table several patients share one, and their values are added.
//
// Deprecated: no disclosure rule uses sketches of columns.
type Number = sketch.Number

const maxNumbers = 1 << 12

// NumberOf returns the [Number] of a patient.
//
// Deprecated: no disclosure rule uses sketches of columns.
func NumberOf(patient uint64) Number { return Number(patient % maxNumbers) }

// Sums returns the sketch of each column. patients identify the rows, and every value must be finite.
//
// Deprecated: no disclosure rule uses sketches of columns.
func (s Secrets) Sums(patients []uint64, columns [][]float64) []Sums {
	order := []Number{}
	shared := map[Number][]uint64{} // by number, then by column
	for row, patient := range patients {
		n := NumberOf(patient)
		values := shared[n]
		if values == nil {
			values = make([]uint64, len(columns))
			order = append(order, n)
			shared[n] = values
		}
		for j, column := range columns {
			values[j] = reduced(values[j] + element(column[row]))
		}
	}

	sums := make([]Sums, len(columns))
	source := s.source()
	for _, n := range order {
		own := source.numbers(n)
		for j, value := range shared[n] {
			if value == 0 {
				continue
			}
			for k, r := range own {
				sums[j][k] = reduced(sums[j][k] + times(value, r))
			}
		}
	}
	return sums
}

// Span is the linear span of some sketches, in reduced row echelon form. The zero value is the empty span.
//
// Deprecated: no disclosure rule uses sketches of columns.
type Span struct {
	rows   []Sums // each has a 1 at its pivot, where all others have a 0
	pivots []int
}

// Add extends the span by a column, and reports whether the column was linearly independent of it.
func (s *Span) Add(column Sums) bool {
	for i, pivot := range s.pivots {
		column.subtract(&s.rows[i], column[pivot])
	}

	pivot := slices.IndexFunc(column[:], func(x uint64) bool { return x != 0 })
	if pivot < 0 {
		return false
	}

	scale := inverse(column[pivot])
	for k, x := range column {
		column[k] = times(x, scale)
	}

	for i := range s.rows {
		s.rows[i].subtract(&column, s.rows[i][pivot])
	}

	s.rows = append(s.rows, column)
	s.pivots = append(s.pivots, pivot)
	return true
}

// Rank returns the dimension of the span.
func (s *Span) Rank() int { return len(s.rows) }

// Clone returns an independent copy.
func (s *Span) Clone() *Span { return &Span{slices.Clone(s.rows), slices.Clone(s.pivots)} }

func (a *Sums) subtract(b *Sums, factor uint64) {
	if factor == 0 {
		return
	}

	for k, x := range b {
		a[k] = minus(a[k], times(factor, x))
	}
}

// Reads returns the numbers of the patients whose unit vector lies in the span, so that the sums of its columns reveal their
// values. One random vector of the orthogonal complement decides that, and errs once in 2⁴².
func (s *Span) Reads(secrets Secrets) (read []Number) {
	source := secrets.source()
	// No patient has the Number maxNumbers, so its vector is independent of theirs. Its entries at the pivots are then solved for, so that
	// answer is orthogonal to every row.
	test := source.numbers(maxNumbers)
	for _, pivot := range s.pivots {
		test[pivot] = 0
	}

	answer := test
	for i, pivot := range s.pivots {
		answer[pivot] = minus(0, s.rows[i].times(&test))
	}

	for n := range Number(maxNumbers) {
		if own := source.numbers(n); own.times(&answer) == 0 {
			read = append(read, n)
		}
	}
	return read
}

// times is the scalar product.
func (a *Sums) times(b *Sums) (sum uint64) {
	for k, x := range b {
		if x != 0 {
			sum = reduced(sum + times(a[k], x))
		}
	}
	return sum
}

// prime is the order of the field of the sketches.
const prime = sketch.Prime

// An element has width bits, and 2⁴² is congruent to beyond.
const (
	width  = 42
	beyond = 1<<width - prime
	mask   = 1<<width - 1
)

func times(a, b uint64) uint64 {
	high, low := bits.Mul64(a, b)
	// The product is h·2⁴² + l, which is congruent to h·beyond + l.
	rest := low&mask + beyond*(high<<(64-width)|low>>width)
	return reduced(rest)
}

// reduced returns x modulo prime, for x below 2⁶⁰.
func reduced(x uint64) uint64 {
	if x = x&mask + beyond*(x>>width); x >= prime {
		x -= prime
	}
	return x
}

func minus(a, b uint64) uint64 {
	if a < b {
		return a + prime - b
	}
	return a - b
}

// inverse returns a^(prime−2).
func inverse(a uint64) uint64 {
	result := uint64(1)
	for n := uint64(prime - 2); n > 0; n >>= 1 {
		if n&1 == 1 {
			result = times(result, a)
		}
		a = times(a, a)
	}
	return result
}

// lowest is the exponent of the smallest float64, less its 53 bits of fraction.
const lowest = -1074 - 53

// powers returns 2ⁿ in the field for each exponent of a float64, from lowest on.
var powers = sync.OnceValue(func() []uint64 {
	list := make([]uint64, 1024-lowest+1)
	list[-lowest] = 1
	for i := -lowest + 1; i < len(list); i++ {
		list[i] = times(list[i-1], 2)
	}

	for i := -lowest - 1; i >= 0; i-- {
		list[i] = times(list[i+1], (prime+1)/2)
	}
	return list
})

// element maps a finite number into the field. A float64 is an integer times a power of 2, so exact sums stay exact.
func element(x float64) uint64 {
	if x == 0 {
		return 0
	}

	fraction, exponent := math.Frexp(x)
	whole := int64(fraction * (1 << 53))
	e := times(uint64(max(whole, -whole))%prime, powers()[exponent-53-lowest])
	if whole < 0 {
		return minus(0, e)
	}
	return e
}

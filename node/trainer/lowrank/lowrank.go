package lowrank

// MinSize is the fewest entries of a matrix that is worth compressing.
const MinSize = 2000

// Shape describes a row-major matrix and the rank of its compression.
type Shape struct{ Rows, Columns, Rank int }

// Saves reports whether the projections are shorter than the matrix. The other methods require that.
func (s Shape) Saves() bool { return s.Rows*s.Columns >= MinSize && s.Length() < s.Rows*s.Columns }

// Length returns the number of values in a [Pair].
func (s Shape) Length() int { return s.Rank * (s.Rows + s.Columns) }

// Pair holds the bases P and Q, or the projections A and B, column by column. The columns of the first have Rows values, and those of
// the second have Columns.
type Pair []float32

func (s Shape) split(p Pair) (left, right []float32) {
	return p[:s.Rank*s.Rows], p[s.Rank*s.Rows : s.Length()]
}

// Compress returns the projections of a matrix, and leaves in the matrix what their expansion misses.
func (s Shape) Compress(matrix []float32, bases Pair) Pair {
	projections := s.project(matrix, bases)

	e := s.Expand(projections, bases) // with one factor negated, AddTo subtracts the expansion
	for i := range e.left {
		e.left[i] = -e.left[i]
	}
	e.AddTo(matrix, 0)
	return projections
}

// band is how many rows of a matrix stay in the cache while all columns of B are accumulated from them.
const band = 16

// project returns A = MQ and B = MᵀP, in one pass over the matrix M. The symbols are those of the package comment.
func (s Shape) project(matrix []float32, bases Pair) Pair {
	projections := make(Pair, s.Length())
	p, q := s.split(bases)
	a, b := s.split(projections)

	rowsOfQ := transpose(q, s.Rank)
	rowsOfA := make([]float32, len(a))
	for first := 0; first < s.Rows; first += band {
		height := min(band, s.Rows-first)
		rows := matrix[first*s.Columns:]
		addProduct(rowsOfA[first*s.Rank:], factor{rows, height, s.Columns, s.Columns}, rowsOfQ, s.Rank)
		addProduct(b, factor{p[first:], s.Rank, height, s.Rows}, rows, s.Columns)
	}

	copy(a, transpose(rowsOfA, s.Rows))
	return projections
}

// Expansion is X(A, B) in factored form, [P, A − PPᵀA]·[B, Q]ᵀ.
type Expansion struct {
	columns, inner int
	left, right    []float32 // row-major
}

// Expand returns the expansion of projections that were made with these bases, or of a weighted sum of such projections.
func (s Shape) Expand(projections, bases Pair) Expansion {
	p, q := s.split(bases)
	a, b := s.split(projections)

	// Each column of A loses its components along the columns of P, which gives A − PPᵀA.
	left := append(append(make([]float32, 0, 2*len(p)), p...), a...)
	overlaps := make([]float32, s.Rank)
	for k := range s.Rank {
		column := left[len(p)+k*s.Rows:][:s.Rows]
		for l := range overlaps {
			overlaps[l] = float32(-dot(column, p[l*s.Rows:][:s.Rows]))
		}
		addCombination(column, overlaps, p, s.Rows)
	}

	right := append(append(make([]float32, 0, 2*len(q)), b...), q...)
	return Expansion{columns: s.Columns, inner: 2 * s.Rank, left: transpose(left, 2*s.Rank), right: right}
}

// AddTo adds consecutive entries of the expansion to dst, beginning with the one at that row-major index.
func (e Expansion) AddTo(dst []float32, index int) {
	for len(dst) > 0 {
		row := index / e.columns
		column := index % e.columns
		n := min(len(dst), e.columns-column)
		// Whole rows are expanded together, as a matrix product. A part of a row is a single linear combination.
		if rows := min(len(dst)/e.columns, band); column == 0 && rows > 0 {
			n = rows * e.columns
			addProduct(dst, factor{e.left[row*e.inner:], rows, e.inner, e.inner}, e.right, e.columns)
		} else {
			addCombination(dst[:n], e.left[row*e.inner:][:e.inner], e.right[column:], e.columns)
		}
		dst = dst[n:]
		index += n
	}
}

// Band returns how many entries AddTo expands most quickly together: some whole rows.
func (e Expansion) Band() int { return band * e.columns }

// transpose returns the transpose of a row-major matrix with so many rows.
func transpose(matrix []float32, rows int) []float32 {
	columns := len(matrix) / rows
	transposed := make([]float32, len(matrix))
	for i := range rows {
		for j, x := range matrix[i*columns:][:columns] {
			transposed[j*rows+i] = x
		}
	}
	return transposed
}

// dot converts each product, which forbids a fused multiply-add, so that every processor gives the same bits.
func dot[T float32 | float64](x, y []T) (sum float64) {
	for i, a := range x {
		sum += float64(float64(a) * float64(y[i]))
	}
	return sum
}

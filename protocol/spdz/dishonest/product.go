package dishonest

import (
	"consilium/protocol/spdz"
	"consilium/sharing/wide"
)

// This file is the online multiplication behind Reduce. Triples are the main cost, so the products of a round are first regrouped to need
// few of them (groupProducts), then cut into pieces that fit a message (splitProducts), and then computed (multiply).

// product is a matrix product a·b, whose rows may belong to different sums.
type product struct {
	shape
	a    spdz.Shares
	b    spdz.Shares
	rows []destination // of each row of the result
}

// destination says where a row of a product is added: at index at of sum result, times coefficient.
type destination struct {
	result      int
	at          int
	coefficient wide.Element
	column      int // the only column to add; −1 for the whole row
}

// groupProducts returns the products of all sums. Left operands that are multiplied by the same right operand are stacked, so that
// the right operand is masked only once, which halves the OTs. Elementwise products with a common factor are grouped in the same
// way.
func groupProducts(sums []spdz.Sum) []*product {
	var list, single []*product
	// A right operand is recognised by the address of its first share.
	byFactor := map[*wide.Element]*product{}
	for i, s := range sums {
		for _, t := range s.Terms {
			// An elementwise product is split into scalar products, one for each entry of B, whose rows are the entries of A that it
			// multiplies.
			if t.Inner == 0 {
				for k := range t.A.Len() {
					at := k * t.B.Len() / t.A.Len()
					q := byFactor[&t.B.Value[at]]
					if q == nil || q.inner != 1 || q.cols != 1 {
						q = &product{shape: shape{0, 1, 1}, b: part(t.B, at, at+1)}
						byFactor[&t.B.Value[at]] = q
						single = append(single, q)
					}
					q.add(part(t.A, k, k+1), destination{i, k / t.Group, t.PublicTimes, 0})
				}
				continue
			}

			q := byFactor[&t.B.Value[0]]
			if q == nil || q.inner != t.Inner || q.cols != s.Cols {
				q = &product{shape: shape{0, t.Inner, s.Cols}, b: t.B}
				byFactor[&t.B.Value[0]] = q
				list = append(list, q)
			}
			for row := range s.Rows {
				q.add(part(t.A, row*t.Inner, (row+1)*t.Inner), destination{i, row * s.Cols, t.PublicTimes, -1})
			}
		}
	}
	return append(list, packScalars(single)...)
}

// add appends a row to the left operand.
func (q *product) add(row spdz.Shares, to destination) {
	q.a = join(q.a, row)
	q.rows = append(q.rows, to)
	q.shape.rows++
}

// packScalars merges products that have a scalar right operand into outer products, of which only the wanted entries are used. A
// factor of a triple costs as much as ten values, so merging three scalar products saves a quarter.
func packScalars(single []*product) (list []*product) {
	unfilled := map[int]*product{} // by number of rows per column
	for _, q := range single {
		rows := len(q.rows)
		// Choose how many to merge, for the fewest bytes per product. The comparison of the two ratios is cross-multiplied.
		best := 1
		for count := 2; count <= 4; count++ {
			if (shape{count * rows, 1, count}).totalBytes()*best < (shape{best * rows, 1, best}).totalBytes()*count {
				best = count
			}
		}

		p := unfilled[rows]
		if p == nil {
			p = &product{shape: shape{0, 1, 0}}
			unfilled[rows] = p
			list = append(list, p)
		}

		for i, to := range q.rows {
			to.column = p.cols
			p.add(part(q.a, i, i+1), to)
		}
		p.b = join(p.b, q.b)
		p.shape.cols++
		if p.cols == best {
			delete(unfilled, rows)
		}
	}
	return list
}

// piece is a block of a product that uses one triple. row, k and col are its offsets in the three dimensions.
type piece struct {
	shape
	of     *product
	row    int
	k      int
	col    int
	triple *triple
}

// splitProducts splits products into pieces whose triples cost about maxBytes at most.
func splitProducts(list []*product, maxBytes int) []*piece {
	var pieces []*piece
	for _, q := range list {
		block := q.shape.block(maxBytes)
		for row := 0; row < q.shape.rows; row += block.rows {
			for k := 0; k < q.inner; k += block.inner {
				for col := 0; col < q.cols; col += block.cols {
					size := shape{min(block.rows, q.shape.rows-row), min(block.inner, q.inner-k), min(block.cols, q.cols-col)}
					pieces = append(pieces, &piece{
						shape: size,
						of:    q,
						row:   row,
						k:     k,
						col:   col,
					})
				}
			}
		}
	}
	return pieces
}

// window copies the rows×cols block at (row, col) from a matrix with width columns.
func window(a spdz.Shares, width, row, col, rows, cols int) spdz.Shares {
	r := spdz.Shares{Value: make([]wide.Element, 0, rows*cols), MAC: make([]wide.Element, 0, rows*cols)}
	for i := range rows {
		from := (row+i)*width + col
		r = join(r, part(a, from, from+cols))
	}
	return r
}

// multiply computes the sums before truncation, by Beaver's method. It takes one round, and the triples must be in stock.
func (p *party) multiply(sums []spdz.Sum, pieces []*piece) ([]spdz.Shares, error) {
	results := make([]spdz.Shares, len(sums))
	for i, s := range sums {
		results[i] = newShares(s.Rows * s.Cols)
		if s.Linear.Len() > 0 {
			addTo(results[i], s.Linear)
		}
	}
	if len(pieces) == 0 {
		return results, nil
	}

	// Open ε = x − a and δ = y − b for every piece.
	differences := spdz.Shares{}
	for _, q := range pieces {
		var err error
		if q.triple, err = p.takeTriple(q.shape); err != nil {
			return nil, err
		}
		a := window(q.of.a, q.of.inner, q.row, q.k, q.rows, q.inner)
		b := window(q.of.b, q.of.cols, q.k, q.col, q.inner, q.cols)
		subFrom(a, q.triple.a)
		subFrom(b, q.triple.b)
		differences = join(join(differences, a), b)
	}

	opened, err := p.partialOpen(differences)
	if err != nil {
		return nil, err
	}

	for _, q := range pieces {
		sizeA := q.rows * q.inner
		sizeB := q.inner * q.cols
		product := q.triple.product(p, opened[:sizeA], opened[sizeA:sizeA+sizeB])
		for i := range q.rows {
			to := q.of.rows[q.row+i]
			// A row of merged scalar products (packScalars) has one wanted column, which may lie in another piece.
			k := to.column - q.col
			if to.column >= 0 {
				if k >= 0 && k < q.cols {
					accumulate(part(results[to.result], to.at, to.at+1), to.coefficient, part(product, i*q.cols+k, i*q.cols+k+1))
				}
				continue
			}
			accumulate(part(results[to.result], to.at+q.col, to.at+q.col+q.cols), to.coefficient, part(product, i*q.cols, (i+1)*q.cols))
		}
		opened = opened[sizeA+sizeB:]
	}
	return results, nil
}

// product returns shares of x·y = c + ε·b + a·δ + ε·δ.
func (t *triple) product(p *party, epsilon, delta []wide.Element) spdz.Shares {
	r := newShares(t.rows * t.cols)
	addTo(r, t.c)
	addTo(r, publicTimes(epsilon, t.b, t.rows, t.inner, t.cols))
	addTo(r, timesPublic(t.a, delta, t.rows, t.inner, t.cols))

	public := make([]wide.Element, t.rows*t.cols)
	one := p.One()
	wide.MatMul(public, epsilon, delta, t.rows, t.inner, t.cols)
	wide.Accumulate(r.Value, one.Value[0], public)
	wide.Accumulate(r.MAC, one.MAC[0], public)
	return r
}

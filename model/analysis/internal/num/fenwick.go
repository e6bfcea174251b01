package num

// FenwickTree counts patients by rank, with updates and prefix sums in logarithmic time (Fenwick 1994, Software: Practice and
// Experience 24, 327). Entry i holds the total of the i & -i ranks below i.
type FenwickTree []float64

// Add adds patients at a rank.
func (r FenwickTree) Add(rank int, patients float64) {
	for i := rank + 1; i < len(r); i += i & -i {
		r[i] += patients
	}
}

func (r FenwickTree) below(rank int) (patients float64) {
	for i := rank; i > 0; i -= i & -i {
		patients += r[i]
	}
	return patients
}

// Against counts patients with a lower rank, a higher one and the same.
func (r FenwickTree) Against(rank int) (lower, higher, same float64) {
	lower = r.below(rank)
	upTo := r.below(rank + 1)
	return lower, r.below(len(r)-1) - upTo, upTo - lower
}

// NewFenwickTree returns an empty tree for the ranks from 0 to ranks−1.
func NewFenwickTree(ranks int) FenwickTree { return make(FenwickTree, ranks+1) }

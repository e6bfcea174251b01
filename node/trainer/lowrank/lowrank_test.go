package lowrank

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"gonum.org/v1/gonum/mat"

	"consilium/internal/test/long"
)

func normal(random *rand.Rand, n int) []float32 {
	values := make([]float32, n)
	for i := range values {
		values[i] = float32(random.NormFloat64())
	}
	return values
}

func dense(values []float32, rows int) *mat.Dense {
	wide := make([]float64, len(values))
	for i, x := range values {
		wide[i] = float64(x)
	}
	return mat.NewDense(rows, len(values)/rows, wide)
}

func distance(a, b mat.Matrix) float64 {
	var d mat.Dense
	d.Sub(a, b)
	return mat.Norm(&d, 2)
}

func norm(values []float32) float64 { return math.Sqrt(dot(values, values)) }

func TestKernelsGiveTheSameBits(t *testing.T) {
	random := rand.New(rand.NewPCG(long.Seed(t), 0))
	for length := range 200 {
		terms := 1 + random.IntN(40)
		stride := length + random.IntN(9)
		coefficients := normal(random, terms)
		rows := normal(random, (terms-1)*stride+length)
		padded := normal(random, length+64)
		portable := slices.Clone(padded)
		want := slices.Clone(padded)

		for j := range length {
			for k, c := range coefficients {
				want[j] += float32(c * rows[k*stride+j])
			}
		}
		addCombination(padded[:length], coefficients, rows, stride)
		addCombinationPortable(portable[:length], coefficients, rows, stride)
		if !slices.Equal(padded, want) || !slices.Equal(portable, want) {
			t.Fatalf("%d elements, %d terms", length, terms)
		}
	}
}

func TestProductsHaveTheBitsOfThePlainLoop(t *testing.T) {
	random := rand.New(rand.NewPCG(long.Seed(t), 0))
	for columns := 1; columns < 300; columns += 5 {
		left := factor{rows: 1 + random.IntN(10), columns: 1 + random.IntN(33)}
		left.stride = left.columns + random.IntN(3)
		left.values = normal(random, left.rows*left.stride)
		right := normal(random, left.columns*columns)
		padded := normal(random, left.rows*columns+64)

		want := slices.Clone(padded)
		for i := range left.rows {
			addCombinationPortable(want[i*columns:][:columns], left.values[i*left.stride:][:left.columns], right, columns)
		}
		addProduct(padded, left, right, columns)
		if !slices.Equal(padded, want) {
			t.Fatalf("%d × %d times %d columns", left.rows, left.columns, columns)
		}
	}
}

func TestCompressionLeavesWhatIsOrthogonalToBothBases(t *testing.T) {
	random := rand.New(rand.NewPCG(long.Seed(t), 0))
	for _, s := range []Shape{{64, 147, 16}, {130, 37, 5}, {20, 1000, 16}} {
		matrix := normal(random, s.Rows*s.Columns)
		bases := s.Bases(normal(random, s.Length()), "test")
		m := dense(matrix, s.Rows)

		complement := func(basis []float32) *mat.Dense { // I − BBᵀ
			var c mat.Dense
			c.Mul(dense(basis, s.Rank).T(), dense(basis, s.Rank))
			c.Apply(func(i, j int, x float64) float64 { return map[bool]float64{true: 1}[i == j] - x }, &c)
			return &c
		}
		p, q := s.split(bases)
		var want mat.Dense
		want.Product(complement(p), m, complement(q))

		projections := s.Compress(matrix, bases)
		if d := distance(dense(matrix, s.Rows), &want); !(d <= 1e-5*mat.Norm(m, 2)) {
			t.Errorf("%v: the residual is off by %g", s, d)
		}

		e := s.Expand(projections, bases)
		for at := 0; at < len(matrix); at += 100 {
			e.AddTo(matrix[at:min(at+100, len(matrix))], at)
		}
		if d := distance(dense(matrix, s.Rows), m); !(d <= 1e-5*mat.Norm(m, 2)) {
			t.Errorf("%v: residual and expansion differ from the matrix by %g", s, d)
		}
	}
}

func TestBasesAreOrthonormalWhateverTheSums(t *testing.T) {
	s := Shape{17, 400, 16}
	random := rand.New(rand.NewPCG(long.Seed(t), 0))
	tiny := normal(random, s.Length())
	for i := range tiny {
		tiny[i] *= 1e-42
	}

	identity := mat.NewDiagDense(s.Rank, slices.Repeat([]float64{1}, s.Rank))
	for name, sums := range map[string]Pair{
		"zero": make(Pair, s.Length()), "equal": slices.Repeat(Pair{16}, s.Length()), "random": normal(random, s.Length()), "tiny": tiny,
	} {
		p, q := s.split(s.Bases(sums, "test"))
		for _, basis := range [][]float32{p, q} {
			var gram mat.Dense
			gram.Mul(dense(basis, s.Rank), dense(basis, s.Rank).T())
			if !(distance(&gram, identity) < 1e-6) {
				t.Errorf("%s sums: the Gram matrix is %g from the identity", name, distance(&gram, identity))
			}
		}
	}
}

// Without the random column, a block whose gradient begins late would be orthogonal to both bases for ever.
func TestEveryGradientArrivesInTheEnd(t *testing.T) {
	const steps = 300
	s := Shape{64, 96, 8}
	random := rand.New(rand.NewPCG(long.Seed(t), 0))
	block := func(half int) []float32 {
		matrix := make([]float32, s.Rows*s.Columns)
		for i := range s.Rows / 2 {
			copy(matrix[(half*s.Rows/2+i)*s.Columns+half*s.Columns/2:], normal(random, s.Columns/2))
		}
		return matrix
	}

	late := block(1)
	memory := make([]float32, len(late))
	bases := s.Bases(make(Pair, s.Length()), "0")
	for step := 1; step <= steps; step++ {
		for i, x := range block(0) {
			memory[i] += x
			if step > steps/2 {
				memory[i] += late[i]
			}
		}
		bases = s.Bases(s.Compress(memory, bases), fmt.Sprint(step))
	}
	if held := norm(memory) / norm(late); !(held <= 10) {
		t.Errorf("the memory holds %.1f of %d late gradients", held, steps/2)
	}
}

// BenchmarkStep measures a party's step for the largest matrix of ResNet-18. The tag purego selects the portable kernel.
func BenchmarkStep(b *testing.B) {
	s := Shape{512, 4608, 16}
	random := rand.New(rand.NewPCG(1, 0))
	matrix := normal(random, s.Rows*s.Columns)
	bases := s.Bases(normal(random, s.Length()), "")
	for b.Loop() {
		projections := s.Compress(matrix, bases)
		s.Expand(projections, bases).AddTo(matrix, 0)
		bases = s.Bases(projections, "")
	}
}

package kernel

import (
	"math/big"
	"slices"
	"sync"
)

// selfTests caches the result of each kernel's self-test in this process.
var selfTests sync.Map

// passesSelfTest reports whether a kernel that the processor claims to support passes a known-answer test.
func passesSelfTest(kernel string) bool {
	verdict, known := selfTests.Load(kernel)
	if !known {
		verdict, _ = selfTests.LoadOrStore(kernel, multipliesCorrectly(newModulus(kernel, selfTestModulus())))
	}
	return verdict.(bool)
}

// selfTestModulus returns 3^1292, an odd number of 2048 bits whose digits have no pattern.
func selfTestModulus() *big.Int { return new(big.Int).Exp(big.NewInt(3), big.NewInt(1292), nil) }

// multipliesCorrectly compares (a·b)² in every lane with the result of math/big. All numbers are public.
func multipliesCorrectly(m *Modulus) bool {
	lanes := m.core.lanes()
	var as, bs, want []*big.Int
	for lane := range int64(lanes) {
		a := new(big.Int).Exp(big.NewInt(5), big.NewInt(2000+lane), m.square)
		b := new(big.Int).Exp(big.NewInt(7), big.NewInt(2000+lane), m.square)
		product := new(big.Int).Mul(a, b)
		as = append(as, a)
		bs = append(bs, b)
		want = append(want, product.Exp(product, big.NewInt(2), m.square))
	}

	a, b := m.NewBatch(lanes), m.NewBatch(lanes)
	if a.SetInts(as) != nil || b.SetInts(bs) != nil {
		return false
	}
	m.Mul(a, a, b)
	m.Square(a, a)
	return slices.EqualFunc(a.Ints(), want, func(x, y *big.Int) bool { return x.Cmp(y) == 0 })
}

package kernel

import (
	"slices"
	"testing"
)

// offByOne is a kernel that gets one bit of each product wrong, in its last lane.
type offByOne struct{ core }

func (c offByOne) mul(dst, a, b, scratch []uint64) {
	c.core.mul(dst, a, b, scratch)
	dst[c.lanes()-1] ^= 1
}

func TestAWrongKernelIsLeftOut(t *testing.T) {
	for kernel, supported := range map[string]bool{IFMA: hasIFMA(), FMA: hasFMA(), ADX: hasADX(), Portable: true} {
		if !supported {
			continue
		}
		m := newModulus(kernel, selfTestModulus())
		if !multipliesCorrectly(m) {
			t.Errorf("%s fails its self-test", kernel)
		}
		m.core = (offByOne{m.core})
		if multipliesCorrectly(m) {
			t.Errorf("%s passes with a wrong bit", kernel)
		}
	}

	if first := Kernels()[0]; first != Portable {
		selfTests.Store(first, false)
		defer selfTests.Delete(first)
		if m, err := NewModulus(selfTestModulus()); err != nil || m.Kernel() == first || slices.Contains(Kernels(), first) {
			t.Errorf("%s is still used: %v", first, err)
		}
	}
}

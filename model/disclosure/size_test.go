package disclosure

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// joint is the sum of hospitals' parts.
func joint(derived bool, hospitals ...int) Size {
	sum := make(Size, Steps)
	for _, patients := range hospitals {
		for i, x := range SizeOf(patients, derived) {
			sum[i] += x
		}
	}
	return sum
}

// A group shows unless 10 patients of two other hospitals are left, whichever hospital's are taken away. A condition can describe a person:
// one patient or two count as none there, and nobody is too few.
func TestShows(t *testing.T) {
	for _, c := range []struct {
		hospitals      []int
		plain, derived bool
	}{
		{[]int{0, 0, 0}, false, true}, {[]int{1, 0, 0}, true, true}, {[]int{9, 7, 4, 4, 3}, false, false}, {[]int{30, 5, 4}, true, true},
		{[]int{30, 5, 5}, false, false}, {[]int{30, 30, 0}, true, true},
		{[]int{12, 12, 1, 1, 1}, false, true}, {[]int{2, 2, 2, 2, 2, 2}, false, true},
	} {
		plain := joint(false, c.hospitals...).Shows(false)
		derived := joint(true, c.hospitals...).Shows(true)
		if plain != c.plain || derived != c.derived {
			t.Errorf("%v patients: %v, %v by a condition", c.hospitals, plain, derived)
		}
	}
}

// Left is never more than what is left, and enough whenever that is.
func TestLeft(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		hospitals := make([]int, 3+random.IntN(4))
		all := 0
		for i := range hospitals {
			hospitals[i] = random.IntN(1 + random.IntN(16))
			all += hospitals[i]
		}
		left := all - slices.Max(hospitals)
		told := int(joint(false, hospitals...).Left())
		if told > left || (told >= FewestPatients) != (left >= FewestPatients) {
			t.Fatalf("%v patients: %d are left, and %d are told", hospitals, left, told)
		}
	}
}

func TestSpare(t *testing.T) {
	for want, hospitals := range map[float64][]int{-1: {9, 9, 0}, 0: {5, 5, 5}, 1: {10, 10, 10, 10}, 2: {20, 20, 20, 20, 20}} {
		if got := joint(false, hospitals...).Spare(); got != want {
			t.Errorf("%v patients: %v hospitals can be missing, not %v", hospitals, want, got)
		}
	}
}

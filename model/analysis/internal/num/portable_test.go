package num

import (
	"math"
	"testing"
)

func TestExpAndLogAgreeWithPackageMath(t *testing.T) {
	for x := -700.0; x <= 700; x += 0.37 {
		if got, want := Exp(x), math.Exp(x); !(math.Abs(got/want-1) <= 1e-12) || !(math.Abs(Log(want)-x) <= 1e-12) {
			t.Fatalf("Exp(%v) = %v and the Log of that is %v, want %v and the argument", x, got, Log(want), want)
		}
	}
}

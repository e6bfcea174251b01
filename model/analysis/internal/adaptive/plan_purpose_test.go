package adaptive

import "testing"

func TestEverySumButAGradientHasAPurpose(t *testing.T) {
	p := Problem{Classes: 2, Curves: 8, Revision: Revision}
	for number := 1; number <= p.Sums(); number++ {
		gives, preparations := p.Purpose(number)
		if isGradient := p.stageOf(number) == gradientStage; (gives == "") != isGradient || p.Prepares(number) != (number <= preparations) {
			t.Errorf("sum %d gives %q, as one of %d preparations", number, gives, preparations)
		}
	}
}

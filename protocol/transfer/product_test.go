package transfer

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/sharing/wide"
)

// factorOf are both ends of a factor.
func factorOf(t testing.TB, value wide.Element) (*Factor, *Numbers) {
	t.Helper()
	chooser, offerer := endsOf(1)
	message, keys := chooser.Choose([]Key{FactorChoices(value)}, FactorTransfers, Key{})
	pairs, err := offerer.Offer(message, FactorTransfers)
	require.NoError(t, err)
	numbers, tree := NewNumbers(pairs, nil)
	factor, err := NewFactor(value, keys, tree)
	require.NoError(t, err)
	return factor, numbers
}

func TestPartsAddUpToTheProduct(t *testing.T) {
	x := random(5)
	for _, value := range []wide.Element{{}, wide.FromInt(1), wide.FromInt(-1), x.Element(), x.Element()} {
		factor, numbers := factorOf(t, value)
		for _, count := range []int{1, 3, 14} {
			own := make([]wide.Element, count)
			x.Fill(own)
			first, message := numbers.Multiply(own, nil)
			second, err := factor.Multiply(count, message)
			require.NoError(t, err)
			for i := range own {
				if wide.Add(first[i], second[i]) != wide.Mul(value, own[i]) {
					t.Fatalf("%v times %v is not %v + %v", value, own[i], first[i], second[i])
				}
			}
		}
	}
}

// Of each digit's sixteen keys the holder of the factor has fifteen.
func TestTheKeyOfTheDigitStaysHidden(t *testing.T) {
	value := random(6).Element()
	factor, numbers := factorOf(t, value)
	for d := range digits {
		for i := range leaves {
			same := factor.nodes[d][i] == numbers.nodes[d][i]
			if same == (Key(value).digit(d) == uint64(i)) {
				t.Errorf("digit %d: key %d of %d is the same: %v", d, i, Key(value).digit(d), same)
			}
		}
	}
}

func FuzzProducts(f *testing.F) {
	factor, numbers := factorOf(f, wide.FromInt(77))
	_, message := numbers.Multiply([]wide.Element{wide.FromInt(5)}, nil)
	f.Add(message)
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = factor.Multiply(len(data)/ProductSize, data)
		_, _ = NewFactor(wide.FromInt(7), make([]Key, FactorTransfers), data)
	})
}

func BenchmarkProducts(b *testing.B) {
	factor, numbers := factorOf(b, random(6).Element())
	x := make([]wide.Element, 28)
	random(7).Fill(x)
	var message []byte
	for b.Loop() {
		_, message = numbers.Multiply(x, message[:0])
		if _, err := factor.Multiply(len(x), message); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/28, "ns/product")
}

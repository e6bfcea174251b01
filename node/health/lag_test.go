package health

import (
	"strings"
	"testing"
)

func TestEqualsAreNoStragglers(t *testing.T) {
	for _, c := range []struct {
		seconds []float64 // of 100, for a, b and c
		want    string
	}{
		{[]float64{25, 24, 26}, ""},
		{[]float64{31, 22, 14}, ""},
		{[]float64{33, 30}, ""},
		{[]float64{9, 0, 0}, ""},
		{[]float64{20}, "a"},
		{[]float64{3, 20, 2}, "b"},
		{[]float64{12, 13, 45}, "c"},
		{[]float64{25, 25, 1}, ""},
		{[]float64{55, 60, 2}, "ba"},
		{[]float64{80, 80}, "ab"},
	} {
		w := &Waits{Total: 100, For: map[string]float64{}}
		for i, seconds := range c.seconds {
			w.For["abc"[i:i+1]] = seconds
		}
		if got := strings.Join(w.Stragglers(), ""); got != c.want {
			t.Errorf("%v: the stragglers are %q, want %q", c.seconds, got, c.want)
		}
	}
}

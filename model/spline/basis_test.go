package spline

import (
	"math"
	"testing"
)

// TestSplineAsR is splines::ns(x, knots, Boundary.knots), also beyond the ends.
func TestSplineAsR(t *testing.T) {
	for _, c := range []struct {
		places []float64
		values map[float64][]float64
	}{
		{[]float64{40, 58, 70, 85}, map[float64][]float64{
			20:   {0.3367480602778283, -0.942894568777919, 0.6061465085000911},
			40:   {0, 0, 0},
			45:   {-0.0767838358694726, 0.229398032615593, -0.1474701638243099},
			58:   {0.0423294745044324, 0.553477471387589, -0.3558069458920217},
			69.9: {0.5610136903845397, 0.353463472135909, -0.1033906124518615},
			85:   {-0.1490066225165562, 0.417218543046358, 0.7317880794701987},
			95:   {-0.9105960264900661, 0.549668874172185, 1.3609271523178808},
		}},
		{[]float64{2, 3, 5}, map[float64][]float64{
			1: {-0.592002778472894, 0.355201667083736}, 2.5: {0.283717000601148, -0.161896867027356},
			7: {-0.283064707354364, 2.369838824412618},
		}},
		{[]float64{2, 5}, map[float64][]float64{1: {-0.267261241912424}, 4: {0.534522483824849}, 7: {1.336306209562121}}},
		{[]float64{40, 50, 58, 70, 71, 85}, map[float64][]float64{
			60: {0.56990231990231988, 0.289309455976123, -0.0499419799732558, 0.107385581497986, -0.0555442662920618},
			95: {0, 0, -1.2123613312202852, 0.368462757527733, 1.8438985736925515},
		}},
	} {
		s := New(c.places...)
		for x, want := range c.values {
			if len(s.Columns) != len(want) {
				t.Fatalf("%v has %d columns, R has %d", c.places, len(s.Columns), len(want))
			}
			for j, w := range want {
				if got := s.Value(j, x); !(math.Abs(got-w) <= 1e-12) {
					t.Errorf("%v: column %d at %v is %v, R says %v", c.places, j+1, x, got, w)
				}
				if got := s.Value(j, x); !(math.Abs(got) <= s.Bound(x, x)) {
					t.Errorf("%v: %v at %v is more than %v", c.places, got, x, s.Bound(x, x))
				}
			}
		}
	}
}

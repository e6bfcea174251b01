package analysis

import (
	"math"
	"strings"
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
		s := newSplineBasis(c.places...)
		for x, want := range c.values {
			if len(s.columns) != len(want) {
				t.Fatalf("%v has %d columns, R has %d", c.places, len(s.columns), len(want))
			}
			for j, w := range want {
				if got := s.value(j, x); math.Abs(got-w) > 1e-12 {
					t.Errorf("%v: column %d at %v is %v, R says %v", c.places, j+1, x, got, w)
				}
				if got := s.value(j, x); math.Abs(got) > s.bound(x, x) {
					t.Errorf("%v: %v at %v is more than %v", c.places, got, x, s.bound(x, x))
				}
			}
		}
	}
}

// TestBendsAsR is anova() of models with splines::ns at these places.
func TestBendsAsR(t *testing.T) {
	dictionary, tables := hospitals(t, "ward")
	for text, want := range map[string][2]float64{ // the tests of any effect, and of a bent one
		"coxph(Surv(days, died) ~ ns(age, 3) + strata(hospital))": {64.94994317616465, 0.18306587373035654},
		"glm(died ~ ns(age, 3) + strata(hospital), binomial)":     {42.230700856075885, 0.7524755866913324},
		"lm(bmi ~ ns(log(months), 3))":                            {0.7706421538632967, 0.28425658472505044},
	} {
		a := ask(t, question(t, text, Context{Dictionary: dictionary, Exact: true}), tables)[0]
		near(t, text, a.Splines[0].Whole.Statistic, want[0], 1e-6*want[0])
		near(t, text, a.Splines[0].Bend.Statistic, want[1], 1e-6*want[0])
	}
}

// What has no knots has a straight line, and with an interaction there is no single curve.
func TestSplinesOfFewValues(t *testing.T) {
	dictionary, tables := hospitals(t, "ward")
	for text, want := range map[string]struct{ knots, curve int }{
		"lm(bmi ~ ns(visits, 6))": {3, 9}, "lm(bmi ~ ns(age))": {0, 10},
		"lm(bmi ~ ns(age, 3):sex)": {2, 0}, "lm(bmi ~ ns(age, 3)*sex)": {2, 10},
	} {
		a := ask(t, question(t, text, Context{Dictionary: dictionary, Exact: true}), tables)[0]
		if s := a.Splines[0]; a.Refused != "" || len(s.Knots) != want.knots || len(s.Curve) != want.curve {
			t.Errorf("%s: %s, %+v", text, a.Refused, s)
		}
	}
	for text, want := range map[string]string{
		"lm(bmi ~ ns(sex, 3))":                                             "column 10: sex is a category",
		"lm(bmi ~ ns(age, 3) + ns(age, 2))":                                "column 23: ns(age) is there twice",
		"lm(bmi ~ ns(age, knots = c(20, 50), Boundary.knots = c(30, 80)))": "column 10: the knots are different",
		"lm(bmi ~ ns(age, dg = 3))":                                        "column 21: (dg = 3) does not belong here",
		"lm(bmi ~ ns(age, Boundary.knots = 30))":                           "column 10: Boundary.knots are two numbers",
		"nnet(died ~ ns(age, 3))":                                          "column 13: nnet does not take ns(x, df): say where",
	} {
		if _, err := Ask(text, Context{Dictionary: dictionary}); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

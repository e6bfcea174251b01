package privacy

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// The values are those of Opacus's RDP accountant at the integer orders 2 to 256.
func TestComposeEqualsOpacus(t *testing.T) {
	for _, c := range []struct {
		q, multiplier float64
		steps         int
		epsilon       float64
	}{
		{0.128, 1, 160, 13.4147},
		{0.128, 2.5, 160, 3.2131},
		{0.01, 1.1, 10_000, 5.6543},
		{256. / 60_000, 0.8, 5000, 3.1389},
		{0.5, 8, 300, 5.2347},
		{1, 20, 100, 2.1680},
	} {
		whole := Charge{Steps: c.steps, Sampling: c.q, Multiplier: c.multiplier}
		half := Charge{Steps: c.steps / 2, Sampling: c.q, Multiplier: c.multiplier}
		for _, got := range []float64{Compose(1e-5, whole), Compose(1e-5, half, half)} {
			if !(math.Abs(got-c.epsilon) <= 5e-5) {
				t.Errorf("%+v: epsilon = %.5f", c, got)
			}
		}
	}

	if got, want := Compose(1e-5, Charge{Rho: 0.1}, Charge{Rho: 0.15}), Epsilon(0.25, 1e-5); got != want {
		t.Errorf("charges of rho alone come to %v, and by their own conversion to %v", got, want)
	}
	unsampled := Charge{Steps: 50, Sampling: 1, Multiplier: 20}
	if got := Compose(1e-5, unsampled, Charge{Rho: 50. / 800}); !(math.Abs(got-2.1680) <= 5e-5) {
		t.Errorf("a charge of rho counts otherwise than the same sums as steps: %v", got)
	}
}

// Everything that a training reveals is recomputed here from the integer sensitivities and the width of the noise.
func TestCalibratedSumsCostWhatIsCharged(t *testing.T) {
	const evaluations = 5
	for _, s := range []Settings{
		{Epsilon: 1, Rounds: 200, Noises: 2},
		{Epsilon: 3, Rounds: 160, Sampling: 0.128, Noises: 4, Setup: 0.1},
		{Epsilon: 8, Rounds: 5000, Sampling: 0.004, Noises: 1},
		{Epsilon: 0.3, Rounds: 10, Sampling: 1, Noises: 9},
	} {
		s.Delta = 1e-5
		m, err := Calibrate(s)
		require.NoError(t, err)
		less := m.Charge
		less.Multiplier -= 1. / multiplierGrid
		if !(Compose(s.Delta, m.Charge) <= s.Epsilon) || Compose(s.Delta, less) <= s.Epsilon {
			t.Errorf("%+v: %+v is not the least noise", s, m.Charge)
		}

		setup, err := m.SetupScale(1, 1)
		require.NoError(t, err)
		gradient, err := m.GradientScale(10_000)
		require.NoError(t, err)
		metrics, err := m.Metrics([][2]float64{{0, 1}, {0, 5}}, evaluations)
		require.NoError(t, err)

		multiplier := func(scale Scale) float64 { return Width * math.Sqrt(float64(s.Noises)) / float64(scale.Sensitivity) }
		rho := func(scale Scale) float64 { return 1 / (2 * multiplier(scale) * multiplier(scale)) }
		training := Charge{Rho: rho(setup), Steps: s.Rounds, Sampling: m.Sampling, Multiplier: multiplier(gradient)}
		test := Charge{Rho: rho(setup) + evaluations*rho(metrics.Scale)}
		for order := minOrder; order <= maxOrder; order++ {
			if charged := m.Charge.renyi(order); !(training.renyi(order) <= charged) || !(test.renyi(order) <= charged) {
				t.Fatalf("%+v, order %d: a training patient pays %v and a test patient %v, and %v is charged", s, order,
					training.renyi(order), test.renyi(order), charged)
			}
		}
	}
}

func TestCalibrateRefuses(t *testing.T) {
	for want, change := range map[string]func(*Settings){
		"sampling 1.5":         func(s *Settings) { s.Sampling = 1.5 },
		"sampling NaN":         func(s *Settings) { s.Sampling = math.NaN() },
		"clip -1":              func(s *Settings) { s.Clip = -1 },
		"no noise level keeps": func(s *Settings) { s.Epsilon = 0.01 },
		"no hospital's noise":  func(s *Settings) { s.Noises = 0 },
		"epsilon = NaN":        func(s *Settings) { s.Epsilon = math.NaN() },
	} {
		s := Settings{Epsilon: 1, Delta: 1e-5, Rounds: 100, Noises: 2}
		change(&s)
		if _, err := Calibrate(s); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", s, err, want)
		}
	}

	m, err := Calibrate(Settings{Epsilon: 0.1, Delta: 1e-5, Rounds: 100, Noises: 2})
	require.NoError(t, err)
	if _, err := m.GradientScale(100_000_000); err == nil {
		t.Error("a scale is accepted whose rounding exceeds its sensitivity")
	}
}

func TestPatientsAreSampledIndependently(t *testing.T) {
	const patients, draws, q = 50, 20_000, 0.2
	m := &SGD{Sampling: q}

	var together [patients][patients]float64
	var again, squares float64
	var previous []int
	for i := range draws {
		sample := m.Sample([32]byte{byte(i), byte(i >> 8)}, patients)
		for _, a := range sample {
			for _, b := range sample {
				together[a][b]++
			}
			if slices.Contains(previous, a) {
				again++
			}
		}
		squares += math.Pow(float64(len(sample))-q*patients, 2)
		previous = sample
	}

	for a := range patients {
		for b := range patients {
			p := q * q
			if a == b {
				p = q
			}
			if z := (together[a][b] - draws*p) / math.Sqrt(draws*p*(1-p)); !(math.Abs(z) <= 4.5) {
				t.Errorf("patients %d and %d are sampled together %v times: z = %.1f", a, b, together[a][b], z)
			}
		}
	}
	if variance := squares / draws; !(math.Abs(variance/(patients*q*(1-q))-1) <= 0.04) {
		t.Errorf("the size of a sample has the variance %v, which is not binomial", variance)
	}
	if rate := again / (draws * patients); !(math.Abs(rate-q*q) <= 0.001) {
		t.Errorf("a patient is in two successive samples at the rate %v", rate)
	}
	if all := (&SGD{Settings: Settings{Sampling: 1}}).Sample([32]byte{}, patients); len(all) != patients {
		t.Errorf("sampling = 1 draws %d of %d patients", len(all), patients)
	}
}

func distance(a, b []int64) float64 {
	square := 0.0
	for i := range a {
		square += math.Pow(float64(a[i]-b[i]), 2)
	}
	return math.Sqrt(square)
}

func TestOnePatientMovesASumByItsSensitivityAtMost(t *testing.T) {
	const length = 10_000
	scale, err := newScale(400, length, 2.5)
	require.NoError(t, err)
	random := rand.New(rand.NewPCG(1, 2))

	filled := func(x float64) []float64 { return slices.Repeat([]float64{x}, length) }
	others := map[string][]float64{"nobody": filled(0), "about to round up": filled(0.4999 / scale.unit), "saturated": filled(1e30)}
	for name, sum := range others {
		for _, x := range []float64{1e-3, 1, -1e100, 1e200, math.Inf(1), math.NaN(), random.Float64()} {
			with := slices.Clone(sum)
			scale.Add(with, filled(x))

			words := scale.Encode(with)
			if d := distance(words, scale.Encode(sum)); !(d <= float64(scale.Sensitivity)) {
				t.Errorf("%s, values of %v: the sum moves by %v of %d", name, x, d, scale.Sensitivity)
			}
			if slices.Max(words)+Most > scale.Limit() {
				t.Errorf("%s: no room for the noise", name)
			}
		}
	}
}

func TestMetricsAreClippedMeans(t *testing.T) {
	sgd, err := Calibrate(Settings{Epsilon: 8, Delta: 1e-5, Rounds: 100, Noises: 4})
	require.NoError(t, err)
	m, err := sgd.Metrics([][2]float64{{0, 1}, {-2, 6}, {0, 1}}, 2)
	require.NoError(t, err)

	sum := make([]float64, m.Length)
	for range 500 {
		m.AddPatient(sum, []float64{1, 100, math.NaN()})
		m.AddPatient(sum, []float64{0.5, 0, math.NaN()})
	}
	means, patients := m.Means(m.Encode(sum), 5)
	if patients != 1000 || math.Abs(means[0]-0.75) > 1e-6 || math.Abs(means[1]-3) > 1e-6 || !math.IsNaN(means[2]) {
		t.Errorf("means %v of %d patients", means, patients)
	}

	with := slices.Clone(sum)
	m.AddPatient(with, []float64{math.Inf(1), -1e9, 7})
	if d := distance(m.Encode(with), m.Encode(sum)); !(d <= float64(m.Sensitivity) && d >= 0.99*float64(m.Sensitivity)) {
		t.Errorf("an extreme patient moves the sum by %v of %d", d, m.Sensitivity)
	}
}

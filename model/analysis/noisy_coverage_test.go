package analysis

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"gonum.org/v1/gonum/stat/distuv"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis/internal/dp"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/privacy"
	"consilium/model/table"
)

// finitePopulation has finitely many kinds of patients. A sample is a count for each kind, so a simulated study costs the same at
// any size.
type finitePopulation struct {
	name          string
	text          string
	kinds         *table.Table
	probabilities []float64
	truth         []float64
}

func newPopulation(name, text string, outcome table.Variable) *finitePopulation {
	yesNo := func(name string) table.Variable {
		return table.Variable{Name: name, Range: [2]float64{0, 1}, Step: 1, Levels: []string{"no", "yes"}}
	}
	d := &table.Dictionary{Variables: []table.Variable{numeric("age", 18, 110, 1), yesNo("male"), yesNo("shock"), outcome}}
	return &finitePopulation{name: name, text: text, kinds: &table.Table{Dictionary: d, Columns: map[string][]float64{}}}
}

// fill adds every combination of five ages around 65, of sex, of shock in 15 %, and of the outcomes.
func (p *finitePopulation) fill(outcomes func(age, male, shock float64) (values, probabilities []float64)) {
	for a, ageShare := range []float64{1. / 16, 4. / 16, 6. / 16, 4. / 16, 1. / 16} {
		for cell := range 4 {
			age := float64(41 + 12*a)
			male := float64(cell % 2)
			shock := float64(cell / 2)
			values, probabilities := outcomes(age, male, shock)
			for i, y := range values {
				for name, x := range map[string]float64{"age": age, "male": male, "shock": shock, "y": y} {
					p.kinds.Columns[name] = append(p.kinds.Columns[name], x)
				}
				p.kinds.Rows++
				p.probabilities = append(p.probabilities, ageShare/2*(0.85-0.7*shock)*probabilities[i])
			}
		}
	}
}

// logisticPopulation has the given rate of events and odds ratio of shock.
func logisticPopulation(rate, oddsRatio float64) (p *finitePopulation) {
	low, high := -15.0, 5.0
	for range 30 {
		p = newPopulation(fmt.Sprintf("%g %% events, odds ratio %g", 100*rate, oddsRatio), "glm(y ~ age + male + shock, binomial)",
			numeric("y", 0, 1, 1))
		p.truth = []float64{(low + high) / 2, 0.05, 0.2, math.Log(oddsRatio)}
		p.fill(func(age, male, shock float64) (_, _ []float64) {
			risk := 1 / (1 + math.Exp(-p.truth[0]-p.truth[1]*age-p.truth[2]*male-p.truth[3]*shock))
			return []float64{0, 1}, []float64{1 - risk, risk}
		})

		events := 0.0
		for i, y := range p.kinds.Columns["y"] {
			events += y * p.probabilities[i]
		}
		if events > rate {
			high = p.truth[0]
		} else {
			low = p.truth[0]
		}
	}
	return p
}

// linearPopulation has an outcome whose mean is linear, times a log-normal error. So the outcome is skewed, and its variance grows
// with its mean, as that of a length of stay does.
func linearPopulation(sigma float64) *finitePopulation {
	p := newPopulation(fmt.Sprintf("log-normal outcome, sigma %g", sigma), "lm(y ~ age + male + shock)", numeric("y", 0, 1000, 0))
	p.truth = []float64{1, 0.05, 0.5, 3}

	var errors, shares []float64
	for z := -3.0; z <= 4.5; z += 0.375 {
		errors = append(errors, math.Exp(sigma*z))
		shares = append(shares, math.Exp(-z*z/2))
	}
	shares = num.Multiple(1/num.Sum(shares), shares)
	mean := 0.0
	for i, e := range errors {
		mean += e * shares[i]
	}

	p.fill(func(age, male, shock float64) (_, _ []float64) {
		return num.Multiple((p.truth[0]+p.truth[1]*age+p.truth[2]*male+p.truth[3]*shock)/mean, errors), shares
	})
	return p
}

// sample draws the multinomial counts of n patients.
func (p *finitePopulation) sample(r *rand.Rand, n float64) []float64 {
	counts := make([]float64, len(p.probabilities))
	rest := 1.0
	for i, share := range p.probabilities {
		counts[i] = n
		if n > 0 && share < rest*(1-1e-9) {
			counts[i] = distuv.Binomial{N: n, P: share / rest, Src: r}.Rand()
		}
		n -= counts[i]
		rest -= share
	}
	return counts
}

// study answers the question for a sample, with the noise of four hospitals of which one may collude. It also returns the share
// of the budget that was spent.
func (p *finitePopulation) study(b dp.Mechanism, r *rand.Rand, counts []float64, rho float64) (a Answer, spent float64) {
	known := engine.State{}
	for s := b.Sum(known); s != nil; s = b.Sum(known) {
		sd := s.Sensitivity * math.Sqrt(4.0/3/(2*rho*s.Share))
		values := make([]float64, s.Length)
		kind := 0
		s.Each(p.kinds, func(vector []float64) {
			for i, x := range vector {
				values[i] += counts[kind] * x
			}
			kind++
		})
		for i := range values {
			values[i] += sd * r.NormFloat64()
		}
		known = b.Learn(known, values, sd)
		spent += s.Share
	}
	return b.Result(known), spent
}

// coverage simulates studies, and returns how many were answered and, for each coefficient, how many intervals held the truth.
func (p *finitePopulation) coverage(t *testing.T, n, epsilon float64, studies int) (answered float64, covered []float64) {
	t.Helper()
	b, err := question(t, p.text, Context{Dictionary: p.kinds.Dictionary}).bounded()
	require.NoError(t, err)

	r := rand.New(rand.NewPCG(uint64(n*epsilon), math.Float64bits(p.probabilities[0]*1e3)>>32))
	covered = make([]float64, len(p.truth))
	rho := privacy.Rho(epsilon, 1e-5)
	for range studies {
		a, spent := p.study(b, r, p.sample(r, n), rho)
		if !(spent <= 1+1e-12) {
			t.Fatalf("%s: the sums cost %v of the budget", p.name, spent)
		}
		answered += num.Indicator(a.Refused == "")
		for i, term := range a.Terms {
			covered[i] += num.Indicator(float64(term.ConfLow) <= p.truth[i] && p.truth[i] <= float64(term.ConfHigh))
		}
	}
	return answered, covered
}

// TestCoverageWithNoise checks that every coefficient's 95 % confidence interval covers the truth in at least 92 % of the answered
// studies. A cell of the grid fails if it is below that by more than chance explains.
func TestCoverageWithNoise(t *testing.T) {
	long.SkipIfShort(t)

	populations := []*finitePopulation{logisticPopulation(0.03, 12), logisticPopulation(0.1, 4.5), linearPopulation(1)}
	sizes := []float64{1000, 20_000}
	epsilons := []float64{2.3}
	studies := 100
	if long.Run() {
		populations = []*finitePopulation{linearPopulation(0.1), linearPopulation(0.5), linearPopulation(1)}
		for _, rate := range []float64{0.03, 0.1, 0.25, 0.5} {
			for _, oddsRatio := range []float64{1.5, 4.5, 12} {
				populations = append(populations, logisticPopulation(rate, oddsRatio))
			}
		}
		sizes = []float64{200, 500, 1000, 2000, 5000, 20_000}
		epsilons = []float64{1, 2.3, 8}
		studies = 1000
	}

	takes := long.Thin(t, 5)
	for _, p := range populations {
		if !takes() {
			continue
		}

		allAnswered := 0.0
		allCovered := make([]float64, len(p.truth))
		for _, epsilon := range epsilons {
			line := ""
			for _, n := range sizes {
				answered, covered := p.coverage(t, n, epsilon, studies)
				least := slices.Min(covered)
				line += fmt.Sprintf(" | %5.0f: %4.0f %5.1f", n, answered, 100*least/answered)
				if answered > 0 && (distuv.Binomial{N: answered, P: 0.92}).CDF(least) < 0.02 {
					t.Errorf("%s, %v patients, epsilon %v: of %v answers %v cover the truth", p.name, n, epsilon, answered, covered)
				}

				allAnswered += answered
				for i := range covered {
					allCovered[i] += covered[i]
				}
			}
			t.Logf("epsilon %3v, patients: answers, least coverage%s", epsilon, line)
		}

		t.Logf("%s: %v answers, coverage %.1f", p.name, allAnswered, num.Multiple(100/allAnswered, allCovered))
		if allAnswered == 0 || long.Run() && slices.Min(allCovered) < 0.92*allAnswered {
			t.Errorf("%s: of %v answers %v cover the truth", p.name, allAnswered, allCovered)
		}
	}
}

func TestOrdinaryRegressionsWithNoiseAreAnswered(t *testing.T) {
	long.SkipIfShort(t)

	for _, oddsRatio := range []float64{1.5, 12} {
		if answered, _ := logisticPopulation(0.1, oddsRatio).coverage(t, 5000, 2.3, 100); !(answered >= 95) {
			t.Errorf("odds ratio %v: %v of 100 studies of 5,000 patients are answered", oddsRatio, answered)
		}
	}
}

// TestSmallSamplesAreRefusedAfterTheCount checks that a hopeless question reveals and costs nothing but a noisy count.
func TestSmallSamplesAreRefusedAfterTheCount(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for _, p := range []*finitePopulation{logisticPopulation(0.1, 1.5), linearPopulation(0.5)} {
		b, err := question(t, p.text, Context{Dictionary: p.kinds.Dictionary}).bounded()
		require.NoError(t, err)

		a, spent := p.study(b, r, p.sample(r, 200), 1)
		if a.Refused == "" || spent != dp.CountShare {
			t.Errorf("%s: 200 patients cost %v of the budget, and are refused with %q", p.name, spent, a.Refused)
		}
	}
}

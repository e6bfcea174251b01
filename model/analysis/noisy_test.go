package analysis

import (
	"crypto/sha256"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/privacy"
	"consilium/model/table"
)

// oneRegression is ρ of a regression of which a home's budget of ε = 8 pays ten.
var oneRegression = privacy.Rho(8, 1e-5) / 10

// askNoisy answers questions with noise, as hospitals do; each adds its own.
func askNoisy(t testing.TB, noise Noise, tables []*table.Table, seed uint64, questions ...*Question) []Answer {
	t.Helper()
	n, err := Together(questions).WithNoise(noise)
	require.NoError(t, err)
	known := Known{}
	for len(n.Next(known)) > 0 {
		state, err := known.MarshalBinary()
		require.NoError(t, err)
		var sum []int64
		for i, rows := range tables {
			part := n.Add(known, rows)
			privacy.AddNoise(part, sha256.Sum256(binary.BigEndian.AppendUint64(state, seed<<8+uint64(i))))
			if sum == nil {
				sum = make([]int64, len(part))
			}
			for j, x := range part {
				sum[j] += x
			}
		}
		known, err = n.Take(known, sum)
		require.NoError(t, err)
	}
	return n.Answer(known)
}

// simulated are patients of several hospitals: ten numbers and levels, and an outcome with known coefficients.
func simulated(r *rand.Rand, patients, hospitals int, base float64, linear bool) (d *table.Dictionary, tables []*table.Table,
	truth []float64) {
	d = &table.Dictionary{Variables: []table.Variable{{Name: "y", Range: [2]float64{0, 1}, Step: 1}}}
	if linear {
		d.Variables[0] = numeric("y", -10, 10, 0)
	}
	truth = []float64{base}
	for j := range 10 {
		v := numeric(string(rune('a'+j)), -8, 8, 0)
		if j >= 7 {
			v = table.Variable{Name: string(rune('a' + j)), Range: [2]float64{0, 1}, Step: 1, Levels: []string{"no", "yes"}}
		}
		d.Variables = append(d.Variables, v)
		truth = append(truth, float64(j%4-1)*0.15)
	}
	for range hospitals {
		rows := &table.Table{Dictionary: d, Rows: patients / hospitals, Columns: map[string][]float64{}}
		for range rows.Rows {
			score := base
			common := r.NormFloat64()
			for j, v := range d.Variables[1:] {
				x := num.Indicator(r.Float64() < 0.4)
				if v.Levels == nil {
					x = 0.3*common + r.NormFloat64()
				}
				score += truth[1+j] * x
				rows.Columns[v.Name] = append(rows.Columns[v.Name], x)
			}
			y := score + r.NormFloat64()
			if !linear {
				y = num.Indicator(r.Float64() < 1/(1+math.Exp(-score)))
			}
			rows.Columns["y"] = append(rows.Columns["y"], y)
		}
		tables = append(tables, rows)
	}
	return d, tables, truth
}

// TestIntervalsWithNoiseAreHonest: with ten covariates and the real noise, 95 % intervals cover the true coefficients, and
// are not much wider than without noise.
func TestIntervalsWithNoiseAreHonest(t *testing.T) {
	long.SkipIfShort(t)

	// so few seeds tell the share to 3 %
	seeds := long.Size(20, 200, 1000)
	least := 0.89
	if long.Run() {
		least = 0.93
	}
	takes := long.Some(t, 3)
	for _, c := range []struct {
		name   string
		text   string
		base   float64 // of the score: how many have the event
		linear bool
		wider  float64 // intervals may be
	}{
		{"half", "glm(y ~ a + b + c + d + e + f + g + h + i + j, binomial)", -0.05, false, 0.08},
		{"a tenth", "glm(y ~ a + b + c + d + e + f + g + h + i + j, binomial)", -2.4, false, 0.19},
		{"linear", "lm(y ~ a + b + c + d + e + f + g + h + i + j)", 1, true, 0.48},
	} {
		if !takes() {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			inside := 0
			all := 0
			refused := 0
			wider := 0.0
			for seed := range seeds {
				d, tables, truth := simulated(rand.New(rand.NewPCG(uint64(seed), 1)), 5000, 4, c.base, c.linear)
				q := question(t, c.text, Context{Dictionary: d})
				a := askNoisy(t, Noise{Cost: oneRegression, Certain: 3, Hospitals: 4}, tables, uint64(seed), q)[0]
				if a.Refused != "" {
					if refused++; 100*refused > seeds {
						t.Fatalf("more than 1 %% are refused, such as seed %d: %s", seed, a.Refused)
					}
					continue
				}

				exact := ask(t, Together{question(t, c.text, Context{Dictionary: d})}, tables)[0]
				for i, term := range a.Terms {
					all++
					inside += int(num.Indicator(float64(term.ConfLow) <= truth[i] && truth[i] <= float64(term.ConfHigh)))
					wider += float64(term.StdError/exact.Terms[i].StdError) - 1
				}
			}
			share := float64(inside) / float64(all)
			wide := wider / float64(all)
			t.Logf("%d refused; %.1f %% of %d are in their interval, which is %.1f %% wider", refused, 100*share, all, 100*wide)
			if !(share >= least) || !(wide <= c.wider) {
				t.Errorf("it should be 95 %%, and at most %.0f %% wider", 100*c.wider)
			}
		})
	}
}

// everySum are questions with every kind of sum.
var everySum = []string{
	"table(h, i)", "survfit(Surv(time, i) ~ h)", "table1(a + b + h + j ~ i)", "lm(a ~ b + h*c)", "glm(i ~ a*b + h, binomial)",
}

// TestNobodyAddsMoreThanTheBound: whatever a patient's values are, his vector is at most as long as the noise hides. So
// removing any patient changes a sum by no more.
func TestNobodyAddsMoreThanTheBound(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	d, tables, _ := simulated(r, 400, 4, 0, false)
	d.Variables = append(d.Variables, numeric("time", 0, 100, 1))
	for _, rows := range tables {
		for i := range rows.Rows {
			rows.Columns["time"] = append(rows.Columns["time"], math.Floor(100*r.Float64()))
			if i%7 == 0 { // beyond their range, where a dictionary allows it
				rows.Columns["a"][i] *= 100
			}
		}
	}
	for _, text := range everySum {
		q := question(t, text, Context{Dictionary: d})
		b, err := q.bounded()
		require.NoError(t, err)
		seen := 0.0
		n, err := Together{q}.WithNoise(Noise{Cost: 1, Certain: 3, Hospitals: 4})
		require.NoError(t, err)
		known := Known{}
		for len(n.Next(known)) > 0 {
			s := b.Sum(engine.State(known).Part("0"))
			sum := make([]int64, s.Length)
			for _, rows := range tables {
				s.Each(q.usable(rows), func(vector []float64) {
					square := 0.0
					for _, x := range vector {
						square += x * x
					}
					seen = max(seen, math.Sqrt(square)/s.Sensitivity)
					if len(vector) != s.Length ||
						!(math.Sqrt(square) <= s.Sensitivity*(1+1e-12)) {
						t.Fatalf("%s: a vector of %d numbers is %.3f long, and at most %.3f is right", text, len(vector),
							math.Sqrt(square), s.Sensitivity)
					}
				})
				for j, x := range n.Add(known, rows) {
					sum[j] += x
				}
			}
			known, err = n.Take(known, sum)
			require.NoError(t, err)
		}
		if !(seen >= 0.5) {
			t.Errorf("%s: nobody comes near the limit, so there is more noise than patients need", text)
		}
	}
}

// TestNothingIsLeftOutWithNoise: what a question asks for and noise cannot give is refused, and never silently ignored.
func TestNothingIsLeftOutWithNoise(t *testing.T) {
	d, _, _ := simulated(rand.New(rand.NewPCG(1, 1)), 40, 4, 0, false)
	d.Variables = append(d.Variables, numeric("time", 0, 100, 1), numeric("weight", 0, 5, 0.1),
		table.Variable{Name: "cause", Range: [2]float64{0, 2}, Levels: []string{"none", "relapse", "died"}})
	for _, text := range []string{
		"glm(h ~ a, binomial, robust = TRUE)", "glm(h ~ a, binomial, cluster = i)", "glm(h ~ a, binomial, weights = weight)",
		"lm(a ~ b + strata(hospital))", "survfit(Surv(time, cause) ~ h)", "survfit(Surv(time, i) ~ h + strata(hospital))",
		"table(h, i, strata(hospital))", "polr(cause ~ a)",
	} {
		if _, err := (Together{question(t, text, Context{Dictionary: d})}).WithNoise(Noise{}); err == nil {
			t.Errorf("%s is answered with noise as if it asked for less", text)
		}
	}
}

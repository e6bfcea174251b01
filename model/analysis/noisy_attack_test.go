package analysis

import (
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis/internal/num"
	"consilium/model/privacy"
	"consilium/model/table"
)

// attack asks questions that tell one patient's value to somebody who knows all others, in one study after the other.
type attack struct {
	name    string
	studies [][]string
}

var attacks = []attack{
	{"a fourth category, from tables and a regression", [][]string{{
		"table(sex, smoker)", "table(sex, arm)", "table(sex, secret)", "table(smoker, arm)", "table(smoker, secret)", "table(arm, secret)",
		"glm(secret ~ sex + smoker + arm, binomial)"}}},
	{"a condition written as arithmetic", [][]string{{"table(only, secret)"}}},
	{"labels that differ in one patient", [][]string{{"table(marked, secret)", "table(others, secret)"}}},
	{"two studies that differ in one patient", [][]string{
		{"glm(secret ~ sex + arm, binomial)"}, {"glm(secret ~ sex + arm + lab, binomial)"}}},
}

// TestAttacksWithNoise: with exact answers, somebody who knows all but one value of one patient reads that value. With
// noise he is right no more often than the account says.
func TestAttacksWithNoise(t *testing.T) {
	long.SkipIfShort(t)

	const seeds = 200
	epsilons := []float64{1}
	if long.Run() {
		epsilons = append(epsilons, 4)
	}
	for _, a := range attacks {
		t.Run(a.name, func(t *testing.T) {
			for _, epsilon := range epsilons {
				cost := privacy.Rho(epsilon, 1e-5)
				right := 0
				for seed := range uint64(seeds) {
					if a.carryOut(t, seed, Noise{Cost: cost, Certain: 3, Hospitals: 3}, true) {
						right++
					}
				}
				// A changed value can cost four times ρ. These attacks are held to twice, the cost of moving between two cells.
				most := privacy.Recognised(2*cost*float64(len(a.studies))) / 100
				t.Logf("epsilon = %v: right in %d of %d, and %.0f are promised", epsilon, right, seeds, most*seeds)
				if !(float64(right) <= seeds*most+5*math.Sqrt(seeds*most*(1-most))) {
					t.Errorf("epsilon = %v: right in %d of %d, and %.0f are promised", epsilon, right, seeds, most*seeds)
				}
			}
			for seed := range uint64(20) {
				if !a.carryOut(t, seed, Noise{Cost: 1, Certain: 3, Hospitals: 3}, false) {
					t.Fatalf("seed %d: without noise the attack is wrong", seed)
				}
			}
		})
	}
}

// carryOut tells whether the value is found. It is drawn by lot, and all that opens is compared with what would open for
// either value.
func (a attack) carryOut(t *testing.T, seed uint64, noise Noise, hides bool) bool {
	t.Helper()
	r := rand.New(rand.NewPCG(seed, 5))
	d, truth := victims(r)
	value := float64(r.IntN(2))
	evidence := 0.0
	candidates := [2]*table.Table{with(truth, value), with(truth, 1-value)}
	for number, texts := range a.studies {
		var asked Together
		for _, text := range texts {
			asked = append(asked, question(t, text, Context{Dictionary: d}))
		}
		n, err := asked.WithNoise(noise)
		require.NoError(t, err)
		for known := (Known{}); len(n.Next(known)) > 0; {
			sum := n.Add(known, candidates[0])
			other := n.Add(known, candidates[1])
			right := slices.Clone(sum)
			for i := range noise.Certain {
				if hides {
					of := []byte{byte(number), byte(i), byte(len(known))}
					privacy.AddNoise(sum, sha256.Sum256(binary.BigEndian.AppendUint64(of, seed)))
				}
			}
			for i, x := range sum {
				evidence += float64(x-other[i])*float64(x-other[i]) - float64(x-right[i])*float64(x-right[i])
			}
			known, err = n.Take(known, sum)
			require.NoError(t, err)
		}
	}
	return evidence > 0
}

// victims are patients of whom the first is the only one of 28.
func victims(r *rand.Rand) (*table.Dictionary, *table.Table) {
	d := &table.Dictionary{}
	rows := &table.Table{Rows: 400, Columns: map[string][]float64{}}
	for _, name := range []string{"sex", "smoker", "arm", "secret", "only", "marked", "others"} {
		d.Variables = append(d.Variables, table.Variable{Name: name, Range: [2]float64{0, 1}, Levels: []string{"no", "yes"}})
		for i := range rows.Rows {
			x := num.Indicator(r.Float64() < 0.5)
			switch name {
			case "only": // (age - 28) * (lab - 90) * (lab - 91) == 0, for example
				x = num.Indicator(i == 0)
			case "marked":
				x = num.Indicator(i < 200)
			case "others": // all of these but one
				x = num.Indicator(0 < i && i < 200)
			}
			rows.Columns[name] = append(rows.Columns[name], x)
		}
	}
	d.Variables = append(d.Variables, numeric("lab", 0, 10, 0))
	for i := range rows.Rows {
		x := 10 * r.Float64()
		if i == 0 {
			x = math.NaN() // so that the second study is not about him
		}
		rows.Columns["lab"] = append(rows.Columns["lab"], x)
	}
	rows.Dictionary = d
	return d, rows
}

// with is the table where the first patient has this secret.
func with(rows *table.Table, secret float64) *table.Table {
	changed := *rows
	changed.Columns = maps.Clone(rows.Columns)
	changed.Columns["secret"] = slices.Clone(rows.Columns["secret"])
	changed.Columns["secret"][0] = secret
	return &changed
}

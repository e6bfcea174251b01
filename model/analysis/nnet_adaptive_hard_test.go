package analysis

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/model/analysis/internal/num"
	"consilium/model/curve"
	"consilium/model/table"
)

// hardCohort is a table on which a private model may go wrong. Its inputs begin as independent normal numbers.
type hardCohort struct {
	name                string
	patients, hospitals int
	inputs              int
	flags               []float64 // the shares of the first inputs, which are 0 or 1
	isCurved            bool      // only a network can predict it

	// logOdds may change the inputs. usual is the effect of three of them, and place runs from 0 for the first hospital to 1 for the last.
	logOdds func(x []float64, usual, place float64) float64
	probe   func(x []float64) bool // selects the patients whose mean risk is judged; nil for all

	lostAUC, riskError float64 // at most, beside the true risks
}

// draw returns a hospital's patients, or with a negative place those of all. The columns truth and probe describe each.
func (c hardCohort) draw(d *table.Dictionary, random *rand.Rand, patients int, place float64) *table.Table {
	rows := &table.Table{Dictionary: d, Rows: patients, Columns: map[string][]float64{}}
	add := func(name string, x float64) { rows.Columns[name] = append(rows.Columns[name], x) }
	for row := range patients {
		x := make([]float64, c.inputs)
		for j := range x {
			if x[j] = random.NormFloat64(); j < len(c.flags) {
				x[j] = math.Floor(c.flags[j] + random.Float64())
			}
		}
		own := place
		if place < 0 {
			own = float64(row%c.hospitals) / float64(c.hospitals-1)
		}

		risk := model.Sigmoid(c.logOdds(x, 0.8*x[2]+0.5*x[3]-0.4*x[4], own))
		add("truth", risk)
		add("probe", num.Indicator(c.probe == nil || c.probe(x)))
		add("died", math.Floor(risk+random.Float64()))
		for j, value := range x {
			if j >= len(c.flags) && (j > 0 || c.probe == nil) { // a probed first input keeps its own scale
				value = 50 + 10*value
			}
			add(fmt.Sprint("x", j), value)
		}
	}
	return rows
}

// measure returns the means over some tables of the AUC that the model loses, and of the error in the probe's mean risk.
func (c hardCohort) measure(t *testing.T, seeds int) (lostAUC, riskError float64) {
	text := "[variable]\ndied = { levels = ['no', 'yes'] }\n"
	for j := range c.inputs {
		kind := "range = [-4294967296, 4294967296]"
		if j < len(c.flags) {
			kind = "levels = ['no', 'yes']"
		}
		text += fmt.Sprintf("x%d = { %s }\n", j, kind)
	}
	d, err := table.ParseDictionary([]byte(text))
	require.NoError(t, err)

	call := "nnet(died ~ ., adaptive = TRUE, revision = 6)"
	if c.isCurved {
		call = "nnet(died ~ ., adaptive = TRUE, revision = 6, hidden = 8)"
	}
	n := privateNetwork(t, d, call, 3, c.hospitals)
	random := rand.New(rand.NewPCG(1, 2))
	outside := c.draw(d, random, 10_000, -1)
	truth, probe := outside.Columns["truth"], outside.Columns["probe"]
	auc := func(risks []float64) float64 {
		return curve.MeasureAUC("auc", risks, outside.Columns["died"], 0)[0].Estimate
	}

	for seed := range seeds {
		var tables []*table.Table
		for h := range c.hospitals {
			tables = append(tables, c.draw(d, random, c.patients/c.hospitals, float64(h)/float64(c.hospitals-1)))
		}
		a := n.questions.Answer(trainWithNoise(t, n, tables, uint64(seed), nil))[0]
		if a.Model == nil {
			t.Fatalf("%s: %s", c.name, a.Refused)
		}

		risks := a.Model.Predict(outside)
		lostAUC += (auc(truth) - auc(risks)) / float64(seeds)
		for i, isProbed := range probe {
			riskError += isProbed * (risks[i] - truth[i]) / num.Sum(probe) / float64(seeds)
		}
	}
	return lostAUC, riskError
}

func hardCohorts() []hardCohort {
	type logOdds = func(x []float64, usual, place float64) float64
	plain := func(mean float64) logOdds { return func(_ []float64, usual, _ float64) float64 { return usual + mean } }
	xor := func(x []float64, usual, _ float64) float64 { return 4*math.Abs(x[0]-x[1]) - 2 + usual/2 }
	product := func(x []float64, usual, _ float64) float64 { return 2*x[0]*x[1] + usual/2 - 1 }
	rare := func(x []float64, usual, _ float64) float64 { return usual - 2.5 + 3*x[0] }
	unequal := func(_ []float64, usual, place float64) float64 { return usual - 4 + 4*place }
	above := func(limit float64) func([]float64) bool { return func(x []float64) bool { return x[0] > limit } }

	// The second input is unrelated to the outcome, and measures the error in the first.
	suppressor := func(correlation float64) logOdds {
		return func(x []float64, usual, _ float64) float64 {
			signal := x[0]
			x[0] = correlation*x[1] + math.Sqrt(1-correlation*correlation)*signal
			return 1.5*signal + usual/2 - 1
		}
	}
	// The risk rises with the logarithm, as for troponin.
	skewed := func(x []float64, usual, _ float64) float64 {
		x[0] = math.Exp(1.5 * x[0])
		return 0.8*math.Log(x[0]) + usual/2 - 2
	}
	// The risk rises with the value, as for lactate.
	tail := func(x []float64, usual, _ float64) float64 {
		x[0] = math.Exp(0.7 * x[0])
		return 0.6*x[0] + usual/2 - 3.5
	}

	halves := []float64{0.5, 0.5}
	return []hardCohort{
		{"plain", 2000, 4, 10, nil, false, plain(-1.5), nil, 0.02, 0.02},
		{"three hospitals", 2000, 3, 10, nil, false, plain(-1.5), nil, 0.02, 0.02},
		{"ten hospitals", 2000, 10, 10, nil, false, plain(-1.5), nil, 0.02, 0.02},
		{"xor", 2000, 4, 10, halves, true, xor, nil, 0.02, 0.02},
		{"xor among many", 2000, 4, 25, halves, true, xor, nil, 0.03, 0.02},
		{"xor among many", 20000, 4, 25, halves, true, xor, nil, 0.01, 0.01},
		{"product", 2000, 4, 10, nil, true, product, nil, 0.03, 0.02},
		{"product among many", 2000, 4, 25, nil, true, product, nil, 0.26, 0.02}, // the search often misses it
		{"product among many", 20000, 4, 25, nil, true, product, nil, 0.02, 0.01},
		{"suppressor", 2000, 4, 10, nil, false, suppressor(0.8), nil, 0.02, 0.02},
		{"close suppressor", 2000, 4, 10, nil, false, suppressor(0.95), nil, 0.03, 0.02},
		{"close suppressor", 20000, 4, 10, nil, false, suppressor(0.95), nil, 0.01, 0.01},
		{"rare level", 2000, 4, 10, []float64{0.02}, false, rare, above(0), 0.03, 0.4}, // the survey can miss it
		{"rare level", 5000, 4, 10, []float64{0.02}, false, rare, above(0), 0.02, 0.15},
		{"rarer level", 20000, 4, 10, []float64{0.008}, false, rare, above(0), 0.02, 0.15},
		{"rare events", 20000, 4, 10, nil, false, plain(-5.1), nil, 0.03, 0.003},
		{"skewed", 2000, 4, 10, nil, false, skewed, above(11.7), 0.04, 0.2},
		{"long tail", 2000, 4, 10, nil, false, tail, above(5), 0.04, 0.2},
		{"long tail", 20000, 4, 10, nil, false, tail, above(5), 0.01, 0.15},
		{"unequal risks", 2000, 4, 10, nil, false, unequal, nil, 0.22, 0.02}, // no input tells the hospital
	}
}

func TestAdaptiveModelsOnHardTables(t *testing.T) {
	long.SkipIfShort(t)
	const seeds = 4
	cohorts := hardCohorts()
	if !long.Run() {
		cohorts = slices.DeleteFunc(cohorts, func(c hardCohort) bool { return c.patients > 5000 || c.inputs > 10 || c.hospitals != 4 })
	}

	for _, c := range cohorts {
		lostAUC, riskError := c.measure(t, seeds)
		t.Logf("%s, %d patients: the AUC is %.3f below the truth's, and the risk off by %+.3f", c.name, c.patients, lostAUC, riskError)
		if !(lostAUC <= c.lostAUC) || !(math.Abs(riskError) <= c.riskError) {
			t.Errorf("%s, %d patients: want at most %v and %v", c.name, c.patients, c.lostAUC, c.riskError)
		}
	}
}

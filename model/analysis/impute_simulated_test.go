package analysis

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/disclosure"
	"consilium/model/table"
)

var simulatedStudy = &table.Dictionary{Variables: []table.Variable{
	numeric("x", -20, 20, 0), numeric("z", -20, 20, 0), levels("g", "a", "b", "c"), numeric("y", -20, 20, 0),
}}

// truth is what the simulated studies are drawn from.
var truth = map[string]float64{"(Intercept)": 0, "x": 0.5, "z": 0.5, "gb": 0.3, "gc": -0.6}

const (
	studies       = 80
	simulatedFile = "testdata/simulated.json" // what R answers; simulated.R makes it
)

// simulate draws three hospitals with 100 patients each. Whoever has a high outcome lacks x more often, so that complete cases are
// wrong, and most of the gaps are at the first hospital.
func simulate(study int) (tables []*table.Table) {
	random := rand.New(rand.NewPCG(uint64(study), 36))
	round := func(x float64) float64 { return math.Round(1000*x) / 1000 }
	for h := range 3 {
		t := &table.Table{Dictionary: simulatedStudy, Rows: 100, Columns: map[string][]float64{}}
		t.Secrets = disclosure.Secrets{Key: fmt.Append(nil, study, h)}
		for range t.Rows {
			g := float64(random.IntN(3))
			z := random.NormFloat64()
			x := 0.4*z + 0.3*g + random.NormFloat64()
			y := 0.5*x + 0.5*z + []float64{0, 0.3, -0.6}[int(g)] + random.NormFloat64()
			lacking := []float64{0.5, 0.25, 0.1}[h]
			if y > 0 {
				lacking *= 1.5
			}
			if random.Float64() < lacking {
				x = math.NaN()
			}
			for name, value := range map[string]float64{"x": round(x), "z": round(z), "g": g, "y": round(y)} {
				t.Columns[name] = append(t.Columns[name], value)
			}
		}
		tables = append(tables, t)
	}
	return tables
}

// writeSimulated writes the studies as tables for R.
func writeSimulated(t *testing.T, dir string) {
	t.Helper()
	for study := range studies {
		var b strings.Builder
		b.WriteString("x,z,g,y\n")
		for _, rows := range simulate(study) {
			for i := range rows.Rows {
				for j, v := range simulatedStudy.Variables {
					x := rows.Columns[v.Name][i]
					text := fmt.Sprint(x)
					if math.IsNaN(x) {
						text = ""
					} else if v.Levels != nil {
						text = v.Levels[int(x)]
					}
					b.WriteString(text + map[bool]string{true: "\n", false: ","}[j == len(simulatedStudy.Variables)-1])
				}
			}
		}
		require.NoError(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("%02d.csv", study)), []byte(b.String()), 0o600))
	}
}

// TestSimulatedStudiesAsR: over many studies imputation is right on average, as R's is, and so are its intervals.
func TestSimulatedStudiesAsR(t *testing.T) {
	long.SkipIfShort(t)

	if dir := os.Getenv("CONSILIUM_SIMULATED"); dir != "" {
		writeSimulated(t, dir)
	}
	text, err := os.ReadFile(simulatedFile)
	require.NoError(t, err)
	var answers []map[string]map[string]float64 // by study, figure and term
	require.NoError(t, json.Unmarshal(text, &answers))
	some := 3
	if long.Run() {
		some = studies
	}
	off := map[string]float64{}
	within := map[string]int{}
	for study := range some {
		r := answers[study]
		q := question(t, "pool(with(mice(m = 50, seed = 1), lm(y ~ x + z + g)))", Context{Dictionary: simulatedStudy})
		for _, got := range ask(t, q, simulate(study))[0].Terms {
			spread := r["std.error"][got.Term]
			differs := (float64(got.Estimate) - r["estimate"][got.Term]) / spread
			off[got.Term] += differs
			if !(math.Abs(differs) <= 0.45) || !(math.Abs(float64(got.StdError)/spread-1) <= 0.15) {
				t.Errorf("study %d, %s: %v (%v), R says %v (%v)", study, got.Term, got.Estimate, got.StdError,
					r["estimate"][got.Term], spread)
			}
			if x := truth[got.Term]; float64(got.ConfLow) < x && x < float64(got.ConfHigh) {
				within[got.Term]++
			}
		}
	}
	for name := range off {
		t.Logf("%s: %.3f standard errors off R's on average, and %d of %d intervals hold the truth", name, off[name]/float64(some),
			within[name], some)
		if some == studies && (!(math.Abs(off[name]/studies) <= 0.06) || within[name] < studies*88/100) {
			t.Errorf("%s is wrong on average", name)
		}
	}
	if len(off) != len(truth) || len(answers) != studies {
		t.Errorf("%d terms in %d studies", len(off), len(answers))
	}
}

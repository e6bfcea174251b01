package analysis

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// inR is a figure of R with its standard error.
type inR struct {
	Strata                              string
	Time, Risk, Estimate, SE, Low, High float64
}

// packageData is a data set of one of R's packages, as testdata/survival.R prints it.
type packageData struct {
	Name                    string
	Columns                 map[string][]float64
	Times                   []float64
	All, Arms, Terms, Risks []inR
	Average                 map[string]float64
}

func dataOfPackages(t *testing.T) (sets []packageData) {
	long.SkipUnlessInterpreters(t)
	if exec.Command("Rscript", "-e", "library(survival); library(jsonlite)").Run() != nil {
		t.Skip("no R with survival and jsonlite")
	}

	script := exec.Command("Rscript", "testdata/survival.R")
	script.Stderr = os.Stderr
	text, err := script.Output()
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &sets))
	return sets
}

// federation deals the patients to three unequal hospitals. The range of the time is a third longer than the follow-up.
func (s packageData) federation() (d *table.Dictionary, covariates string, tables []*table.Table) {
	d = &table.Dictionary{Variables: []table.Variable{
		levels("died", "0", "1"), levels("arm", []string{"0", "1", "2"}[:1+int(slices.Max(s.Columns["arm"]))]...),
	}}

	names := slices.Sorted(maps.Keys(s.Columns))[2:] // the time, and then the covariates
	for _, name := range names {
		values := s.Columns[name]
		step := num.Indicator(!slices.ContainsFunc(values, func(x float64) bool { return x != math.Trunc(x) }))
		d.Variables = append(d.Variables, numeric(name, min(0, slices.Min(values)), math.Ceil(slices.Max(values)*4/3), step))
	}

	all := &table.Table{Dictionary: d, Rows: len(s.Columns["time"]), Columns: s.Columns}
	for _, share := range [][2]int{{0, 40}, {40, 73}, {73, 100}} {
		tables = append(tables, all.Select(func(row int) bool { return 100*row/all.Rows >= share[0] && 100*row/all.Rows < share[1] }))
	}
	return d, strings.Join(names[1:], " + "), tables
}

// TestSurvivalDataOfR compares what the readers of a study get with R on the data sets of its packages. With -v it prints the counts.
func TestSurvivalDataOfR(t *testing.T) {
	n := map[string]int{}
	for _, s := range dataOfPackages(t) {
		d, covariates, tables := s.federation()
		n["data sets"]++

		for groups, values := range map[string][]inR{"1": s.All, "arm": s.Arms} {
			shown := ask(t, question(t, "survfit(Surv(time, died) ~ "+groups+")", Context{Dictionary: d}), tables)[0].Protected()
			if shown.Refused != "" {
				t.Logf("%s ~ %s: %s", s.Name, groups, shown.Refused)
				continue
			}
			for _, want := range values {
				compareValue(t, s, shown, want, n)
			}
		}

		a := ask(t, question(t, "coxph(Surv(time, died) ~ "+covariates+")", Context{Dictionary: d}), tables)[0]
		if a.Refused != "" {
			t.Logf("%s: %s", s.Name, a.Refused)
			continue
		}
		n["Cox models answered"]++
		for i, want := range s.Terms {
			if off := math.Abs(float64(a.Terms[i].Estimate)-want.Estimate) / want.SE; !(off <= 0.5) {
				t.Errorf("%s: %s is %.2f standard errors off", s.Name, a.Terms[i].Term, off)
			} else if off > 0.2 {
				t.Logf("%s: %s is %.2f standard errors off", s.Name, a.Terms[i].Term, off)
			}
		}
		compareRisks(t, s, a, n)
	}

	for _, key := range slices.Sorted(maps.Keys(n)) {
		t.Logf("%4d %s", n[key], key)
	}
	if 5*n["Cox models answered"] < 4*n["data sets"] || 10*n["values with over 100 events, wider than R's interval"] > n["values with over 100 events"] {
		t.Error("too few Cox models are answered, or too many bounds are wide")
	}
}

func compareValue(t *testing.T, s packageData, shown Answer, want inR, n map[string]int) {
	name := fmt.Sprintf("%s, %s at %v with %v at risk", s.Name, want.Strata, want.Time, want.Risk)
	values := shown.CurveAt([]Number{Number(want.Time)})
	at := slices.IndexFunc(values, func(e Estimate) bool { return e.Strata == want.Strata })
	if at < 0 {
		n["values after the end of the curve"]++
		if !(want.Risk <= 20) {
			t.Errorf("%s: the curve has ended", name)
		}
		return
	}

	got := values[at]
	narrow, err := agreement(got.Estimate, got.Bounds, Number(want.Estimate), Number(want.SE), Number(want.Low), Number(want.High))
	if err != nil || got.Bounds[0] == 0 && got.Bounds[1] > 0 && want.Risk > 20 {
		t.Errorf("%s: bounds %v, %v", name, got.Bounds, err)
	}

	n["values"]++
	n["values with bounds"] += int(num.Indicator(got.Bounds != Bounds{}))
	if num.Sum(s.Columns["died"]) > 100 {
		n["values with over 100 events"]++
		if !narrow {
			t.Logf("%s: the bounds %.3f are wider than R's interval, %.3f to %.3f", name, got.Bounds, want.Low, want.High)
		}
		n["values with over 100 events, wider than R's interval"] += int(num.Indicator(!narrow))
	}
}

func compareRisks(t *testing.T, s packageData, a Answer, n map[string]int) {
	patient := &table.Table{Dictionary: a.Model.Dictionary, Rows: 1, Columns: map[string][]float64{}}
	for name, x := range s.Average {
		patient.Columns[name] = []float64{x}
	}

	if _, err := a.Model.Risk(patient, slices.Max(s.Columns["time"])+1e-3); err == nil {
		t.Errorf("%s: a risk after the follow-up", s.Name)
	}
	for _, want := range s.Risks {
		risk, err := a.Model.Risk(patient, want.Time)
		if err != nil {
			n["risks refused"]++
			if !(want.Risk <= 20) {
				t.Errorf("%s at %v with %v at risk: %v", s.Name, want.Time, want.Risk, err)
			}
			continue
		}

		n["risks"]++
		low, high := a.Model.RiskBounds(patient, want.Time)
		if low == nil {
			low = []float64{risk[0] - want.SE/2}
			high = []float64{risk[0] + want.SE/2}
		}
		if !(want.Estimate >= low[0]-1e-9 && want.Estimate <= high[0]+1e-9) {
			t.Errorf("%s at %v: the risk is %.4f, from %.4f to %.4f; R has %+v", s.Name, want.Time, risk[0], low[0], high[0], want)
		}
	}
}

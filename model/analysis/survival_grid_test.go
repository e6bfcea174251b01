package analysis

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/model/analysis/internal/cox"
	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// trial is a simulated study with Weibull times, in which arm and age have effects.
type trial struct {
	days     float64 // of follow-up
	open     bool    // patients entered evenly during that time, so each has another last day
	unit     timeUnit
	patients int
	events   float64 // the share of patients with one, roughly
	shape    float64 // below 1 the hazard falls
}

type timeUnit struct {
	name       string
	days, step float64
}

var timeUnits = []timeUnit{{"hours", 1. / 24, 1}, {"days", 1, 1}, {"months", 365.25 / 12, 0.1}, {"years", 365.25, 0}}

// recorded returns a time as the table has it.
func (u timeUnit) recorded(days float64) float64 {
	if u.step == 0 {
		return math.Ceil(days/u.days*1e6) / 1e6
	}
	return num.Tidy(math.Ceil(days/u.days/u.step-1e-9) * u.step)
}

func trials() (all []trial) {
	for i, days := range []float64{28, 90, 365, 1826, 3652} {
		for _, unit := range timeUnits {
			for _, patients := range []int{200, 800, 3000, 20_000} {
				for _, events := range []float64{0.02, 0.1, 0.3, 0.6} {
					for _, shape := range []float64{0.5, 1, 2} {
						all = append(all, trial{days, i == 4, unit, patients, events, shape})
					}
				}
			}
		}
	}
	return all
}

// simulate returns the patients of all hospitals. Every other trial names its unit, and loses a tenth of its patients early.
func (c trial) simulate(seed uint64) *table.Table {
	random := rand.New(rand.NewPCG(seed, 63))
	time := numeric("time", 0, c.unit.recorded(c.days*float64(1+random.IntN(3))), c.unit.step)
	if random.IntN(2) == 0 {
		time.Unit = c.unit.name
	}
	loses := random.IntN(2) == 0
	hazard := -math.Log(1 - c.events)
	if c.open {
		hazard *= 1 + c.shape
	}

	d := &table.Dictionary{Variables: []table.Variable{time, levels("died", "no", "yes"), levels("arm", "a", "b"), numeric("age", 0, 120, 1)}}
	all := &table.Table{Dictionary: d, Rows: c.patients, Columns: map[string][]float64{}}
	for range c.patients {
		arm := float64(random.IntN(2))
		age := float64(40 + random.IntN(41))
		event := c.days * math.Pow(random.ExpFloat64()/hazard/math.Exp(0.5*(arm-0.5)+0.04*(age-60)), 1/c.shape)
		seen := c.days
		if c.open || loses && random.IntN(10) == 0 {
			seen *= random.Float64()
		}

		for name, x := range map[string]float64{"time": c.unit.recorded(min(event, seen)), "died": num.Indicator(event <= seen), "arm": arm,
			"age": age} {
			all.Columns[name] = append(all.Columns[name], x)
		}
	}
	return all
}

// inThirds divides patients among three hospitals.
func inThirds(all *table.Table) (tables []*table.Table) {
	for h := range 3 {
		tables = append(tables, all.Select(func(row int) bool { return row%3 == h }))
	}
	return tables
}

// agreement compares a figure of a study with the exact one. A figure that is missing, or whose bounds are wider than the exact
// confidence interval, is not answered.
func agreement(got Number, bounds Bounds, want, stdError, confLow, confHigh Number) (answered bool, err error) {
	const slack = 1e-8
	switch {
	case bounds != Bounds{} && (want < bounds[0]-slack || want > bounds[1]+slack || math.IsNaN(float64(want)) && !math.IsNaN(float64(bounds[1]))):
		return false, fmt.Errorf("%v is outside the bounds %v", want, bounds)
	case bounds != Bounds{}:
		return !(bounds[1]-bounds[0] > confHigh-confLow), nil
	case math.IsNaN(float64(got)):
		return math.IsNaN(float64(want)), nil
	case math.IsNaN(float64(want)) || math.Abs(float64(got-want)) > float64(stdError)/2+slack:
		return false, fmt.Errorf("%v is not within half of %v of %v", got, stdError, want)
	}
	return true, nil
}

// compareCurves checks the curves that readers of a study see against those on the exact times. It returns whether the values at each
// time, and last the medians, are answered.
func compareCurves(t *testing.T, name, groups string, all *table.Table, times ...float64) (answered []bool) {
	t.Helper()
	text := fmt.Sprintf("survfit(Surv(time, died) ~ %s)", groups)
	tables := inThirds(all)
	exact := curvesByDay(all, "time", "died", groups)
	shown := ask(t, question(t, text, Context{Dictionary: all.Dictionary}), tables)[0].Protected()

	for _, time := range times {
		ok := true
		values := shown.CurveAt([]Number{Number(time)})
		for _, want := range exact.CurveAt([]Number{Number(time)}) {
			at := slices.IndexFunc(values, func(e Estimate) bool { return e.Strata == want.Strata && e.Cause == want.Cause })
			if at < 0 {
				ok = false
				continue
			}

			got := values[at]
			near, err := agreement(got.Estimate, got.Bounds, want.Estimate, want.StdError, want.ConfLow, want.ConfHigh)
			ok = ok && near
			if err != nil {
				t.Errorf("%s: %s at %v: %v", name, want.Strata, time, err)
			}
			if !(got.StdError >= 0.9*want.StdError) {
				t.Errorf("%s: %s at %v: standard error %v, exactly %v", name, want.Strata, time, got.StdError, want.StdError)
			}
		}
		answered = append(answered, ok)
	}

	for _, got := range shown.Curve {
		for _, want := range exact.CurveAt([]Number{got.Time}) {
			_, err := agreement(got.Estimate, got.Bounds, want.Estimate, want.StdError, want.ConfLow, want.ConfHigh)
			if err != nil && want.Strata == got.Strata && want.Cause == got.Cause {
				t.Errorf("%s: %s, point at %v: %v", name, got.Strata, got.Time, err)
			}
		}
	}

	ok := len(shown.Median) == len(exact.Median)
	for _, got := range shown.Median {
		want := exact.Median[slices.IndexFunc(exact.Median, func(m Median) bool { return m.Strata == got.Strata })]
		near, err := agreement(got.Estimate, got.Bounds, want.Estimate, (want.ConfHigh-want.ConfLow)/Number(2*num.Z95), want.ConfLow,
			want.ConfHigh)
		ok = ok && near
		if err != nil {
			t.Errorf("%s: median of %s: %v", name, got.Strata, err)
		}
	}
	return append(answered, ok)
}

// pooledCox fits Cox's model to the pooled table. Three hospitals with a copy each give its estimates, with a third of the variance.
func pooledCox(t *testing.T, terms string, all *table.Table) []Term {
	t.Helper()
	q := question(t, "coxph(Surv(time, died) ~ "+terms+" + strata(hospital))", Context{Dictionary: all.Dictionary})
	model := q.spec.Method.(cox.Model)
	model.LikelihoodOnly = true
	q.spec.Method = model
	q.unlimited = true

	list := ask(t, q, []*table.Table{all, all, all})[0].Terms
	for i := range list {
		list[i].StdError *= Number(math.Sqrt(3))
	}
	return list
}

// coxTolerance is in standard errors.
func coxTolerance() float64 { return long.Tolerance(0.5, 0.85) }

// compareCox checks a study's Cox model with one baseline hazard against the pooled fit. It returns why the study refuses, or by how
// many standard errors its coefficients differ at most.
func compareCox(t *testing.T, name, terms string, all *table.Table) (refused string, worst float64) {
	t.Helper()
	got := ask(t, question(t, "coxph(Surv(time, died) ~ "+terms+")", Context{Dictionary: all.Dictionary}), inThirds(all))[0]
	if got.Refused != "" {
		return got.Refused, 0
	}

	for i, want := range pooledCox(t, terms, all) {
		off := math.Abs(float64((got.Terms[i].Estimate - want.Estimate) / want.StdError))
		worst = max(worst, off)
		if !(off <= coxTolerance()) || !(math.Abs(float64(got.Terms[i].StdError/want.StdError)-1) <= 0.1) {
			t.Errorf("%s: %s is %v ± %v, pooled %v ± %v", name, want.Term, got.Terms[i].Estimate, got.Terms[i].StdError, want.Estimate,
				want.StdError)
		}
	}
	return "", worst
}

// TestSurvivalGrid asks as hospitals do, under the disclosure rules, and compares what readers see with Kaplan and Meier's estimate and
// Cox's model on the pooled table. With -v it prints how often each figure is answered.
func TestSurvivalGrid(t *testing.T) {
	long.SkipIfShort(t)

	asked := map[string]int{}
	answered := map[string]int{}
	worst := 0.
	takes := long.Thin(t, 7)
	for seed, c := range trials() {
		if !takes() || !long.Run() && (seed%29 != 0 || c.patients > 3000) {
			continue
		}

		all := c.simulate(uint64(seed))
		name := fmt.Sprintf("%+v", c)
		events := num.Sum(all.Columns["died"])
		count := func(figure string, ok bool) {
			if events < 30 {
				return
			}
			if !ok && long.Run() && !strings.Contains(figure, "all four") {
				t.Logf("not answered: %s of %s, %v events", figure, name, events)
			}
			size := map[bool]string{true: "30 to 149 events", false: "150 events or more"}[events < 150]
			for _, key := range []string{figure, figure + ", " + size} {
				asked[key]++
				answered[key] += int(num.Indicator(ok))
			}
		}

		end := c.days
		if c.open {
			end /= 2
		}
		for _, groups := range []string{"1", "arm"} {
			ok := compareCurves(t, name, groups, all, c.unit.recorded(end/4), c.unit.recorded(end/2), c.unit.recorded(end))
			count("~ "+groups+" at a quarter", ok[0])
			count("~ "+groups+" at half", ok[1])
			count("~ "+groups+" at the end", ok[2])
			count("~ "+groups+" median", ok[3])
			count("~ "+groups+" all four", !slices.Contains(ok, false))
		}

		refused, off := compareCox(t, name, "arm + age", all)
		count("coxph", refused == "")
		worst = max(worst, off)
	}

	t.Logf("coefficients are at most %.2f standard errors off", worst)
	for _, key := range slices.Sorted(maps.Keys(asked)) {
		t.Logf("%-45s %3d of %3d answered", key, answered[key], asked[key])
	}
	for _, key := range []string{"coxph", "~ 1 at the end", "~ 1 at half, 150 events or more"} {
		if !(float64(answered[key]) >= 0.95*float64(asked[key])-1) {
			t.Errorf("%s: %d of %d are answered", key, answered[key], asked[key])
		}
	}
}

// In these trials the true events of a tail are more, and earlier, than the imputed ones.
func TestStandardErrorInATail(t *testing.T) {
	for _, c := range []trial{{3652, true, inDays, 200, 0.3, 0.5}, {3652, true, inDays, 800, 0.02, 0.5}} {
		compareCurves(t, fmt.Sprintf("%+v", c), "arm", c.simulate(uint64(slices.Index(trials(), c))), 1826)
	}
}

// Where hospitals have a handful of patients each, hiding the two most extreme of each leaves few from which to find the ends of the axis.
func TestCoxAmongTinyHospitalsIsRightOrRefused(t *testing.T) {
	answered := 0
	for _, size := range [][2]int{{20, 4}, {12, 5}, {3, 11}, {4, 11}, {3, 15}, {8, 12}, {20, 11}} {
		hospitals := size[0]
		each := size[1]
		for seed := range long.Seeds(t, 10, 50) {
			all := trial{1826, true, inDays, hospitals * each, 0.6, 1}.simulate(seed)
			var tables []*table.Table
			for h := range hospitals {
				tables = append(tables, all.Select(func(row int) bool { return row%hospitals == h }))
			}

			got := ask(t, question(t, "coxph(Surv(time, died) ~ age)", Context{Dictionary: all.Dictionary}), tables)[0]
			if got.Refused != "" {
				continue
			}

			answered++
			want := pooledCox(t, "age", all)[0]
			if !(math.Abs(float64((got.Terms[0].Estimate-want.Estimate)/want.StdError)) <= coxTolerance()) {
				t.Errorf("%v, seed %d: %v, pooled %v ± %v", size, seed, got.Terms[0].Estimate, want.Estimate, want.StdError)
			}
		}
	}
	if answered == 0 {
		t.Error("every model was refused")
	}
}

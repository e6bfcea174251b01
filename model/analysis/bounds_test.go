package analysis

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"gonum.org/v1/gonum/floats"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// Every tolerance that the manual states for an approximate answer is tested here, on one family of federations, through the sums of a
// study and on what its readers see.

// hardFederation has unequal hospitals or unfriendly data. Its patients have a time with two causes, and a binary outcome with a score.
type hardFederation struct {
	name   string
	sizes  []int
	risks  []float64 // the log hazard ratio, and log odds ratio, of each hospital's case mix
	rate   float64   // of events in five years
	skew   float64   // the standard deviation of the marker's logarithm
	cured  float64   // the share of patients who never have the event
	visits float64   // days between the times at which an event is found
}

var hardFederations = []hardFederation{
	{"a referral centre", []int{300, 300, 300, 300}, []float64{-1, -1, -1, 2}, 0.4, 0.3, 0, 1},
	{"a hospital of 20 patients", []int{400, 150, 20}, []float64{0, 0, 1}, 0.7, 0.3, 0, 1},
	{"a rare outcome", []int{900, 700, 500}, []float64{0, 0, 0}, 0.05, 0.3, 0, 1},
	{"a skewed marker with an outlier", []int{500, 400, 300}, []float64{0, 0, 0}, 0.4, 0.8, 0, 1},
	{"a plateau", []int{150, 100, 90}, []float64{0, 0, 0}, 8, 0.3, 0.5, 1},
	{"heavy ties", []int{400, 300, 200}, []float64{0, 0.5, 0}, 0.7, 0.3, 0, 182},
}

var hardDictionary = &table.Dictionary{Variables: []table.Variable{
	numeric("time", 0, 3500, 1), levels("died", "no", "yes"), levels("cause", "none", "cancer", "other"), levels("arm", "a", "b"),
	numeric("marker", 0, 60, 0.1), numeric("score", -15, 15, 0.01), levels("ill", "no", "yes"),
}}

func (f hardFederation) simulate(seed uint64) (tables []*table.Table, all *table.Table) {
	random := rand.New(rand.NewPCG(seed, 78))
	all = &table.Table{Dictionary: hardDictionary, Columns: map[string][]float64{}}
	var hospitals []int
	for h, size := range f.sizes {
		for i := range size {
			arm := float64(random.IntN(2))
			marker := math.Round(10*min(12, math.Exp(f.skew*random.NormFloat64())))/10 + 0.1
			if f.skew > 0.5 && h+i == 0 {
				marker = 30
			}

			score := math.Round(100*(f.risks[h]+0.4*arm+0.4*(marker-1)+0.5*random.NormFloat64())) / 100
			event := 1826 * random.ExpFloat64() / f.rate / math.Exp(score)
			seen := 300 + 2300*random.Float64()
			if random.Float64() < f.cured {
				event = math.Inf(1)
			}

			died := num.Indicator(event <= seen)
			for name, x := range map[string]float64{
				"time": f.visits * math.Ceil(min(event, seen)/f.visits), "died": died, "cause": died * float64(1+i%3/2), "arm": arm,
				"marker": marker, "score": score, "ill": num.Indicator(random.Float64() < 1/(1+math.Exp(-score)/min(1, f.rate))),
			} {
				all.Columns[name] = append(all.Columns[name], x)
			}
			hospitals = append(hospitals, h)
		}
	}

	all.Rows = len(hospitals)
	for h := range f.sizes {
		tables = append(tables, all.Select(func(row int) bool { return hospitals[row] == h }))
	}
	return tables, all
}

// hardStudy asks questions of one simulated federation.
type hardStudy struct {
	*testing.T
	tables []*table.Table
	all    *table.Table
}

func (s hardStudy) shown(text string) Answer {
	return ask(s, question(s, text, Context{Dictionary: hardDictionary}), s.tables)[0].Protected()
}

// pooled fits a model that is exact within a hospital to all patients. Three copies of them give its estimates, with a third of the
// variance.
func (s hardStudy) pooled(text string) []Term {
	q := question(s, strings.Replace(text, " ~ ", " ~ strata(hospital) + ", 1), Context{Dictionary: s.all.Dictionary})
	terms := ask(s, Together{q}.Unlimited(), []*table.Table{s.all, s.all, s.all})[0].Terms
	for i := range terms {
		terms[i].StdError *= Number(math.Sqrt(3))
	}
	return terms
}

// hasRareOutcome reports whether the smallest hospital has fewer than 5 patients with, or without, one of the binary outcomes.
func (s hardStudy) hasRareOutcome() bool {
	smallest := s.tables[len(s.tables)-1]
	return slices.ContainsFunc([]string{"ill", "died"}, func(outcome string) bool {
		events := num.Sum(smallest.Columns[outcome])
		return min(events, float64(smallest.Rows)-events) < 5
	})
}

func inHardFederations(t *testing.T, test func(s hardStudy)) {
	for seed := range long.Seeds(t, 1, 10) {
		for _, f := range hardFederations {
			tables, all := f.simulate(seed)
			t.Run(fmt.Sprint(f.name, " ", seed), func(t *testing.T) {
				for cause := range 3 {
					if !slices.Contains(tables[len(tables)-1].Columns["cause"], float64(cause)) {
						long.SkipInapplicable(t, "the smallest hospital lacks survivors or a cause, so the disclosure rules refuse")
					}
				}
				test(hardStudy{t, tables, all})
			})
		}
	}
}

func TestBoundsOfTheAUC(t *testing.T) {
	inHardFederations(t, func(s hardStudy) {
		for _, terms := range []string{"score", "offset(score)", "arm"} {
			a := s.shown("glm(ill ~ " + terms + ", binomial)")
			if a.Refused != "" {
				s.Fatal(a.Refused)
			}

			if _, hasAUC := a.Glance["auc"]; !hasAUC && s.hasRareOutcome() {
				long.SkipInapplicable(s, "the smallest hospital has so few of one outcome that the disclosure rules withhold the AUC")
			}

			got := a.Glance["auc"]
			want := Number(exactArea(a.Model, "ill", s.tables))
			low, bounded := a.Glance["auc.bound.low"]
			if bounded && (want < low || want > a.Glance["auc.bound.high"] || !(math.Abs(float64(got-want)) <= 0.02)) ||
				!bounded && !(math.Abs(float64(got-want)) <= 0.01) || !(a.Glance["auc.conf.low"] <= got && got <= a.Glance["auc.conf.high"]) {
				s.Errorf("%s: %v, and %v of all pairs", terms, a.Glance, want)
			}
		}
	})
}

func TestBoundsOfCurvesAndMedians(t *testing.T) {
	inHardFederations(t, func(s hardStudy) {
		for surv, exact := range map[string]Answer{
			"Surv(time, died) ~ arm":    curvesByDay(s.all, "time", "died", "arm"),
			"Surv(time, cause) ~ 1":     curvesByDay(s.all, "time", "cause", "1"),
			"Surv(abs(time), died) ~ 1": curvesByDay(s.all, "time", "died", "1"),
		} {
			shown := s.shown("survfit(" + surv + ")")
			if len(shown.Curve) == 0 {
				s.Fatalf("%s has no curve: %s", surv, shown.Refused)
			}
			for _, p := range shown.Curve {
				if !(float64(p.Time) <= slices.Max(s.all.Columns["time"])) {
					s.Errorf("%s: a point after the follow-up, at %v", surv, p.Time)
				}
			}

			times := []Number{30, 182, 365, 730, 1096, 1461, 1826, 2191, 2400}
			for _, want := range exact.CurveAt(times) {
				values := shown.CurveAt([]Number{want.Time})
				at := slices.IndexFunc(values, func(e Estimate) bool { return e.Strata == want.Strata && e.Cause == want.Cause })
				if at < 0 {
					if want.Risk > 20 && !strings.Contains(surv, "abs") {
						s.Errorf("%s: no value for %+v", surv, want)
					}
					continue
				}

				got := values[at]
				_, err := agreement(got.Estimate, got.Bounds, want.Estimate, want.StdError, want.ConfLow, want.ConfHigh)
				if err != nil || got.Cause == "" && got.Bounds[0] == 0 && got.Bounds[1] > 0 && want.Risk > 20 {
					s.Errorf("%s: %+v, by day %+v: %v", surv, got, want, err)
				}
			}

			for i, got := range shown.Median {
				want := exact.Median[i]
				stdError := (want.ConfHigh - want.ConfLow) / Number(2*num.Z95)
				if _, err := agreement(got.Estimate, got.Bounds, want.Estimate, stdError, want.ConfLow, want.ConfHigh); err != nil {
					s.Errorf("%s: median of %s: %v", surv, got.Strata, err)
				}
			}
		}
	})
}

// At the visit of day 1092 the study's curve is 0.497 and the exact one 0.501, whose median is therefore the next visit.
func TestMedianAtAStepNearOneHalfHasBounds(t *testing.T) {
	heavyTies := hardFederations[len(hardFederations)-1]
	tables, all := heavyTies.simulate(1886764119)

	const exact = 1274
	got := hardStudy{t, tables, all}.shown("survfit(Surv(abs(time), died) ~ 1)").Median[0]
	if !(got.Bounds[0] <= exact) || !(got.Bounds[1] >= exact) {
		t.Errorf("the bounds of %+v do not contain %d", got, exact)
	}
}

func TestBoundsOfHazardRatios(t *testing.T) {
	long.SkipIfShort(t)

	answered := map[string]int{}
	inHardFederations(t, func(s hardStudy) {
		for _, text := range []string{"coxph(Surv(time, died) ~ arm + marker)", "coxph(Surv(time, died) ~ arm + log(marker))",
			"coxph(Surv(abs(time), died) ~ arm + log(marker))", `crr(Surv(time, cause) ~ arm + marker, failcode = "cancer")`} {
			a := s.shown(text)
			if a.Refused != "" {
				if want := "strata(hospital)"; !strings.Contains(a.Refused, want) {
					s.Errorf("%s: %s, want it to contain %q", text, a.Refused, want)
				}
				continue
			}

			answered[text]++
			for i, want := range s.pooled(text) {
				if off := math.Abs(float64((a.Terms[i].Estimate - want.Estimate) / want.StdError)); !(off <= coxTolerance()) {
					s.Errorf("%s: %s is %.2f standard errors off", text, want.Term, off)
				}
			}
		}
	})

	t.Log(answered)
	if len(answered) < 4 || slices.Min(slices.Collect(maps.Values(answered))) < 3 {
		t.Error("most models are refused")
	}
}

// breslow returns the cumulative hazard up to a time of a patient whose hazard ratio is 1, and the number of events so far.
func breslow(all *table.Table, ratios []float64, until float64) (hazard, events float64) {
	times := all.Columns["time"]
	died := all.Columns["died"]
	for _, time := range slices.Compact(slices.Sorted(slices.Values(times))) {
		if time > until {
			break
		}
		var atRisk, tied, n float64
		for i, own := range times {
			event := num.Indicator(own == time) * died[i]
			atRisk += num.Indicator(own >= time) * ratios[i]
			tied += event * ratios[i]
			n += event
		}
		for k := range int(n) { // with Efron's ties, as in R
			hazard += 1 / (atRisk - float64(k)/n*tied)
		}
		events += n
	}
	return hazard, events
}

func TestBoundsOfPredictedRisks(t *testing.T) {
	inHardFederations(t, func(s hardStudy) {
		m := s.shown("coxph(Surv(time, died) ~ arm)").Model
		if m == nil {
			s.Fatal("the model is refused")
		}
		_, err := m.Risk(s.all, slices.Max(s.all.Columns["time"])+1)
		if err == nil {
			s.Error("a risk after the follow-up")
		}

		ratios := m.Predict(s.all)
		for _, time := range []float64{90, 365, 730, 1826} {
			risks, err := m.Risk(s.all, time)
			require.NoError(s, err)

			hazard, events := breslow(s.all, ratios, time)
			want := -math.Expm1(-hazard * ratios[0])
			low, high := m.RiskBounds(s.all, time)
			half := (1 - want) * hazard * ratios[0] / math.Sqrt(max(1, events)) / 2
			if low == nil {
				low = []float64{risks[0] - half}
				high = []float64{risks[0] + half}
			}
			if !(want >= low[0] && want <= high[0]) {
				s.Errorf("up to day %v: %.4f, from %.4f to %.4f; by day %.4f", time, risks[0], low[0], high[0], want)
			}
		}
	})
}

// A p value below 1e-15 is not compared.
func TestBoundsOfRankTests(t *testing.T) {
	inHardFederations(t, func(s hardStudy) {
		for _, v := range [][2]string{{"marker", "died"}, {"time", "arm"}, {"score", "ill"}} {
			text := fmt.Sprintf("wilcox.test(%s ~ %s)", v[0], v[1])
			shown := s.shown(text)
			if shown.Refused != "" && s.hasRareOutcome() {
				long.SkipInapplicable(s, shown.Refused)
			}

			z := func(p float64) float64 { return math.Sqrt2 * math.Erfcinv(max(1e-15, p)) }
			got := z(float64(shown.TwoSample.PValue))
			want := min(z(0), wilcoxonZ(s.all.Columns[v[0]], s.all.Columns[v[1]]))
			if !(math.Abs(got-want) <= long.Tolerance(0.2, 0.4)) {
				s.Errorf("%s: z is %.3f, and %.3f by exact ranks", text, got, want)
			}
		}
	})
}

func TestCauseSpecificRisksNameCRR(t *testing.T) {
	tables, all := hardFederations[1].simulate(1)
	for text, warns := range map[string]bool{
		`coxph(Surv(time, cause == "cancer") ~ arm)`: true, `crr(Surv(time, cause) ~ arm, failcode = "cancer")`: false,
		`coxph(Surv(time, died == "yes") ~ arm)`: false, `coxph(Surv(time, cause != "none") ~ arm)`: false,
	} {
		warnings := hardStudy{t, tables, all}.shown(text).Model.RiskWarnings(365)
		if strings.Contains(strings.Join(warnings, " "), "crr") != warns {
			t.Errorf("%s: %q", text, warnings)
		}
	}
}

func TestFollowUpIsCutByPmin(t *testing.T) {
	tables, all := hardFederations[1].simulate(1)
	s := hardStudy{t, tables, all}
	got := s.shown(`survfit(Surv(pmin(time, 280), died == "yes" & time <= 280) ~ 1, times = 280)`)
	if len(got.Summary) != 1 {
		t.Fatalf("no value on the last day: %q, %+v", got.Refused, got.Curve)
	}
	want := curvesByDay(all, "time", "died", "1").CurveAt([]Number{280})[0]
	if !(math.Abs(float64(got.Summary[0].Estimate-want.Estimate)) <= 1e-9) {
		t.Errorf("%+v, and by day %+v", got.Summary[0], want)
	}
}

func TestTheOutcomeAmongTheTermsOfACoxModelIsRefused(t *testing.T) {
	for formula, isRefused := range map[string]bool{
		"Surv(days, died) ~ age + age:log(days)": true,
		"Surv(days / 7, died) ~ age + days":      true,
		"Surv(days, died == 'yes') ~ age + died": true,
		"Surv(days, died) ~ age":                 false,
		"Surv(days + age, died) ~ age":           false,
		"Surv(age, days, died) ~ age":            false,
	} {
		q := question(t, "coxph("+formula+" + strata(hospital))", Context{Dictionary: ward})
		if err := q.Retired(); (err != nil) != isRefused {
			t.Errorf("%s: got %v", formula, err)
		}
	}
}

func TestNetworkWithoutHiddenLayersIsCoxRegression(t *testing.T) {
	long.SkipIfShort(t)

	tables, all := hardFederations[1].simulate(1)
	s := hardStudy{t, tables, all}
	got := s.shown("nnet(Surv(time, died) ~ arm + marker)")
	optimum := s.shown(`nnet(Surv(time, died) ~ arm + marker, best = "last", rounds = 600)`)
	if got.Refused != "" {
		t.Fatal(got.Refused)
	}
	if a, b := got.Model.Predict(all), optimum.Model.Predict(all); !floats.EqualApprox(a, b, 0.01) {
		t.Errorf("the hazard ratios begin with %v, and at the optimum with %v", a[:3], b[:3])
	}
}

package analysis

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

var inDays = timeUnits[1]

// changed returns a trial's patients after a change to each one's time and outcome. Times can be up to ten years.
func changed(c trial, seed uint64, change func(row int, time, died float64) (float64, float64)) *table.Table {
	all := c.simulate(seed)
	all.Dictionary.Variables[0].Range[1] = 4000
	times := all.Columns["time"]
	died := all.Columns["died"]
	for i := range times {
		times[i], died[i] = change(i, times[i], died[i])
	}
	return all
}

// shownAt returns what readers see of the curve of all patients at one time.
func shownAt(t *testing.T, all *table.Table, time float64) Estimate {
	t.Helper()
	text := fmt.Sprintf("survfit(Surv(time, died) ~ 1, times = %v)", time)
	a := ask(t, question(t, text, Context{Dictionary: all.Dictionary}), inThirds(all))[0].Protected()
	if len(a.Summary) != 1 {
		t.Fatalf("no value at %v: %q, %+v", time, a.Refused, a.Curve)
	}
	return a.Summary[0]
}

// Where nobody is lost before the last day, Kaplan and Meier's estimate on that day is the share of survivors.
func TestSurvivalOnTheLastDay(t *testing.T) {
	for _, days := range []float64{28, 90, 1826} {
		for _, stragglers := range []int{0, 3} {
			for seed := range uint64(4) {
				all := changed(trial{days, false, inDays, 800, 0.2, 0.7}, seed, func(_ int, time, died float64) (float64, float64) {
					return max(time, days*(1-died)), died
				})
				for i, late := 0, 0; late < stragglers; i++ { // some survivors come late to their last visit
					if all.Columns["died"][i] == 0 {
						late++
						all.Columns["time"][i] += float64(late)
					}
				}

				got := shownAt(t, all, days)
				want := 1 - num.Sum(all.Columns["died"])/800
				if !(math.Abs(float64(got.Estimate)-want) <= 1e-9) || got.Bounds != (Bounds{}) || !(float64(got.RiskLow) >= 800*want-15) {
					t.Errorf("day %v, %d stragglers: %+v, want %v", days, stragglers, got, want)
				}
			}
		}
	}
}

// Between visits the exact curve is level. A study either finds the days of the visits, or gives bounds.
func TestSurvivalBetweenVisits(t *testing.T) {
	long.SkipIfShort(t)

	for seed := range long.Seeds(t, 1, 10) {
		for _, patients := range []int{150, 400, 1000} {
			for _, period := range []float64{7, 30, 91, 365} {
				for _, jitter := range []int{1, 21} {
					all := changed(trial{3285, true, inDays, patients, 0.4, 1}, seed, func(row int, time, died float64) (float64, float64) {
						return period*math.Ceil(time/period) + float64(row*7919%jitter), died
					})

					name := fmt.Sprintf("seed %d, %d patients, every %v + %d days", seed, patients, period, jitter-1)
					answered := compareCurves(t, name, "1", all, 200, 365, 500, 1000, 1826, 2400)
					refused, _ := compareCox(t, name, "arm + age", all)
					if patients == 1000 && period == 365 && jitter == 1 && (slices.Contains(answered, false) || refused != "") {
						t.Errorf("%s: answered %v, Cox model %q", name, answered, refused)
					}
				}
			}
		}
	}
}

// withTwoCauses simulates a trial in which two of seven deaths have another cause.
func withTwoCauses(c trial, seed uint64) *table.Table {
	all := changed(c, seed, func(row int, time, died float64) (float64, float64) { return time, died * float64(1+row%7/5) })
	all.Dictionary.Variables[1] = levels("died", "no", "of cancer", "otherwise")
	return all
}

// Six deaths lie late in an interval in which the number at risk falls from 126 to 38, which raises the exact standard error by a ninth.
func TestStandardErrorAllowsForTheOrderOfExits(t *testing.T) {
	compareCurves(t, "late events", "arm", withTwoCauses(trial{1826, true, inDays, 1500, 0.4, 1}, 2368908306), 1643)
}

func TestIncidenceInAStudy(t *testing.T) {
	long.SkipIfShort(t)

	for seed := range long.Seeds(t, 1, 20) {
		for _, c := range []trial{{90, false, inDays, 600, 0.3, 0.5}, {1826, true, inDays, 1500, 0.4, 1}} {
			all := withTwoCauses(c, seed)
			name := fmt.Sprintf("seed %d, %+v", seed, c)
			end := c.days * (1 - num.Indicator(c.open)/10) // with open follow-up hardly anybody is left on the last day
			if answered := compareCurves(t, name, "arm", all, end/10, end/2, end); !c.open && !answered[2] {
				t.Errorf("%s: answered %v", name, answered)
			}

			const text = `crr(Surv(time, died) ~ arm + age, failcode = "of cancer")`
			got := ask(t, question(t, text, Context{Dictionary: all.Dictionary}), inThirds(all))[0]
			for i, want := range (hardStudy{t, nil, all}).pooled(text) {
				if got.Terms == nil || !(math.Abs(float64((got.Terms[i].Estimate-want.Estimate)/want.StdError)) <= 0.15) {
					t.Errorf("%s: %q, %+v, by day %+v", name, got.Refused, got.Terms, want)
				}
			}
		}
	}
}

// Where most of few patients have the event, the intervals are too coarse for one baseline hazard. Any answer has to be near.
func TestCoxOfFewPatients(t *testing.T) {
	long.SkipIfShort(t)

	refusals := map[int]int{}
	for seed := range long.Seeds(t, 36, 100) {
		for _, patients := range []int{45, 70, 120, 250} {
			for _, terms := range []string{"arm + age", "age + strata(arm)"} {
				all := trial{1826, seed%2 == 0, inDays, patients, []float64{0.5, 0.7, 0.9}[seed%3], 1}.simulate(seed)
				if refused, _ := compareCox(t, fmt.Sprintf("seed %d, %d patients", seed, patients), terms, all); refused != "" {
					refusals[patients]++
				}
			}
		}
	}

	t.Log(refusals)
	if refusals[45] == 0 || refusals[250] > refusals[45]/3 {
		t.Errorf("refusals by the number of patients: %v", refusals)
	}
}

// With 17 to 21 events these trials have one or two intervals, in which their estimates are 0.6 to 0.9 standard errors off.
func TestCoxInOneOrTwoIntervalsIsRightOrRefused(t *testing.T) {
	for _, seed := range []uint64{4281244173, 4281245049, 4281246555, 4281246501} {
		compareCox(t, fmt.Sprint("seed ", seed), "arm + age", trial{1826, false, inDays, 45, 0.5, 1}.simulate(seed))
	}
}

func TestCoxOfALevelWithoutEvents(t *testing.T) {
	all := trial{1826, false, inDays, 600, 0.5, 1}.simulate(1)
	all.Dictionary.Variables[2] = levels("arm", "a", "b", "c")
	for i, died := range all.Columns["died"] {
		if died == 0 && i%2 == 0 {
			all.Columns["arm"][i] = 2
		}
	}

	a := ask(t, question(t, "coxph(Surv(time, died) ~ arm)", Context{Dictionary: all.Dictionary}), inThirds(all))[0]
	if strings.Count(a.Note, "has no estimate") != 1 || !strings.HasPrefix(a.Note, "armc has no estimate") {
		t.Errorf("%q, %q", a.Refused, a.Note)
	}
}

// TestSearchRevealsFewCounts reads the state as a curious hospital would.
func TestSearchRevealsFewCounts(t *testing.T) {
	for seed, c := range trials() {
		if seed%61 != 0 || c.events*float64(c.patients) < 60 {
			continue
		}

		all := c.simulate(uint64(seed))
		q := question(t, "survfit(Surv(time, died) ~ arm)", Context{Dictionary: all.Dictionary})
		state := engine.State{}
		rounds := 0
		for ; q.Next(Known(state)) > 0; rounds++ {
			sum := make([]float64, q.Next(Known(state)))
			for _, rows := range inThirds(all) {
				for i, x := range q.Add(Known(state), rows) {
					sum[i] += x
				}
			}
			next, err := q.Take(Known(state), sum)
			if err != nil {
				t.Fatal(err)
			}

			before := slices.Collect(slices.Chunk(state["pieces"], 3))
			after := slices.Collect(slices.Chunk(next["pieces"], 3))
			for _, p := range before {
				kept := slices.ContainsFunc(after, func(other []float64) bool { return slices.Equal(p, other) })
				if isLast := p[0] == before[len(before)-1][0]; !kept && p[2] < 20 && !isLast {
					t.Errorf("%+v: a piece of %v exits is halved", c, p[2])
				}
			}
			state = engine.State(next)
		}

		if expected := (Together{q}).Rounds(); c.unit.step > 0 && (rounds < expected/3 || rounds > expected*2) {
			t.Errorf("%+v: %d rounds, and about %d are announced", c, rounds, expected)
		}

		large := 0
		for p := range slices.Chunk(state["pieces"], 3) {
			large += int(num.Indicator(p[2] >= 10 && p[1]-p[0] >= 15 && p[0] > 0 && p[1] < state["pieces"][len(state["pieces"])-2]))
		}
		if pieces := len(state["pieces"]) / 3; pieces == 0 || pieces > 65 || len(state["positions"]) != 2*large || rounds > 60 {
			t.Errorf("%+v: %d pieces, %d sums of positions in %d of them, %d rounds", c, pieces, len(state["positions"]), large, rounds)
		}
		mixed := 0
		for interval := range slices.Chunk(state["counts"], 4) {
			mixed += int(num.Indicator(min(interval[0]+interval[2], interval[1]+interval[3]) >= FewestPatients))
			if !(num.Sum(interval) >= FewestPatients) {
				t.Errorf("%+v: an interval has the counts %v", c, interval)
			}
		}
		if sums := len(state["event positions"]); sums > mixed {
			t.Errorf("%+v: %d sums of the events' positions, and %d intervals with enough events and censorings", c, sums, mixed)
		}
	}
}

// TestReadersCannotSplitAnInterval moves a few events between two visits that readers see as one interval. Whatever readers see, at
// any time, must leave several splits possible.
func TestReadersCannotSplitAnInterval(t *testing.T) {
	views := map[string]bool{}
	for early := 1; early < 5; early++ {
		all := changed(trial{730, false, inDays, 600, 0.1, 1}, 1, func(row int, _, _ float64) (float64, float64) {
			switch {
			case row < 150: // so many exit at each visit that the hospitals count the visits separately
				return 365, num.Indicator(row < early)
			case row < 300:
				return 730, num.Indicator(row < 150+60-early)
			}
			return 1095, 0
		})

		a := ask(t, question(t, "survfit(Surv(time, died) ~ 1, times = c(365, 500, 729, 730))", Context{Dictionary: all.Dictionary}),
			inThirds(all))[0]
		if a.Curve[0].Event != Count(early) {
			t.Fatalf("the hospitals' curve is %+v", a.Curve)
		}

		shown := a.Protected()
		text, _ := json.Marshal(shown)
		if again, _ := json.Marshal(shown.Protected()); string(again) != string(text) {
			t.Errorf("a second protection makes\n%s of\n%s", again, text)
		}
		views[string(text)] = true
	}

	if len(views) > 2 {
		t.Errorf("readers tell %d of the counts from 1 to 4 apart", len(views))
	}
}

// TestStudyCurveShowsNoSmallCount checks each count that readers see, or get by subtraction.
func TestStudyCurveShowsNoSmallCount(t *testing.T) {
	for seed, c := range trials() {
		if c.patients > 800 || seed%7 != 0 {
			continue
		}

		all := c.simulate(uint64(seed))
		a := ask(t, question(t, "survfit(Surv(time, died) ~ arm)", Context{Dictionary: all.Dictionary}), inThirds(all))[0].Protected()
		rest := Count(a.Glance["nevent"])
		before := Point{}
		for _, p := range a.Curve {
			if p.Strata != before.Strata {
				before = Point{Estimate: 1}
			}

			if p.Censor == result.Withheld { // a tail shows its numbers at risk only
				if before.Censor == result.Withheld && before.Risk-p.Risk < 5 || !(p.Risk >= 5) || !(p.Event <= 0) {
					t.Errorf("%+v: the tail has %+v after %+v", c, p, before)
				}
				before = p
				continue
			}

			counts := []Count{p.Event, p.Censor, p.Risk - p.Event - p.Censor}
			if p.Event > 0 { // the fall of the curve gives the censorings before the events
				exposed := float64(p.Event) / float64(1-p.Estimate/before.Estimate)
				counts = append(counts, Count(math.Round(2*(float64(p.Risk)-exposed))))
			}
			if slices.ContainsFunc(counts, func(n Count) bool { return n != 0 && n < 5 }) {
				t.Errorf("%+v: the counts %v follow from %+v", c, counts, p)
			}
			rest -= p.Event
			before = p
		}
		if rest > 0 && rest < 5 {
			t.Errorf("%+v: %v events follow from the total", c, rest)
		}
	}
}

// TestCalendarGridOfEarlierReleases reads a state as 0.3.0 stored it: 800 patients, of whom 152 die and the others are censored, all
// within the first step of 90 days.
func TestCalendarGridOfEarlierReleases(t *testing.T) {
	all := changed(trial{90, false, inDays, 800, 0.2, 1}, 1, func(row int, _, _ float64) (float64, float64) {
		if row < 152 {
			return float64(1 + row%89), 1
		}
		return 90, 0
	})
	c := Context{Dictionary: all.Dictionary}
	tables := inThirds(all)
	curves := question(t, "survfit(Surv(time, died) ~ 1, times = 90)", c)
	other := question(t, "lm(age ~ arm)", c)

	stored := learn(t, Together{curves}, tables)
	delete(stored, "0/pieces")
	delete(stored, "0/late")
	delete(stored, "0/positions")
	stored["0/times"] = append([]float64{0, 800}, make([]float64, 44)...)
	stored["0/counts"] = []float64{648, 152}

	finished := Together{curves}
	if got := finished.Answer(stored)[0].Summary[0].Estimate; finished.Next(stored) != 0 || !(math.Abs(float64(got)-(1-152./476)) <= 1e-12) {
		t.Errorf("a finished study is read as %v", got)
	}

	if err := (Together{curves, other}).CheckResumable(stored); err == nil || finished.CheckResumable(stored) != nil {
		t.Errorf("only an interrupted study cannot go on: %v", err)
	}
}

func TestAdviceWhereFewAreCensoredOrHaveTheEvent(t *testing.T) {
	for few, advice := range []string{"more hospitals that have censored patients", "a longer follow-up"} {
		all := changed(trial{365, false, inDays, 300, 0.5, 1}, 1, func(row int, time, _ float64) (float64, float64) {
			return time, num.Indicator(row < 6 == (few == 1))
		})
		for _, text := range []string{
			"survfit(Surv(time, died) ~ arm)", "coxph(Surv(time, died) ~ arm)", "coxph(Surv(time, died == 'yes') ~ age)",
		} {
			if a := ask(t, question(t, text, Context{Dictionary: all.Dictionary}), inThirds(all))[0]; !strings.Contains(a.Refused, advice) {
				t.Errorf("%s: %q", text, a.Refused)
			}
		}
	}
}

// Readers see fewer than five censorings only in a later interval, so their numbers at risk can be too high.
func TestBoundsOfTheNumberAtRisk(t *testing.T) {
	for seed := range long.Seeds(t, 3, 30) {
		for _, patients := range []int{150, 900} {
			all := changed(trial{1826, true, inDays, patients, 0.4, 1}, seed, func(_ int, time, died float64) (float64, float64) {
				return time, died
			})
			a := ask(t, question(t, "survfit(Surv(time, died) ~ 1)", Context{Dictionary: all.Dictionary}), inThirds(all))[0].Protected()
			if len(a.Curve) == 0 {
				t.Fatalf("no curve: %s", a.Refused)
			}

			for day := Number(0); day <= a.Curve[len(a.Curve)-1].Time; day++ {
				got := a.CurveAt([]Number{day})[0]
				want := Count(all.CountPatients(func(row int) bool { return Number(all.Columns["time"][row]) >= day }))
				if !(got.RiskLow <= want) || !(got.RiskHigh >= want) {
					t.Fatalf("seed %d, day %v: %v of %d are at risk, and the bounds are %v to %v", seed, day, want, patients, got.RiskLow, got.RiskHigh)
				}
			}
		}
	}
}

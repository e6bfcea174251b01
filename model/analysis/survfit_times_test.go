package analysis

import (
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"consilium/model/analysis/internal/num"
	"consilium/model/table"
)

// followed has 600 patients in three hospitals. In R: i <- 0:599; days <- 1 + (i * 37) %% 1499; died <- i %% 5 < 3; arm <- i %% 2.
func followed() (*table.Dictionary, []*table.Table) {
	d := &table.Dictionary{Variables: []table.Variable{numeric("days", 0, 2000, 1), levels("died", "no", "yes"), levels("arm", "a", "b")}}
	tables := make([]*table.Table, 3)
	for h := range tables {
		columns := map[string][]float64{}
		for i := 200 * h; i < 200*(h+1); i++ {
			columns["days"] = append(columns["days"], float64(1+i*37%1499))
			columns["died"] = append(columns["died"], num.Indicator(i%5 < 3))
			columns["arm"] = append(columns["arm"], float64(i%2))
		}
		tables[h] = &table.Table{Dictionary: d, Rows: 200, Columns: columns}
	}
	return d, tables
}

const askedAtTimes = "survfit(Surv(days, died) ~ arm, times = c(1000, 365, 1900))"

func TestSurvivalAtAskedTimes(t *testing.T) {
	d, tables := followed()
	inR := []Estimate{ // summary(survfit(Surv(days, died) ~ arm), times = c(365, 1000))
		{Strata: "arm=a", Time: 365, Risk: 228, Estimate: 0.84425110, StdError: 0.02162062, ConfLow: 0.80292137},
		{Strata: "arm=a", Time: 1000, Risk: 97, Estimate: 0.50845250, StdError: 0.03295033, ConfLow: 0.44780420},
		{Strata: "arm=b", Time: 365, Risk: 228, Estimate: 0.84963163, StdError: 0.02118170, ConfLow: 0.80911422},
		{Strata: "arm=b", Time: 1000, Risk: 98, Estimate: 0.50509631, StdError: 0.03278719, ConfLow: 0.44475451},
	}

	shown := ask(t, question(t, askedAtTimes, Context{Dictionary: d}), tables)[0]
	if want := []GroupSize{
		{Strata: "arm=a", N: 300, Events: 180, AtLeast: false},
		{Strata: "arm=b", N: 300, Events: 180, AtLeast: false},
	}; !slices.Equal(shown.Groups, want) {
		t.Errorf("groups %v", shown.Groups)
	}

	byDay := curvesByDay(pooled(tables), "days", "died", "arm")
	byDay.Summary = byDay.CurveAt(shown.Times)
	for _, c := range []struct {
		answer         Answer
		errors, atRisk float64 // how many standard errors and patients the answer may be off
	}{{byDay, 1e-5, 0}, {shown, 0.25, 3}} {
		if !slices.EqualFunc(c.answer.Summary, inR, func(got, want Estimate) bool {
			near := func(x, y Number) bool { return math.Abs(float64(x-y)) <= c.errors*float64(want.StdError) }
			return got.Strata == want.Strata && got.Time == want.Time && math.Abs(float64(got.Risk-want.Risk)) <= c.atRisk &&
				got.RiskLow <= want.Risk && want.Risk <= got.RiskHigh &&
				near(got.Estimate, want.Estimate) && near(got.StdError, want.StdError) && near(got.ConfLow, want.ConfLow)
		}) {
			t.Errorf("%+v, want %+v to %v standard errors", c.answer.Summary, inR, c.errors)
		}
	}
}

func TestAskedTimesRevealNothingMore(t *testing.T) {
	d, tables := followed()
	c := Context{Dictionary: d}
	plain := question(t, "survfit(Surv(days, died) ~ arm)", c)
	timed := question(t, askedAtTimes, c)
	known := learn(t, timed, tables)
	if !reflect.DeepEqual(known, learn(t, plain, tables)) {
		t.Error("the hospitals learn other sums")
	}

	shown := timed.Answer(known)[0].Protected()
	if want := plain.Answer(known)[0].Protected().CurveAt(shown.Times); len(want) == 0 || !slices.Equal(shown.Summary, want) {
		t.Errorf("readers see %v, and their curve gives %v", shown.Summary, want)
	}

	if noisy := askNoisy(t, Noise{Cost: 1, Certain: 2, Hospitals: 3}, tables, 1, timed)[0]; len(noisy.Summary) == 0 || noisy.Groups != nil {
		t.Errorf("with noise: %v, groups %v", noisy.Summary, noisy.Groups)
	}
	if _, err := Ask("survfit(Surv(days, died) ~ arm, times = 3000)", c); err == nil || !strings.Contains(err.Error(), "from 0 to 2000") {
		t.Errorf("a time out of range: %v", err)
	}
}

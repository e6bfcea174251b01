package table

import (
	"fmt"
	"math"
	"testing"

	"consilium/internal/test/require"
)

func TestATimeForTheEventsAloneIsAskedAbout(t *testing.T) {
	const dictionary = "[variable]\ndays = { range = [0, 400] }\ndied = { levels = ['no', 'yes'] }"
	survival := Options{FollowUps: []FollowUp{{"days", "died"}}}

	for name, c := range map[string]struct {
		options        Options
		cells, mapping string
		line           string // the first of the hint, or "" for no decision
	}{
		"only deaths have a time":    {survival, "30,yes|,no|45,yes|,no|,no", "", `recode.days = { "" = "…" }`},
		"only survivors have a time": {survival, ",yes|300,no|250,no|280,no", "", `recode.days = { "" = "…" }`},
		"gaps in both":               {options: survival, cells: "30,yes|300,no|45,yes|250,no|,no|,yes"},
		"most are missing in both":   {options: survival, cells: "30,yes|300,no|,no|,yes|,no|,yes"},
		"no survival analysis":       {cells: "30,yes|,no|45,yes|,no|,no"},
		"answered by a time":         {options: survival, cells: "30,yes|,no|45,yes|,no|,no", mapping: `recode.days = { "" = "365" }`},
		"answered by unknown":        {options: survival, cells: "30,yes|,no|45,yes|,no|,no", mapping: `recode.days = { "" = "" }`},
	} {
		t.Run(name, func(t *testing.T) {
			requireDoubt(t, dictionary, c.mapping, c.options, invent("days,died", 120, inTurn(c.cells)), c.line)
		})
	}
}

// followed returns a table in which every tenth patient has died.
func followed(patients int, days func(row int) float64) string {
	return invent("days,died", patients, func(row int) string { return fmt.Sprint(days(row), ",", min(row%10, 1)^1) })
}

// draftedDecile returns what the draft of a private survival study says about the time.
func draftedDecile(t *testing.T, rows string) float64 {
	m := fileWith(t, "ward.csv", rows)
	m.Options = privateOptions
	m.Options.FollowUps = []FollowUp{{"days", "died"}}
	m.Options.Training = &Training{Decisive: []string{"days", "died"}}
	draft, err := Describe(t.Context(), m, nil)
	require.NoError(t, err)
	d, err := ParseDictionary([]byte(draft.Dictionary))
	require.NoError(t, err)
	return d.Find("days").NinthDecile
}

func TestATimeInAnotherUnitIsAskedAbout(t *testing.T) {
	in := func(unit float64) func(int) float64 {
		return func(row int) float64 { return math.Ceil(float64(1+row*37%1800) / unit) }
	}
	early := func(row int) float64 { return []float64{5, 12, 20, 1500}[row%4] }
	oneYear := func(row int) float64 { return min(365, float64(20+row*40)) }

	for name, c := range map[string]struct {
		proposer, partner func(int) float64
		want              string
	}{
		"months for days":      {in(1), in(30.4), "another unit"},
		"days for months":      {in(30.4), in(1), "another unit"},
		"whole years":          {in(30.4), in(365), "another unit"},
		"days for whole years": {in(365), in(1), "another unit"},
		"a fixed end":          {oneYear, in(150), "another unit"},
		"half the follow-up":   {in(1), in(2), ""},
		"early deaths":         {in(1), early, ""},
	} {
		t.Run(name, func(t *testing.T) {
			dictionary := fmt.Sprintf("[variable]\ndays = { range = [0, 9000], ninth_decile = %v }", draftedDecile(t, followed(200, c.proposer)))
			requireDoubt(t, dictionary, "", Options{}, followed(200, c.partner), c.want)
		})
	}
}

// The decile is outside ε. Ten patients must not move it, in however small a table or many rows.
func TestANinthDecileShowsNoneOfTheLongestSurvivors(t *testing.T) {
	days := func(row int) float64 { return float64(101 + row%50) }
	for patients, want := range map[int]float64{19: 0, 20: 100, 45: 100, 100: 100, 400: 100} {
		rows := followed(patients, func(row int) float64 { return days(row) * []float64{70, 1}[min(row/10, 1)] })
		if got := draftedDecile(t, rows); got != want {
			t.Errorf("%d patients give %v, want %v", patients, got, want)
		}
	}

	stays := invent("patient_id,days,died", 200, func(row int) string {
		if row < 60 {
			return fmt.Sprintf("long%d,%d,%d", row%10, 7000+row, row%2)
		}
		return fmt.Sprintf("p%d,%v,%d", row, days(row), row%2)
	})
	if got := draftedDecile(t, stays); got != 100 {
		t.Errorf("ten patients with 60 of 200 rows give %v, want 100", got)
	}
}

func TestManyNegativeTimesAreAskedAbout(t *testing.T) {
	const dictionary = "[variable]\ndays = { range = [%d, 9000] }\ndied = { levels = ['0', '1'] }"
	negativeIn := func(n int) string {
		return followed(400, func(row int) float64 { return float64(101+row) * []float64{-1, 1}[min(row%n, 1)] })
	}
	for _, lowest := range []int{0, -9000} {
		options := Options{FollowUps: []FollowUp{{"days", "died"}}}
		options.Tolerance = &Tolerance{IsPrivate: lowest < 0, Outcome: []string{"days", "died"}, Times: []string{"days"}}
		for n, want := range map[int]string{2: "negative in 200 rows", 20: "negative in 20 rows", 19: "", 100: ""} { // 20 is half of the deaths
			requireDoubt(t, fmt.Sprintf(dictionary, lowest), "", options, negativeIn(n), want)
		}
	}
}

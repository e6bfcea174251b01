package availability

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/require"
)

func total(intervals []Interval) (sum time.Duration) {
	for _, i := range intervals {
		sum += i.To - i.From
	}
	return sum
}

func near(t *testing.T, what string, got, want, tolerance float64) {
	t.Helper()
	if !(math.Abs(got-want) <= tolerance) {
		t.Errorf("%s is %v, want %v ± %v", what, got, want, tolerance)
	}
}

func TestRandomOutagesHaveTheirRateAndLength(t *testing.T) {
	const length = 100_000 * time.Hour
	absences := Model{Rate: 0.2, Outage: 2 * time.Hour}.Draw(1, "north", aMonday).Until(length)

	near(t, "the share of the time offline", float64(total(absences))/float64(length), 0.2, 0.01)
	near(t, "the mean outage in hours", total(absences).Hours()/float64(len(absences)), 2, 0.08)
}

func TestAStudyBeginsInTheStationaryDistribution(t *testing.T) {
	const seeds = 4000
	offline := 0
	for seed := range uint64(seeds) {
		if absence, _ := (Model{Rate: 0.3, Outage: time.Hour}).Draw(seed, "north", aMonday).Next(0); absence.From == 0 {
			offline++
		}
	}
	near(t, "the share of runs that begin offline", float64(offline)/seeds, 0.3, 0.025)
}

func TestDrawsFollowFromSeedAndName(t *testing.T) {
	draw := func(seed uint64, name string) []Interval {
		return Model{Rate: 0.5, Outage: time.Minute}.Draw(seed, name, aMonday).Until(time.Hour)
	}
	if !slices.Equal(draw(1, "north"), draw(1, "north")) {
		t.Error("one seed and name gave two schedules")
	}
	if slices.Equal(draw(1, "north"), draw(2, "north")) || slices.Equal(draw(1, "north"), draw(1, "south")) {
		t.Error("another seed or name gave the same schedule")
	}
}

func TestPatterns(t *testing.T) {
	friday := aMonday.Add(4*day + 12*time.Hour)
	for text, want := range map[string]struct {
		first  Interval // from Friday noon
		weekly time.Duration
	}{
		"18:00-07:00":             {Interval{6 * time.Hour, 19 * time.Hour}, 7 * 13 * time.Hour},
		"Sat, Sunday":             {Interval{12 * time.Hour, 60 * time.Hour}, 2 * day},
		"18:00 - 7:00,sat,sun":    {Interval{6 * time.Hour, 67 * time.Hour}, 61*time.Hour + 4*13*time.Hour},
		"mon-fri 11:30-13:00":     {Interval{0, time.Hour}, 5 * 90 * time.Minute},
		"sun-mon,tue 00:00-24:00": {Interval{36 * time.Hour, 108 * time.Hour}, 3 * day},
	} {
		pattern, err := ParsePattern(text)
		require.NoError(t, err)
		absences := Model{Pattern: pattern}.Draw(1, "north", friday).Until(week)
		if absences[0] != want.first || total(absences) != want.weekly {
			t.Errorf("%q: first %v and %v a week, want %v and %v", text, absences[0], total(absences), want.first, want.weekly)
		}
	}

	for _, text := range []string{"", "sat,,sun", "s", "25:00-07:00", "18:00", "08:00-08:00", "mon-sun", "mon-tue-wed", "nights"} {
		if _, err := ParsePattern(text); err == nil || !strings.Contains(err.Error(), `"`+text+`"`) {
			t.Errorf("pattern %q: got %v, want an error that quotes it", text, err)
		}
	}
}

func TestTracesAreReadAsTablesAre(t *testing.T) {
	start := time.Date(2027, time.January, 13, 0, 0, 0, 0, time.UTC)
	want := []Interval{{18 * time.Hour, 31*time.Hour + 30*time.Minute}}
	for _, text := range []string{
		"hospital,from,to\nnorth,2027-01-13 18:00,2027-01-14 07:30\nsouth,2027-01-15,2027-01-16\n",
		"Hospital;Start;End\r\nNorth;13.01.2027 18:00;14.01.2027 07:30\r\n",
		"from\tto\n1/13/2027 6:00 PM\t1/14/2027 12:00 AM\n1/13/2027 11:00 PM\t1/14/2027 7:30 AM\n",
		"from,to\n2027-01-13T19:00:00+01:00,2027-01-14T07:30:00Z\n",
		"from,to\n18h,31h30m\n",
		"from,to\n64800,113400\n",
	} {
		traces, err := parseTraces([]byte(text), []string{"north", "south"}, "north")
		require.NoError(t, err)
		if got := (Model{Trace: traces[0]}).Draw(1, "north", start).Until(week); !slices.Equal(got, want) {
			t.Errorf("%q gives %v, want %v", text, got, want)
		}
	}
}

func TestABadTraceNamesItsLine(t *testing.T) {
	const head = "hospital,from,to\nnorth,2027-01-03 18:00,2027-01-04 07:30\n"
	for text, want := range map[string]string{
		head + "nroth,2027-01-05,2027-01-06\n":       `line 3: hospital "nroth"`,
		head + "north,2027-01-06,2027-01-05\n":       "line 3: the absence ends before it begins",
		head + "north,2027-02-30,2027-03-05\n":       `line 3, column from: "2027-02-30" is not a day`,
		head + "north,2027-01-05,soon\n":             `line 3, column to: "soon" is not a date`,
		head + "north,2027-01-05 25:00,2027-01-06\n": "line 3, column from",
		head + "north,01/02/2027,03/02/2027\n":       "may begin with the day or with the month",
		"from,to\n10,20\n30,-4\n":                    "line 3, column to",
		"day,hours\nmon,3\ntue,4\n":                  "needs the columns hospital, from and to",
		"from,to\n46400.75,46401.25\n":               "line 2: 46400.75 may be seconds, or a spreadsheet",
	} {
		if _, err := parseTraces([]byte(text), []string{"north"}, "north"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %q", text, err, want)
		}
	}
}

// The expected values are R's pbinom(0:2, 8, 0.03, lower.tail = FALSE).
func TestOutagesEqualTheBinomial(t *testing.T) {
	shares := Outages(slices.Repeat([]Model{{Rate: 0.03, Outage: time.Hour}}, 8))
	for c, want := range []float64{0.216256641, 0.022340758, 0.001349863} {
		near(t, "the share without a quorum", shares[c], want, 1e-8)
	}
}

func TestOutagesCombinePatternsWithRates(t *testing.T) {
	weekend, err := ParsePattern("sat,sun")
	require.NoError(t, err)
	shares := Outages([]Model{{Pattern: weekend}, {Pattern: weekend}, {Rate: 0.5}})
	for c, want := range []float64{2.0/7 + 5.0/7*0.5, 2.0 / 7, 1.0 / 7, 0} {
		near(t, "the share without a quorum", shares[c], want, 1e-12)
	}
}

func TestRowsOfWholeDaysIncludeTheLast(t *testing.T) {
	for row, want := range map[string]time.Duration{
		"2024-01-02,2024-01-02":             day,
		"2024-01-02 00:00,2024-01-02 00:00": day,
		"2024-01-02,2024-01-04":             3 * day,
		"2024-01-02 00:00,2024-01-04 00:00": 2 * day,
		"0,8.64e+04":                        day,

		"2024-01-02 00:00,2024-01-02 00:00\n2024-01-03 10:00,2024-01-03 11:00": time.Hour,
	} {
		traces, err := parseTraces([]byte("from,to\n"+row+"\n"), []string{"north"}, "north")
		require.NoError(t, err)
		if got := total(Model{Trace: traces[0]}.Draw(1, "north", aMonday).Until(week)); got != want {
			t.Errorf("%s: absent for %v, want %v", row, got, want)
		}
	}
}

// The study takes 1 and 2 January 2024.
func TestATraceThatMayMisleadIsNamed(t *testing.T) {
	for rows, want := range map[string]string{
		"2024-01-01 18:00,2024-01-02 06:00\n2024-01-05 18:00,2024-01-06 06:00": "",
		"2024-01-01 01:00,2024-01-02 06:00":                                    "outlasts",
		"1h,2h":                                                                "outlasts",
		"2023-01-01 18:00,2023-01-02 06:00":                                    "outside",
		"2025-01-01 18:00,2025-01-02 06:00":                                    "outside",
		"2024-01-02 18:00,2024-01-04 06:00":                                    "starts before",
		"2024-01-01 01:00+01:00,2024-01-04 06:00+01:00":                        "time zones",
		"2024-01-01,2024-01-04":                                                "the last day counts",
		"2024-01-01 01:00,2024-01-04":                                          "counts as online",
		"2024-01-01 00:00,2024-01-04 00:00":                                    "counts as online",
		"":                                                                     "no absences",
		"1h,1h\n2h,3d":                                                         "line 2",
	} {
		traces, err := parseTraces([]byte("from,to\n"+rows+"\n"), []string{"north"}, "north")
		require.NoError(t, err)
		got := Model{Trace: traces[0]}.Cautions(aMonday, 2*day)
		if len(got) != min(len(want), 1) || want != "" && !strings.Contains(got[0], want) {
			t.Errorf("%q: got the cautions %q, want %q", rows, got, want)
		}
	}
}

func TestAStartWithATimeZoneWarnsOfLocalTimes(t *testing.T) {
	nights, err := ParsePattern("18:00-07:00")
	require.NoError(t, err)
	trace := func(row string) *Trace {
		traces, err := parseTraces([]byte("from,to\n"+row+"\n"), []string{"north"}, "north")
		require.NoError(t, err)
		return traces[0]
	}

	start := aMonday.In(time.FixedZone("", 3600))
	for name, c := range map[string]struct {
		model Model
		warns bool
	}{
		"pattern":     {Model{Pattern: nights}, true},
		"local times": {Model{Trace: trace("2024-01-01 01:00,2024-01-04 06:00")}, true},
		"zoned times": {Model{Trace: trace("2024-01-01 01:00+01:00,2024-01-04 06:00+01:00")}, false},
		"durations":   {Model{Trace: trace("1h,3d")}, false},
	} {
		got := strings.Join(c.model.Cautions(start, day), "\n")
		if strings.Contains(got, "start has a time zone") != c.warns {
			t.Errorf("%s: got the cautions %q; want one on the zone of start: %v", name, got, c.warns)
		}
	}
}

func TestASkippedScheduleBeginsLater(t *testing.T) {
	m := Model{Rate: 0.3, Outage: time.Hour}
	first, _ := m.Draw(1, "ash", time.Time{}).Next(0)
	second, _ := m.Draw(1, "ash", time.Time{}).Next(first.To)

	s := m.Draw(1, "ash", time.Time{})
	s.Skip(first.To)
	if got, _ := s.Next(0); got != (Interval{second.From - first.To, second.To - first.To}) {
		t.Errorf("after %v the next absence is %v, want %v less that", first.To, got, second)
	}
}

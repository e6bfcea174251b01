package studycmd

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/progress"
	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/node/health"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

// activityFor returns the code that a node lists beside a sentence on a round.
func activityFor(now string) *health.Activity {
	if !strings.HasPrefix(now, "Round ") {
		return &health.Activity{Code: health.Otherwise}
	}

	isNotNamed := func(hospital string) bool { return !strings.Contains(now, words.Name(hospital)) }
	return &health.Activity{Code: health.InRound, Waiting: slices.DeleteFunc([]string{"aachen", "bern", "chur", "dresden"}, isNotNamed)}
}

// newWatcher returns a watcher of a pipe that prints every round.
func newWatcher(tell func(format string, args ...any)) *watcher {
	return &watcher{Printer: &progress.Printer{Tell: tell, IsVerbose: true}}
}

func TestVerboseWatchPrintsALineForEachRound(t *testing.T) {
	var out strings.Builder
	w := newWatcher(func(format string, args ...any) { fmt.Fprintf(&out, format+"\n", args...) })
	r := curve.Report{
		Metrics: []string{"loss"}, Rounds: 24, Points: []curve.Point{{}},
		Hospitals: []string{"aachen", "bern", "chur", "dresden"},
		Absences:  []curve.Absence{{Hospital: "chur", From: 2, To: 2}},
		Own:       []curve.Own{{Hospital: "bern"}},
	}
	look := func(second int, now string, trainings ...curve.Report) {
		l := &service.Listed{Name: "net", State: proposal.Running, Trains: true, Round: uint64(r.Round()), Now: now, Activity: activityFor(now)}
		w.show(l, trainings, time.Unix(int64(second), 0))
	}

	look(0, "Round 0, waiting for Chur.")
	for round := range 3 {
		r.Points[round].Metrics = map[string]float64{"loss": 1 / float64(round+1)}
		r.Own[0].Points = append(r.Own[0].Points, curve.Point{Round: round, Metrics: map[string]float64{"loss": 0.25}})
		r.Points = append(r.Points, curve.Point{Round: round + 1})

		look(round*round, "Round 1, waiting for Aachen, Chur and Dresden.", r.Since(w.next))
		look(round*round, "Round 1, waiting for Chur.", r.Since(w.next))
	}
	look(15, "Round 4, waiting for Chur.", r.Since(w.next))
	look(16, "Round 4, waiting for Chur.", r.Since(w.next))

	want := `net: The training begins.
round 1 of 24   sum of all 4   loss 0.500 (here 0.250)   tested without Chur
! round 2       Chur is missing
round 2 of 24, 66 s left   sum without Chur   loss 0.333 (here 0.250)
net: Waiting for Chur.
`
	if out.String() != want {
		t.Errorf("watch prints\n%s", out.String())
	}
}

func TestWatchPromisesNoTimeForATrainingThatMaySettle(t *testing.T) {
	var line string
	w := newWatcher(func(format string, args ...any) { line = fmt.Sprintf(format, args...) })
	r := curve.Report{Rounds: 300, Points: []curve.Point{{}}, MaySettle: true}
	for round := 1; round <= 3; round++ {
		r.Points = append(r.Points, curve.Point{Round: round})
		l := &service.Listed{Name: "net", State: proposal.Running, Trains: true, Round: uint64(round)}
		w.show(l, []curve.Report{r.Since(w.next)}, time.Unix(int64(round), 0))
	}

	if !strings.Contains(line, "3 of at most 300") || strings.Contains(line, "left") {
		t.Errorf("got %q, want round 3 without a time left", line)
	}
}

func TestWatchNamesHospitalsOnlyInASlowRound(t *testing.T) {
	var lines []string
	w := newWatcher(func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) })
	bySecond := []string{"Round 1, waiting for Bern and Chur.", "Round 1, waiting for Chur.", 12: "Round 1, waiting for Chur."}
	for second, now := range bySecond {
		if now != "" {
			l := &service.Listed{Name: "glm", State: proposal.Running, Round: 1, Now: now, Activity: activityFor(now)}
			w.show(l, nil, time.Unix(int64(second), 0))
		}
	}

	if got, want := strings.Join(lines, "|"), "glm: Round 1.|glm: Round 1, waiting for Chur."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWatchFollowsTheCodeAndNotTheWording(t *testing.T) {
	var lines []string
	w := newWatcher(func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) })
	look := func(second int64, now string, activity health.Activity) {
		w.show(&service.Listed{Name: "net", State: proposal.Running, Trains: true, Now: now, Activity: &activity}, nil, time.Unix(second, 0))
	}

	look(0, "Round tables have yet to meet.", health.Activity{Code: health.Otherwise})
	look(20, "Somebody is late.", health.Activity{Code: health.InRound, Waiting: []string{"bern", "chur"}})
	if want := []string{"net: Round tables have yet to meet.", "net: Waiting for Bern and Chur."}; !slices.Equal(lines, want) {
		t.Errorf("got %q, want %q", lines, want)
	}
}

func TestWatchShowsAPauseWithoutTimeLeft(t *testing.T) {
	var lines []string
	status := ""
	w := &watcher{Printer: &progress.Printer{
		Tell:   func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) },
		Status: func(line string) { status = line },
	}}
	r := curve.Report{
		Rounds: 500, Points: []curve.Point{{}},
		Hospitals: []string{"aachen", "bern", "chur", "dresden"},
		Absences:  []curve.Absence{{Hospital: "chur", From: 2, To: 9}},
	}
	l := &service.Listed{Name: "net", State: proposal.Running, Trains: true, Decisions: []service.Decision{{Hospital: "chur"}}}
	look := func(second int, now string, ends bool) {
		l.Now, l.Activity = now, activityFor(now)
		if ends {
			l.Round++
			r.Points = append(r.Points, curve.Point{Round: len(r.Points)})
		}
		w.show(l, []curve.Report{r}, time.Unix(int64(second), 0))
	}

	look(0, "Round 2.", true)
	look(1, "Round 2, waiting for Chur.", false) // it is offline, so it is named at once
	look(2, "Round 3.", true)
	if want := "[..........] round 2 of 500, 17 min left   sum without Chur"; status != want {
		t.Errorf("got the bar %q, want %q", status, want)
	}

	l.Paused = &health.Pause{Online: 2, Hospitals: 4, Needed: 3, Missing: []string{"chur", "dresden"}}
	look(5, l.Paused.Sentences("Round 3"), false)
	if strings.Contains(status, "left") {
		t.Errorf("in a pause: %q", status)
	}

	l.Paused = nil
	look(3600, "Round 4.", true)
	look(3601, "Round 5.", true)
	if !strings.Contains(status, "8 min left") {
		t.Errorf("the pause counts towards the time left: %q", status)
	}

	want := []string{"  round 1       4 hidden updates posted, their sum reconstructed", "net: Waiting for Chur.",
		"! round 2       Chur is missing", "  round 2       sum without Chur",
		"net: Paused: 2 of 4 hospitals are online, and 3 are needed. Round 3 is waiting for Chur and Dresden.", "net: It goes on."}
	if !slices.Equal(lines, want) {
		t.Errorf("got %q", lines)
	}
}

func TestWatchNamesStragglers(t *testing.T) {
	var lines []string
	w := newWatcher(func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) })
	for i, seconds := range []float64{9, 12, 20, 30} {
		w.showLag(&service.Listed{
			Waited:  &health.Waits{Total: 2 * seconds, For: map[string]float64{"bern": 1, "chur": seconds}},
			LeftOut: []health.LeftOut{{Hospital: "dresden", Sums: 40 + i}},
		})
	}

	want := []string{
		"  ! Dresden is connected, and has been in none of the last 40 sums.",
		"  ! The rounds have waited 12 s for Chur, 50 % of their time.",
		"  ! The rounds have waited 30 s for Chur, 50 % of their time.",
	}
	if !slices.Equal(lines, want) {
		t.Errorf("got %q, want %q", lines, want)
	}
}

// Each round takes a second. The node returns no point while no round has ended since the last line.
func TestWatchJudgesTheTimeLeftAfterAPauseOrARestart(t *testing.T) {
	for name, skipped := range map[string]int{"pause": 0, "restart": 30} {
		var line string
		w := newWatcher(func(format string, args ...any) { line = fmt.Sprintf(format, args...) })
		r := curve.Report{Rounds: 100, Points: []curve.Point{{}}, Hospitals: []string{"aachen", "bern", "chur"}}
		l := &service.Listed{Name: "net", State: proposal.Running, Trains: true, Activity: &health.Activity{Code: health.InRound}}
		second := int64(0)
		look := func(rounds int) {
			for range rounds {
				r.Points = append(r.Points, curve.Point{Round: r.Round() + 1})
			}
			second++
			w.show(l, []curve.Report{r.Since(w.next)}, time.Unix(second, 0))
		}

		look(26)
		if skipped == 0 {
			l.Paused = &health.Pause{}
			look(0)
			l.Paused = nil
		}
		w.mayLag = skipped > 0
		look(min(skipped, 1))
		look(skipped)
		l.Included = r.Hospitals
		for range 3 {
			look(1)
		}

		if want := words.TimeLeft(time.Duration(100-r.Round()) * time.Second); !strings.Contains(line, want) || !strings.HasSuffix(line, "sum of all 3") {
			t.Errorf("after a %s: got %q, want %q", name, line, want)
		}
	}
}

func TestWatchNamesTheResultsByTheReadersHome(t *testing.T) {
	var printed strings.Builder
	l := &service.Listed{Name: "ages", State: proposal.Over, StoppedAfter: 3, Results: "ash/results/ages-2"}
	err := printEnd(t.Context(), &cli.App{Stdout: &printed}, "/srv/ash", l, true)
	if want := "The results are in /srv/ash/results/ages-2."; err == nil || !strings.Contains(printed.String(), want) {
		t.Errorf("got %q, want %q", &printed, want)
	}
}

func TestWatchNeedsNoNameForTheOnlyOpenStudy(t *testing.T) {
	finished, running := service.Listed{Hash: "old", State: proposal.Finished}, service.Listed{Hash: "new", State: proposal.Running}
	for _, c := range []struct {
		all  []service.Listed
		want string
	}{
		{nil, ""},
		{[]service.Listed{finished}, "old"},
		{[]service.Listed{finished, running}, "new"},
		{[]service.Listed{finished, finished}, ""},
		{[]service.Listed{running, running}, ""},
	} {
		if got, err := findOnlyOpen(c.all); got != c.want || (err == nil) != (c.want != "") {
			t.Errorf("among %d studies: got %q, %v, want %q", len(c.all), got, err, c.want)
		}
	}
}

package studycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/node/health"
	"consilium/node/results"
	"consilium/node/service"
)

const (
	watchEvery = 250 * time.Millisecond

	// restartWait is how long watch waits for a node that has stopped while it was watched.
	restartWait = 5 * time.Minute

	// slowRound is how long a round lasts before watch names the hospitals that it waits for. Every healthy round waits for some,
	// and until a dead node has been noticed, it also waits for the healthy ones that the dead one holds up.
	slowRound = 10 * time.Second

	maxWatchedMetrics = 4
)

// watchStudy prints a line for each round until the study has ended. Others may have finished before this hospital has written its
// results.
func watchStudy(ctx context.Context, a *cli.App, f *Flags, name string) (*Report, error) {
	client := service.NewClient(f.Home)
	enough := f.deadline()
	w := &watcher{tell: a.Progressf, mayLag: true}
	if a.Live() {
		w.status = a.Statusf
	}

	waits := 20 // polls for results that have yet to arrive from other hospitals
	for seen := false; ; seen = true {
		shown, err := client.Look(ctx, name)
		if seen && errors.Is(err, service.ErrNotRunning) {
			a.Progressf("  ! The node has stopped. Waiting for it to start again.")
			if shown, err = awaitRestart(ctx, client, name, enough); err == nil {
				a.Progressf("  + The node is back.")
				w.mayLag = true
			}
		}
		if err != nil {
			return nil, err
		}
		a.TakeNamesakes(shown)
		name = shown.Hash // later studies may have the same name

		ended := shown.State.Closed() && !shown.Saving
		if shown.Arriving() {
			ended = waits == 0
			if !ended && !shown.Saving {
				waits--
			}
		}
		if a.Remote {
			*shown = shown.Outside()
		}

		var trainings []curve.Report
		// A training that had ended before the first look is not replayed round by round: printEnd summarises it.
		if shown.Trains && (w.following || !shown.State.Closed()) {
			if trainings, err = readTraining(ctx, a, client, name, w.next); errors.Is(err, service.ErrNotRunning) {
				continue
			} else if err != nil {
				return nil, err
			}
		}
		w.show(shown, trainings, time.Now())
		if ended {
			a.Screen().Clear()
			err := printEnd(ctx, a, f.Home, shown)
			printScriptFiles(a, f.Home, shown)
			return &Report{Listed: *shown}, err
		}

		select {
		case <-ctx.Done():
			return nil, errors.New("stopped watching; the study goes on")
		case <-enough:
			if !shown.State.Closed() {
				return &Report{Listed: *shown}, &watchTimeoutError{shown.Now}
			}
			waits = 0
		case <-time.After(watchEvery):
		}
	}
}

// awaitRestart returns a study once its node answers again. After restartWait, or when the person has waited enough, it returns the
// error that says that the node is not running.
func awaitRestart(ctx context.Context, client *service.Client, name string, enough <-chan time.Time) (*service.Listed, error) {
	limit := time.After(restartWait)
	for {
		shown, err := client.Look(ctx, name)
		if !errors.Is(err, service.ErrNotRunning) {
			return shown, err
		}

		select {
		case <-ctx.Done():
			return nil, err
		case <-enough:
			return nil, err
		case <-limit:
			return nil, err
		case <-time.After(watchEvery):
		}
	}
}

// awaitResults waits while the node downloads or writes the results of a study that has just ended, and for a moment if that has yet to
// begin.
func awaitResults(ctx context.Context, client *service.Client, l *service.Listed) (_ *service.Listed, err error) {
	const pause, tries = 100 * time.Millisecond, 50
	for try := 0; err == nil && (l.Saving || l.Arriving() && try < tries); {
		if !l.Saving {
			try++
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(pause):
			l, err = client.Look(ctx, l.Hash)
		}
	}
	return l, err
}

// readTraining returns the learning curves of a study. Somebody who may only ask gets the joint ones.
func readTraining(ctx context.Context, a *cli.App, client *service.Client, name string, since int) ([]curve.Report, error) {
	reports, err := client.Training(ctx, name, since)
	for i := range reports {
		if a.Remote {
			reports[i] = reports[i].Joint()
		}
	}
	return reports, err
}

// printEnd prints how a study has ended, and returns an error unless it has finished.
func printEnd(ctx context.Context, a *cli.App, home string, l *service.Listed) error {
	a.Printf("%s: %s\n", l.Name, l.Now)
	if l.Trains {
		reports, err := awaitTraining(ctx, a, service.NewClient(home), l)
		if err != nil {
			return err
		}
		if len(reports) > 0 {
			a.Printf("%s\n", curve.Texts(reports))
			PrintDetails(a, reports)
		}
	}

	printWaits(a, l)

	err := unfinishedError(l)
	if l.Results != "" && (err == nil || l.StoppedAfter > 0) {
		a.Printf("The results are in %s.\n", resultsIn(home, l))
	}
	return err
}

// resultsIn returns the folder of a study's results as this command reaches it. The node's own path may begin in another working folder.
func resultsIn(home string, l *service.Listed) string {
	return results.Folder(home, filepath.Base(l.Results))
}

// printScriptFiles says on standard error where a script's last run leaves its files. That run begins only when the study has finished.
func printScriptFiles(a *cli.App, home string, l *service.Listed) {
	if a.Remote || l.Results == "" {
		return
	}
	if text := results.ScriptFiles(home, resultsIn(home, l)); text != "" {
		a.Progressf("%s", strings.TrimSuffix(text, "\n"))
	}
}

// printWaits names the stragglers of a study on standard error. Standard output has what hospitals may compare with each other.
func printWaits(a *cli.App, l *service.Listed) {
	for _, sentence := range l.Waited.Sentences() {
		a.Progressf("%s", sentence)
	}
}

// watcher decides which lines a person sees while a study runs.
type watcher struct {
	tell func(format string, args ...any)
	// status, if set, gets the rounds and shows only the latest. tell then gets the changes in who takes part.
	status  func(format string, args ...any)
	missing []string // from the latest round that was shown
	metrics []string // of the latest evaluation that was shown

	paused bool      // at the last look
	said   string    // the last sentence
	round  uint64    // of the protocol
	since  time.Time // when that round was first seen

	waited  map[string]float64 // seconds, by straggler, when it was last named
	leftOut []health.LeftOut   // at the last look

	following bool // a training, from its round next on
	next      int
	pace      []roundMark // the latest rounds of the training that were seen to end
	mayLag    bool        // the node has seen no sum since its start, and may be about to skip the rounds that it has missed
}

// roundMark is a number of finished rounds, and when it was first seen.
type roundMark struct {
	rounds int
	at     time.Time
}

// show prints what is new. Of several networks it follows the one that has come furthest.
func (w *watcher) show(l *service.Listed, trainings []curve.Report, now time.Time) {
	if l.Paused == nil && w.paused && !l.State.Closed() {
		w.tell("%s: It goes on.", l.Name)
		w.pace = nil // the pause says nothing about the time left
		w.since = now
	}
	w.paused = l.Paused != nil
	if w.mayLag {
		w.pace = nil
		w.mayLag = l.Included == nil
	}

	if len(trainings) > 0 {
		w.showRounds(slices.MaxFunc(trainings, func(a, b curve.Report) int { return a.Round() - b.Round() }), l.State.Closed(), now)
	}
	if l.State.Closed() {
		return
	}
	w.showLag(l)

	if l.Round != w.round || w.since.IsZero() {
		w.round = l.Round
		w.since = now
	}

	// The awaited hospitals are named only if the round is slow. A wait for one that is known to be offline counts as slow after a
	// second already.
	activity := *cmp.Or(l.Activity, &health.Activity{Code: health.Otherwise})
	inRound := activity.Code == health.InRound
	waited := now.Sub(w.since)
	slow := len(activity.Waiting) > 0 && (waited >= slowRound || awaitsOffline(l, activity.Waiting) && waited >= time.Second)

	// For a training, showRounds prints the rounds, so the protocol's own count is left out.
	sentence := l.Now
	switch {
	case !inRound:
	case l.Trains && slow:
		sentence = "Waiting for " + words.And(words.Names(activity.Waiting)) + "."
	case l.Trains && w.following:
		w.said = ""
		return
	case l.Trains:
		sentence = "The training begins."
	case !slow:
		sentence = fmt.Sprintf("Round %d.", cmp.Or(uint64(l.TrainingRound), l.Round))
	}

	switch {
	case sentence == w.said:
	case w.status != nil && inRound && !l.Trains:
		w.status("%s: %s", l.Name, sentence)
	default:
		w.tell("%s: %s", l.Name, sentence)
		if w.paused && w.status != nil { // replaces the line of the last round, with its time left
			w.status("paused")
		}
	}
	w.said = sentence
}

// showLag names a straggler each time the wait for it has doubled, and a hospital that is left out when that begins.
func (w *watcher) showLag(l *service.Listed) {
	if w.waited == nil {
		w.waited = map[string]float64{}
	}
	for _, name := range l.Waited.Stragglers() {
		if seconds := l.Waited.For[name]; seconds >= 2*w.waited[name] {
			w.waited[name] = seconds
			w.tell("  ! %s", l.Waited.Sentence(name))
		}
	}

	for _, out := range l.LeftOut {
		if !slices.ContainsFunc(w.leftOut, func(known health.LeftOut) bool { return known.Hospital == out.Hospital }) {
			w.tell("  ! %s", out)
		}
	}
	w.leftOut = l.LeftOut
}

// awaitsOffline reports whether one of the awaited hospitals is not connected.
func awaitsOffline(l *service.Listed, awaited []string) bool {
	return slices.ContainsFunc(l.Decisions, func(d service.Decision) bool { return !d.Connected && slices.Contains(awaited, d.Hospital) })
}

// showRounds prints a line for each new round. A round's model is evaluated in the next round, and its line waits for that.
func (w *watcher) showRounds(r curve.Report, closed bool, now time.Time) {
	if len(r.Points) == 0 && w.following { // no round has ended since the last line, and Round would be 0
		return
	}

	last := r.Round()
	if n := len(w.pace); n == 0 || w.pace[n-1].rounds < last {
		const remembered = 20
		w.pace = append(w.pace[max(0, n-remembered):], roundMark{last, now})
	}
	if len(r.Metrics)+len(r.Estimated) > 0 && !closed {
		last--
	}

	// A training that was under way at the first look is shown from its latest round, and one that began later from its start.
	if !w.following {
		w.following = true
		w.next = max(last, 0)
		if !w.since.IsZero() {
			w.next = 0
		}
	}

	for _, p := range r.Points {
		// Round 0 is the untrained model, which gets a line only if it was evaluated.
		if p.Round >= w.next && p.Round <= last && (p.Round > 0 || len(p.Metrics) > 0) {
			w.showRound(r, p)
			w.next = p.Round + 1
		}
	}
}

func (w *watcher) showRound(r curve.Report, p curve.Point) {
	if w.status == nil {
		w.tell("%s", w.roundLine(r, p, watchedMetrics(r, p)))
		return
	}

	missing := r.Missing(p.Round)
	for _, name := range r.Hospitals {
		was := slices.Contains(w.missing, name)
		is := slices.Contains(missing, name)
		switch {
		case is && !was:
			w.tell("  ! %s is missing from round %d", words.Name(name), p.Round)
		case was && !is:
			w.tell("  + %s is back in round %d", words.Name(name), p.Round)
		}
	}
	w.missing = missing

	if metrics := watchedMetrics(r, p); metrics != nil {
		w.metrics = metrics
	}
	w.status("%s", w.roundLine(r, p, w.metrics))
}

// watchedMetrics writes the first metrics of a round, each with its value on this hospital's test examples.
func watchedMetrics(r curve.Report, p curve.Point) (texts []string) {
	for _, name := range r.Metrics[:min(len(r.Metrics), maxWatchedMetrics)] {
		if _, measured := p.Metrics[name]; !measured {
			continue
		}

		text := words.Printable(name) + " " + curve.Format(p.Metrics, name)
		if len(r.Own) > 0 {
			text += " (here " + curve.Format(curve.At(r.Own[0].Points, p.Round).Metrics, name) + ")"
		}
		texts = append(texts, text)
	}
	return texts
}

// roundLine writes "round  4 of 24    2.1 s     42 s left   loss 0.412 (here 0.398)   all four". Where lines stay, the
// hospitals come last, so that the columns are aligned however many are missing.
func (w *watcher) roundLine(r curve.Report, p curve.Point, metrics []string) string {
	took := ""
	left := ""
	if own, known := w.durationOf(p.Round); known {
		took = fmt.Sprintf("%.1f s", own.Seconds())
	}

	// The time left is extrapolated from the remembered rounds. A training that stops by itself rarely comes near its limit.
	first := w.pace[0]
	latest := w.pace[len(w.pace)-1]
	if latest.rounds > first.rounds && p.Round > 0 && r.End == curve.Running && !w.paused && !r.MayEndEarly() {
		each := latest.at.Sub(first.at) / time.Duration(latest.rounds-first.rounds)
		if rest := each * time.Duration(r.Rounds-r.Round()); rest >= time.Second {
			left = words.TimeLeft(rest)
		}
	}

	who := describeAttendance(r, p)
	if w.status != nil { // a narrow terminal cuts the end of this line, so the hospitals come first
		columns := slices.Concat([]string{fmt.Sprintf("round %d of %d", p.Round, r.Rounds), who, left}, metrics, []string{took})
		return strings.Join(slices.DeleteFunc(columns, func(text string) bool { return text == "" }), "   ")
	}

	width := len("99 min left")
	if r.MayEndEarly() {
		width = 0
	}
	head := fmt.Sprintf("round %*d of %d  %7s  %*s", len(fmt.Sprint(r.Rounds)), p.Round, r.Rounds, took, width, left)
	return strings.Join(slices.Concat([]string{head}, metrics, []string{who}), "   ")
}

// describeAttendance says whom a round lacks. Its model is tested in the next round, which may lack others.
func describeAttendance(r curve.Report, p curve.Point) string {
	var parts []string
	missing := r.Missing(p.Round)
	if p.Round == 0 {
		parts = append(parts, "at the start")
	} else if missing != nil {
		parts = append(parts, "without "+words.And(words.Names(missing)))
	}

	untested := r.AbsentFromTest(p.Round)
	if len(p.Metrics) > 0 && slices.ContainsFunc(untested, func(name string) bool { return !slices.Contains(missing, name) }) {
		parts = append(parts, "tested without "+words.And(words.Names(untested)))
	}
	return cmp.Or(strings.Join(parts, ", "), "all "+words.Number(len(r.Hospitals)))
}

// durationOf returns how long a round took. Rounds that ended between the same two looks share that time.
func (w *watcher) durationOf(round int) (time.Duration, bool) {
	for i := 1; i < len(w.pace); i++ {
		before := w.pace[i-1]
		after := w.pace[i]
		if before.rounds < round && round <= after.rounds {
			return after.at.Sub(before.at) / time.Duration(after.rounds-before.rounds), true
		}
	}
	return 0, false
}

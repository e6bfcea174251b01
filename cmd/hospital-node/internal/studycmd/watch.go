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

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/progress"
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

func newStudyWatch(a *cli.App) *cobra.Command {
	f := &Flags{}
	cmd := &cobra.Command{
		Use:   "watch [NAME]",
		Short: "Follow a study until it has ended",
		Long: "Shows the progress and who drops out, and ends as `study results` does. --verbose prints every round,\n" +
			"with its joint and local metrics. The only open study needs no NAME.",
		Args: func(cmd *cobra.Command, args []string) error { return cli.NoArgs(cmd, args[min(1, len(args)):]) },
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			f.timed = cmd.Flags().Changed("timeout")
			if len(args) == 1 {
				return watchStudy(cmd.Context(), a, f, args[0])
			}

			all, err := service.NewClient(f.Home).List(cmd.Context())
			if err != nil {
				return nil, err
			}
			hash, err := findOnlyOpen(all)
			if err != nil {
				return nil, err
			}
			return watchStudy(cmd.Context(), a, f, hash)
		}),
	}
	cli.HomeFlag(cmd, &f.Home)
	cmd.Flags().DurationVar(&f.timeout, "timeout", 0, "stop watching after this time, such as 20s, with exit code 3; the study continues")
	return cmd
}

// findOnlyOpen returns the hash of the only open study. A federation's only study counts as well, since it may end before the command is typed.
func findOnlyOpen(all []service.Listed) (string, error) {
	if len(all) > 1 {
		all = slices.DeleteFunc(all, func(l service.Listed) bool { return l.State.Closed() })
	}
	if len(all) != 1 {
		return "", cli.BadInput(fmt.Errorf("name the study, since %d are open; `hospital-node study list` shows all", len(all)))
	}
	return all[0].Hash, nil
}

// watchStudy prints the progress of a study until it has ended. Others may have finished before this hospital has written its results.
func watchStudy(ctx context.Context, a *cli.App, f *Flags, name string) (*Report, error) {
	client := service.NewClient(f.Home)
	enough := f.deadline()
	w := &watcher{Printer: a.Printer(), mayLag: true}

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
		hasResults := shown.Results != ""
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
			w.End()
			return &Report{Listed: *shown}, printEnd(ctx, a, f.Home, shown, hasResults)
		}

		select {
		case <-ctx.Done():
			w.End()
			return nil, errors.New("stopped watching; the study goes on")
		case <-enough:
			if !shown.State.Closed() {
				w.End()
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

// printEnd prints the results of a study, or how it has ended without them. It returns an error unless the study has finished.
func printEnd(ctx context.Context, a *cli.App, home string, l *service.Listed, hasResults bool) error {
	a.Printf("%s: %s\n", l.Name, l.Now)
	failure := unfinishedError(l)
	if failure == nil && hasResults && !a.JSON { // whose document is only the listing
		_, err := printResults(ctx, a, home, l, false)
		return err
	}

	if l.Trains {
		reports, err := awaitTraining(ctx, a, service.NewClient(home), l)
		if err != nil {
			return err
		}
		a.Printf("%s", curve.Texts(reports))
		PrintDetails(a, reports)
	}
	printWaits(a, l)
	if l.Results != "" && l.StoppedAfter > 0 {
		a.Printf("The results are in %s.\n", resultsIn(home, l))
	}
	return failure
}

// resultsIn returns the folder of a study's results as this command reaches it. The node's own path may begin in another working folder.
func resultsIn(home string, l *service.Listed) string {
	return results.Folder(home, filepath.Base(l.Results))
}

// printWaits names the stragglers of a study on standard error. Standard output has what hospitals may compare with each other.
func printWaits(a *cli.App, l *service.Listed) {
	for _, sentence := range l.Waited.Sentences() {
		a.Progressf("%s", sentence)
	}
}

// watcher decides which lines a person sees while a study runs.
type watcher struct {
	*progress.Printer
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
	mayLag    bool // the node has seen no sum since its start, and may be about to skip the rounds that it has missed
}

// show prints what is new. Of several networks it follows the one that has come furthest.
func (w *watcher) show(l *service.Listed, trainings []curve.Report, now time.Time) {
	if l.Paused == nil && w.paused && !l.State.Closed() {
		w.Tell("%s: It goes on.", l.Name)
		w.ForgetPace() // the pause says nothing about the time left
		w.since = now
	}
	w.paused = l.Paused != nil
	if w.mayLag {
		w.ForgetPace()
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
	case inRound && !l.Trains && !slow:
		w.Show(now, l.Name+": "+sentence)
	default:
		w.End() // the bar's time left is no longer true
		w.Tell("%s: %s", l.Name, sentence)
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
			w.Tell("  ! %s", l.Waited.Sentence(name))
		}
	}

	for _, out := range l.LeftOut {
		if !slices.ContainsFunc(w.leftOut, func(known health.LeftOut) bool { return known.Hospital == out.Hospital }) {
			w.Tell("  ! %s", out)
		}
	}
	w.leftOut = l.LeftOut
}

// awaitsOffline reports whether one of the awaited hospitals is not connected.
func awaitsOffline(l *service.Listed, awaited []string) bool {
	return slices.ContainsFunc(l.Decisions, func(d service.Decision) bool { return !d.Connected && slices.Contains(awaited, d.Hospital) })
}

// showRounds reports each new round. A round's model is evaluated in the next round, and its report waits for that.
func (w *watcher) showRounds(r curve.Report, closed bool, now time.Time) {
	if len(r.Points) == 0 && w.following { // no round has ended since the last line, and Round would be 0
		return
	}

	last := r.Round()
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
		if p.Round >= w.next && p.Round <= last {
			w.showRound(r, p, now)
			w.next = p.Round + 1
		}
	}
}

func (w *watcher) showRound(r curve.Report, p curve.Point, now time.Time) {
	if p.Round == 0 { // the untrained model
		return
	}

	missing := words.Names(r.Missing(p.Round))
	for _, name := range words.Names(r.Hospitals) {
		switch was, is := slices.Contains(w.missing, name), slices.Contains(missing, name); {
		case is && !was:
			w.Event('!', fmt.Sprintf("round %d", p.Round), name+" is missing")
		case was && !is:
			w.Event('+', fmt.Sprintf("round %d", p.Round), name+" is back")
		}
	}
	w.missing = missing

	// The bar keeps the latest evaluation. A round's model is tested in the next round, which may lack other hospitals.
	if metrics := watchedMetrics(r, p); metrics != nil || w.IsVerbose {
		w.metrics = metrics
		if untested := r.AbsentFromTest(p.Round); metrics != nil && untested != nil && !slices.Equal(words.Names(untested), missing) {
			w.metrics = append(metrics, "tested without "+words.And(words.Names(untested)))
		}
	}
	w.Round(progress.Round{
		Number: p.Round, Total: r.Rounds, MayEndEarly: r.MayEndEarly(), Time: now,
		Hospitals: len(r.Hospitals), Missing: missing, Detail: strings.Join(w.metrics, "   "),
	})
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

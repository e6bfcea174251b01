package testnet

import (
	"cmp"
	"time"

	"consilium/model"
	"consilium/testnet/rehearsal"
)

const (
	longDemo    = 2 * time.Minute // a training that will take longer says so
	minPaceTime = 3 * time.Second // for which rounds are timed before their pace counts
)

// lengthWatcher times the first rounds of a demo's training, and warns once if it will be long.
type lengthWatcher struct {
	warn   func(rehearsal.Length)
	warned bool

	trained int
	last    time.Time // of the latest report of rounds
	timed   interval  // since the first report
	slowest interval  // between two reports
}

// interval is the time that some rounds of training have taken, with the evaluations between them.
type interval struct {
	rounds int
	took   time.Duration
}

// watchLength returns a receiver of events that also passes them on to tell.
func watchLength(tell func(Event), warn func(rehearsal.Length)) func(Event) {
	w := &lengthWatcher{warn: warn}
	return func(e Event) {
		tell(e)
		switch {
		case w.warned || cmp.Or(e.shownStep, e.Step) != model.StepTrain:
		case e.What == RoundDone && e.Detail == "":
			w.observe(e, w.trained+1, e.trainingRounds)
		case e.What == Shared:
			w.observe(e, int(e.Round), int(e.Rounds)-1)
		}
	}
}

// observe notes that the training has finished so many of its planned rounds.
func (w *lengthWatcher) observe(e Event, trained, planned int) {
	if w.trained > 0 {
		latest := interval{trained - w.trained, e.Time.Sub(w.last)}
		w.timed = interval{w.timed.rounds + latest.rounds, w.timed.took + latest.took}
		if latest.took > w.slowest.took {
			w.slowest = latest
		}
	}
	w.trained = trained
	w.last = e.Time

	// The slowest interval is left out, since the demo's dropout holds up one round.
	usual := interval{w.timed.rounds - w.slowest.rounds, w.timed.took - w.slowest.took}
	if usual.took < minPaceTime || usual.rounds < 1 {
		return
	}

	// Once half is done, starting again with fewer rounds would save little.
	length := rehearsal.Length{Rounds: planned, Pace: usual.took / time.Duration(usual.rounds), MayEndEarly: e.AtMost}
	if length.Total() > longDemo && 2*trained <= planned {
		w.warned = true
		w.warn(length)
	}
}

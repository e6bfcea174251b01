package testnet

import (
	"testing"
	"time"

	"consilium/model"
	"consilium/testnet/rehearsal"
)

func TestOnlyALongDemoSaysSoAtItsStart(t *testing.T) {
	const long = "At this pace, the training of 10,000 rounds takes about 15 min"
	const advice = ". With --rounds 600 it would take about 54 s."
	for name, c := range map[string]struct {
		event Event
		want  string
	}{
		"long":           {Event{What: RoundDone, trainingRounds: 10_000}, long + advice},
		"early stopping": {Event{What: RoundDone, trainingRounds: 10_000, AtMost: true}, long + ", unless it stops early" + advice},
		"on shares":      {Event{What: Shared, Rounds: 10_001}, long + advice},
		"117 s":          {Event{What: RoundDone, trainingRounds: 1300}, ""},
		"unknown length": {Event{What: RoundDone}, ""},
		"no sums":        {Event{What: RoundDone, trainingRounds: 10_000, Detail: "too few"}, ""},
	} {
		got := ""
		tell := watchLength(func(Event) {}, func(l rehearsal.Length) { got += l.Advice("--rounds %d") })

		e := c.event
		e.Step = model.StepTrain
		for e.Round = 1; e.Round <= 50; e.Round++ {
			e.Time = e.Time.Add(90 * time.Millisecond)
			if e.Round == 3 { // a hospital drops out
				e.Time = e.Time.Add(30 * time.Second)
			}
			tell(e)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

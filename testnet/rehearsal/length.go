package rehearsal

import (
	"fmt"
	"time"

	"consilium/internal/base/words"
)

// Length is an estimate of how long a demo's training takes.
type Length struct {
	Rounds      int           // that are planned
	Pace        time.Duration // of a round so far, with its share of the evaluations
	MayEndEarly bool
}

// Total returns the time of all planned rounds.
func (l Length) Total() time.Duration { return time.Duration(l.Rounds) * l.Pace }

// Advice gives the estimate, and a round number of rounds that fits into a minute. setting is a format that says how to ask for them.
func (l Length) Advice(setting string) string {
	short := Length{Rounds: max(1, int(time.Minute/l.Pace)), Pace: l.Pace}
	unit := 1
	for 10*unit <= short.Rounds {
		unit *= 10
	}
	short.Rounds -= short.Rounds % unit

	unless := ""
	if l.MayEndEarly {
		unless = ", unless it stops early"
	}
	return fmt.Sprintf("At this pace, the training of %s takes about %s%s. With %s it would take about %s.",
		words.Count(l.Rounds, "round"), words.RoughDuration(l.Total().Seconds()), unless,
		fmt.Sprintf(setting, short.Rounds), words.RoughDuration(short.Total().Seconds()))
}

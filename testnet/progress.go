package testnet

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/words"
	"consilium/node/trainer"
)

// Progress prints the events of a running testnet, in lines. Of a series of rounds with the same step and the same hospitals it
// prints the first, the last before something happens, and a few in between.
type Progress struct {
	Tell func(format string, args ...any)

	started time.Time
	shown   Event // the last round that was printed
	skipped Event // the last round since then, or the zero value
}

const (
	maxRoundsShown = 3               // of a series of equal rounds, beside its first and last
	maxSilence     = 5 * time.Second // after which any round is printed
)

// Event prints an event, if it matters to people.
func (p *Progress) Event(e Event) {
	if p.started.IsZero() {
		p.started = e.Time
	}

	switch e.What {
	case Strike, Back, Waiting, Ended:
		p.flush()
	}

	switch e.What {
	case Start:
		p.Tell("%s", e.Detail)
	case Strike:
		fault := ": " + e.Detail
		if e.Detail == "kill" {
			fault = " is killed"
		}
		p.Tell("  ! %s%s in phase %s of round %d", e.Hospital, fault, e.Phase, e.Round)
	case Back:
		p.Tell("  + %s is back before round %d", e.Hospital, e.Round)
	case Waiting:
		p.Tell("  … round %d, phase %s: waiting for %s", e.Round, e.Phase, e.Detail)
	case Resumed:
		p.Tell("  + %s resume, at round %d", e.Detail, e.Round)
	case Regrouped:
		p.Tell("  + without the hospitals that are gone for good, the secrets are reshared among %s", e.Detail)
	case Shared:
		at := ""
		if e.Step == "train" {
			at = fmt.Sprintf("%d of %d steps", e.Round, e.Rounds-1)
		}
		p.Tell("%-12s %-16s %6.0f ms  %9s sent", e.Step, at, 1000*e.Time.Sub(p.started).Seconds(), words.Bytes(e.Bytes))
	case RoundDone:
		p.round(e)
	}
}

// round prints a finished round, or holds it back if it is like the one before.
func (p *Progress) round(e Event) {
	undisturbed := p.shown.What != "" && slices.Equal(e.Included, p.shown.Included) && e.Detail == "" && p.shown.Detail == ""
	if e.Detail == "" && trainer.SumsMetrics(e.Step) { // it would interrupt every series of rounds
		return
	}

	alike := undisturbed && e.Step == p.shown.Step
	if !alike {
		p.flush()
	}

	stride := max(10, (e.Rounds/maxRoundsShown+5)/10*10)
	if alike && e.Round%stride != 0 && e.Time.Sub(p.shown.Time) < maxSilence {
		p.skipped = e
		return
	}
	p.print(e)
}

// flush prints the round that was held back.
func (p *Progress) flush() {
	if p.skipped.What != "" {
		p.print(p.skipped)
	}
}

func (p *Progress) print(e Event) {
	p.shown, p.skipped = e, Event{}

	loss := ""
	if e.loss != nil {
		loss = fmt.Sprintf("test loss %#.4g", *e.loss)
	}
	summed := Summed(e.Included, e.Detail)
	if e.Detail != "" && trainer.SumsMetrics(e.Step) {
		summed = "no sum, so its metrics are empty"
	}
	last := max(e.Round, e.Rounds) // that of questions is an estimate
	line := fmt.Sprintf("round %*d/%d  %-11s %-32s %-17s %4.0f ms %8s  %s", len(fmt.Sprint(last)), e.Round, last, e.Step,
		summed, loss, 1000*e.Seconds, words.Bytes(e.Bytes), p.remaining(e))
	p.Tell("%s", strings.TrimRight(line, " "))
}

// Summed describes the result of a round, in a line.
func Summed(included []string, unopened string) string {
	if unopened != "" {
		return "CAME TO NOTHING, taken again"
	}
	return "sum of " + words.Listed(included, nil)
}

// remaining estimates the remaining time from the time that has passed, if it is long enough to matter.
func (p *Progress) remaining(e Event) string {
	done := e.Time.Sub(p.started)
	if e.Round >= e.Rounds {
		return ""
	}

	left := done * time.Duration(e.Rounds-e.Round) / time.Duration(e.Round+1)
	if e.Round == 0 || left < 2*maxSilence { // round 0 includes the start of the nodes
		return ""
	}
	if e.AtMost {
		return fmt.Sprintf("at most %.0f s left", left.Seconds())
	}
	return fmt.Sprintf("%.0f s left", left.Seconds())
}

package testnet

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/words"
	"consilium/model"
	"consilium/node/trainer"
)

// Progress prints the events of a running testnet, in lines. Only training rounds are numbered, from 1. Of a series of rounds with
// the same step and the same hospitals it prints the first, the last before something happens, and a few in between.
type Progress struct {
	Tell func(format string, args ...any)
	// Status, if set, replaces a line that is updated in place, and removes it when called with "". It then gets the rounds, and
	// Tell only the events and the last training round.
	Status func(line string)

	started    time.Time
	trained    int       // rounds of training that have a sum
	trainStart time.Time // when the first of them ended
	latest     uint64    // number of the last round that has ended, of any step
	shown      Event     // the last round that was printed
	pending    string    // the line of a later round that Tell has not had yet
	labelWidth int       // of the first column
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
	case Strike, Back, Waiting:
		if p.Status == nil {
			p.flush()
		}
	case Complete, Ended:
		if p.Status != nil {
			p.Status("")
		}
		p.flush()
	}

	switch e.What {
	case Start:
		p.Tell("%s", e.Detail)
	case Strike:
		p.fault(e)
	case Back:
		if e.Seconds > 0 {
			p.Tell("  + %s is back in %s, after %.1f s", e.Hospital, p.roundOf(e), e.Seconds)
		} else {
			p.Tell("  + %s is back before %s", e.Hospital, p.roundOf(e))
		}
	case Waiting:
		p.Tell("  … %s, phase %s: waiting for %s", p.roundOf(e), e.Phase, e.Detail)
	case Resumed:
		p.Tell("  + %s resume, at round %d", e.Detail, e.Round)
	case Regrouped:
		p.Tell("  + without the hospitals that are gone for good, the secrets are reshared among %s", e.Detail)
	case Shared:
		p.stepOnShares(e)
	case RoundDone:
		p.round(e)
	}

	if e.warning != "" {
		p.Tell("Warning: %s.", e.warning)
	}
}

func (p *Progress) fault(e Event) {
	switch {
	case e.prolongs:
		p.Tell("  ! %s stays away: %s in %s", e.Hospital, e.Detail, p.roundOf(e))
	case e.Detail == "kill":
		p.Tell("  ! %s is killed in phase %s of %s", e.Hospital, e.Phase, p.roundOf(e))
	default:
		p.Tell("  ! %s: %s in phase %s of %s", e.Hospital, e.Detail, e.Phase, p.roundOf(e))
	}
}

// roundOf names the round of an event as its fault does. A plain number includes rounds that count or evaluate, so the training's own
// number follows where the two differ.
func (p *Progress) roundOf(e Event) string {
	switch {
	case e.trainingRounds > 0 && e.trainingRound > uint64(e.trainingRounds):
		return "the final evaluation"
	case e.trainingRound > 0:
		return fmt.Sprintf("training round %d", e.trainingRound)
	}

	text := fmt.Sprintf("round %d", e.Round)
	if p.trained > 0 && p.trained < e.trainingRounds && p.latest > uint64(p.trained) {
		text += fmt.Sprintf(" (after training round %d)", p.trained)
	}
	return text
}

func (p *Progress) stepOnShares(e Event) {
	at := ""
	if e.Step == model.StepTrain {
		at = fmt.Sprintf("%d of %d steps", e.Round, e.Rounds-1)
	}
	line := fmt.Sprintf("%-12s %-16s %6.0f ms  %9s sent", e.Step, at, 1000*e.Time.Sub(p.started).Seconds(), words.Bytes(e.Bytes))

	if p.Status != nil {
		p.Status(line)
	} else {
		p.Tell("%s", line)
	}
}

// round prints a finished round, or holds it back if it is like the one before.
func (p *Progress) round(e Event) {
	e.Step = cmp.Or(e.shownStep, e.Step)
	trains := e.Step == model.StepTrain
	aborted := e.Detail != ""
	if trains && !aborted {
		if p.trained++; p.trained == 1 {
			p.trainStart = e.Time
		}
	}
	p.latest = e.Round
	if !aborted && trainer.SumsMetrics(e.Step) { // it would interrupt every series of rounds
		return
	}

	line := p.line(e)
	if p.Status != nil && !aborted {
		p.Status(line)
		if trains {
			p.pending = line
		}
		return
	}

	alike := !aborted && p.shown.Detail == "" && e.Step == p.shown.Step && slices.Equal(e.Included, p.shown.Included)

	// Every stride-th round is printed: rounds/maxRoundsShown, rounded to a multiple of ten.
	stride := max(10, (e.trainingRounds/maxRoundsShown+5)/10*10)
	switch due := e.Time.Sub(p.shown.Time) >= maxSilence || trains && p.trained%stride == 0; {
	case alike && !due && trains:
		p.pending = line
		return
	case alike && !due:
		return
	case !alike && p.Status == nil:
		p.flush()
	}
	p.shown = e
	p.pending = ""
	p.Tell("%s", line)
}

// flush prints the round that was held back.
func (p *Progress) flush() {
	if p.pending != "" {
		p.Tell("%s", p.pending)
		p.pending = ""
	}
}

// line describes a finished round. The hospitals come last, so that the columns stay aligned however many there are.
func (p *Progress) line(e Event) string {
	number := p.trained
	if e.Detail != "" {
		// An aborted round is not counted in trained, and has the number of its repetition.
		number++
	}

	label := e.Step
	total := fmt.Sprint(e.trainingRounds)
	switch {
	case e.Step == model.StepTrain && e.trainingRounds > 0:
		label = fmt.Sprintf("round %*d/%s", len(total), number, total)
	case e.Step == model.StepTrain:
		label = fmt.Sprintf("round %d", number)
	}

	// A network plans its rounds only after the sums that prepare it, whose lines must leave room for them.
	if p.labelWidth == 0 && e.Step == stepPrepare {
		p.labelWidth = len("round 300/300")
	}
	p.labelWidth = max(p.labelWidth, len(model.StepStandardise), len("round /")+2*len(total))

	columns := []string{fmt.Sprintf("%-*s", p.labelWidth, label)}
	if e.loss != nil {
		columns = append(columns, fmt.Sprintf("test loss %-#7.4g", *e.loss))
	} else if e.hasLoss {
		columns = append(columns, strings.Repeat(" ", len("test loss ")+7))
	}
	columns = append(columns, fmt.Sprintf("%4.0f ms %8s", 1000*e.Seconds, words.Bytes(e.Bytes)), summed(e))
	return strings.Join(columns, "  ") + p.remaining(e)
}

// summed says whose updates are in the sum of a round.
func summed(e Event) string {
	missing := slices.DeleteFunc(slices.Clone(e.hospitals), func(name string) bool { return slices.Contains(e.Included, name) })
	switch {
	case e.Detail != "" && trainer.SumsMetrics(e.Step):
		return "no sum, so its metrics are empty"
	case e.Detail != "" || e.hospitals == nil:
		return sumText(e.Included, e.Detail)
	case len(missing) == 0:
		return fmt.Sprintf("sum of all %d", len(e.hospitals))
	case len(missing) <= 3:
		return "sum without " + words.And(missing)
	}
	return fmt.Sprintf("sum of %d of %d", len(e.Included), len(e.hospitals))
}

// sumText describes the result of a round, in a line.
func sumText(included []string, unopened string) string {
	if unopened != "" {
		return "no sum; the round is repeated"
	}
	return "sum of " + words.Listed(included, nil)
}

// remaining estimates the remaining time of a training from its pace so far. In a log it is left out unless it is long. A
// training that stops by itself has none, since it rarely comes near its limit.
func (p *Progress) remaining(e Event) string {
	if e.Step != model.StepTrain || e.AtMost || p.trained < 2 || p.trained >= e.trainingRounds {
		return ""
	}

	left := e.Time.Sub(p.trainStart) * time.Duration(e.trainingRounds-p.trained) / time.Duration(p.trained-1)
	if left < time.Second || left < 2*maxSilence && p.Status == nil {
		return ""
	}
	return ", " + words.TimeLeft(left)
}

package testnet

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/progress"
	"consilium/internal/base/words"
	"consilium/model"
	"consilium/node/trainer"
	"consilium/protocol"
)

// Progress words the events of a running testnet for a printer. Only training rounds are numbered, from 1.
type Progress struct {
	*progress.Printer

	trained int    // rounds of training that have a sum
	latest  uint64 // number of the last round that has ended, of any step
}

// Event prints an event, if it matters to people.
func (p *Progress) Event(e Event) {
	switch e.What {
	case Start:
		p.Tell("%s", e.Detail)
	case Strike:
		p.Printer.Event('!', p.roundOf(e), describeFault(e))
	case Back:
		text := e.Hospital + " is back"
		if e.Seconds > 0 {
			text += fmt.Sprintf(", after %.1f s", e.Seconds)
		}
		p.Printer.Event('+', p.roundOf(e), text)
	case Waiting:
		p.Printer.Event('!', p.roundOf(e), fmt.Sprintf("phase %s is waiting for %s", e.Phase, e.Detail))
	case Resumed:
		p.Printer.Event('+', p.roundOf(e), e.Detail+" resume")
	case Regrouped:
		p.Printer.Event('+', p.roundOf(e), "without the hospitals that are gone for good, the secrets are reshared among "+e.Detail)
	case Shared:
		if e.Step == model.StepTrain {
			p.Count(e.Time, "step", int(e.Round), int(e.Rounds)-1)
		} else {
			p.Show(e.Time, fmt.Sprintf("%s   %s sent", e.Step, words.Bytes(e.Bytes)))
		}
	case RoundDone:
		p.round(e)
	case Complete, Ended:
		p.End()
	}

	if e.warning != "" {
		p.Tell("Warning: %s.", e.warning)
	}
}

func describeFault(e Event) string {
	switch {
	case e.prolongs:
		return fmt.Sprintf("%s stays away: %s", e.Hospital, e.Detail)
	case e.Detail != "kill":
		return fmt.Sprintf("%s: %s in phase %s", e.Hospital, e.Detail, e.Phase)
	case e.posting == protocol.Describe:
		return fmt.Sprintf("%s is killed in phase %s", e.Hospital, e.Phase)
	case e.Phase > e.posting:
		return e.Hospital + " is killed after posting"
	}
	return e.Hospital + " is killed before posting"
}

// roundOf names the round of an event as its fault does. A plain number includes rounds that count or evaluate, so the training's own
// number follows where the two differ.
func (p *Progress) roundOf(e Event) string {
	switch {
	case e.trainingRounds > 0 && e.trainingRound > uint64(e.trainingRounds):
		return "evaluation"
	case e.trainingRound > 0:
		return fmt.Sprintf("round %d", e.trainingRound)
	case p.trained > 0 && p.trained < e.trainingRounds && p.latest > uint64(p.trained):
		return fmt.Sprintf("round %d (after training round %d)", e.Round, p.trained)
	}
	return fmt.Sprintf("round %d", e.Round)
}

// round reports a round that has ended.
func (p *Progress) round(e Event) {
	p.latest = e.Round
	r := progress.Round{
		Total: e.trainingRounds, MayEndEarly: e.AtMost, Time: e.Time, Hospitals: len(e.hospitals), Departed: e.departed,
		Missing: slices.DeleteFunc(slices.Clone(e.hospitals), func(name string) bool { return slices.Contains(e.Included, name) }),
	}
	if e.loss != nil {
		r.Detail = fmt.Sprintf("test loss %#.4g   ", *e.loss)
	}
	if p.IsVerbose {
		r.Detail += fmt.Sprintf("%.0f ms, %s", 1000*e.Seconds, words.Bytes(e.Bytes))
	}

	switch step := cmp.Or(e.shownStep, e.Step); {
	case e.Detail != "" && trainer.SumsMetrics(step):
		p.Show(e.Time, step+"   no sum, so its metrics are empty")
	case e.Detail != "":
		p.Show(e.Time, step+"   no sum; the round is repeated")
	case step == model.StepTrain:
		p.trained++
		r.Number = p.trained
		p.Round(r)
	case p.IsVerbose || p.trained == 0: // the sums between the rounds would make the bar flicker
		p.Show(e.Time, strings.TrimSpace(step+"   "+r.Sum()+"   "+r.Detail))
	}
}

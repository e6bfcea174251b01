package progress

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/words"
)

const (
	barWidth   = 10
	paceWindow = 20              // reports from which the time left is estimated
	pipePeriod = 5 * time.Minute // between two reports that a pipe gets in place of the bar
)

// Printer shows the progress of a command. A terminal has one bar. A line stays only for an event, and for each run of rounds with
// the same hospitals, once that run has ended.
type Printer struct {
	Tell      func(format string, args ...any) // prints a line that stays
	Status    func(line string)                // replaces the bar, and removes it when called with ""; nil without a terminal
	IsVerbose bool                             // every report stays, and runs of rounds get no line

	first, last Round // of the run that has no line yet; zero if there is none
	hasRun      bool  // some run has had its line
	pace        []mark
	reported    time.Time // to a pipe
}

// mark is an amount of finished work, and when it was reported.
type mark struct {
	done int
	at   time.Time
}

// Round is a round of training that has a sum.
type Round struct {
	Number, Total int  // from 1; Total is 0 if it is unknown
	MayEndEarly   bool // Total is only a limit
	Time          time.Time

	Hospitals int
	Missing   []string // from its sum
	Departed  []string // who have dropped out during the round, and are in its sum nevertheless

	Detail string // such as its metrics
}

// Round reports a round.
func (p *Printer) Round(r Round) {
	if r.Departed != nil || p.last.Departed != nil || !slices.Equal(r.Missing, p.last.Missing) {
		p.flush()
	}
	if p.last = r; p.first.Number == 0 {
		p.first = r
	}

	line := fmt.Sprintf("round %d", r.Number)
	switch {
	case r.Total > 0 && r.MayEndEarly: // such a training rarely comes near its limit, so it has no time left
		line += fmt.Sprintf(" of at most %d", r.Total)
	case r.Total > 0:
		line = p.bar(r.Time, "round", r.Number, r.Total)
	}
	p.Show(r.Time, strings.TrimSpace(line+"   "+r.Sum()+"   "+r.Detail))
}

// Sum says whose updates are in the sum.
func (r Round) Sum() string {
	const maxNamed = 3
	switch {
	case len(r.Missing) == 0:
		return fmt.Sprintf("sum of all %d", r.Hospitals)
	case len(r.Missing) <= maxNamed:
		return "sum without " + words.And(r.Missing)
	}
	return fmt.Sprintf("sum of %d of %d", r.Hospitals-len(r.Missing), r.Hospitals)
}

// Count reports that so many units of some work, such as the runs of a sweep, are done.
func (p *Printer) Count(now time.Time, unit string, done, total int) {
	if total > 0 {
		p.Show(now, p.bar(now, unit, done, total))
	}
}

// bar returns "[######....] round 14 of 22, 6 s left".
func (p *Printer) bar(now time.Time, unit string, done, total int) string {
	p.pace = slices.DeleteFunc(p.pace, func(m mark) bool { return m.at.Equal(now) })
	p.pace = append(p.pace[max(0, len(p.pace)-paceWindow):], mark{done, now})

	line := fmt.Sprintf("%s %d of %d", unit, done, total)
	if since := p.pace[0]; done > since.done {
		if left := now.Sub(since.at) / time.Duration(done-since.done) * time.Duration(total-done); left >= time.Second {
			line += ", " + words.TimeLeft(left)
		}
	}
	if p.IsVerbose {
		return line
	}

	filled := barWidth * min(done, total) / total
	return "[" + strings.Repeat("#", filled) + strings.Repeat(".", barWidth-filled) + "] " + line
}

// ForgetPace leaves the work so far out of the time left, as after a pause.
func (p *Printer) ForgetPace() { p.pace = nil }

// Show reports the current step in place of the bar.
func (p *Printer) Show(now time.Time, line string) {
	switch {
	case p.IsVerbose:
		p.Tell("%s", line)
	case p.Status != nil:
		p.Status(line)
	case p.reported.IsZero():
		p.reported = now
	case now.Sub(p.reported) >= pipePeriod:
		p.reported = now
		p.Tell("%s", line)
	}
}

// Event prints a line below those of the rounds so far. sign is '!' for a setback and '+' for a recovery, and when names a round.
func (p *Printer) Event(sign rune, when, text string) {
	p.flush()
	p.line(sign, when, text)
}

// End prints the last run of rounds, and removes the bar.
func (p *Printer) End() {
	if p.Status != nil {
		p.Status("")
	}
	p.flush()
}

func (p *Printer) flush() {
	first, last := p.first, p.last
	p.first, p.last = Round{}, Round{}
	if first.Number == 0 || p.IsVerbose {
		return
	}

	when := fmt.Sprintf("round %d", first.Number)
	if last.Number > first.Number {
		when = fmt.Sprintf("rounds %d-%d", first.Number, last.Number)
	}
	text := last.Sum()
	if last.Departed != nil {
		text += ": the update of " + words.And(last.Departed) + " still counts"
	} else if !p.hasRun && len(last.Missing) == 0 {
		text = fmt.Sprintf("%d hidden updates posted, their sum reconstructed", last.Hospitals)
	}
	p.hasRun = true
	p.line(' ', when, text)
}

func (p *Printer) line(sign rune, when, text string) { p.Tell("%c %-12s  %s", sign, when, text) }

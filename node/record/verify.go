package record

import (
	"fmt"
	"time"

	"consilium/node/store"
)

// Verdict is the result of Verify.
type Verdict struct {
	Lines     int            // in the record
	FirstBad  int            // the first changed line, from 1; 0: none
	Why       string         // what is wrong with it, for people
	Confirmed map[string]int // hospitals whose signed heads fit, and the last line that each has confirmed
}

// Verify finds the first line that was changed, removed or inserted, by checking the hash chain. The chain alone cannot show that the
// record was truncated, or rewritten from some line on. For that, Verify compares it with the heads that other hospitals have signed:
// those in the home (see Confirm), and those in others, each of which is a home or a file of heads.
func Verify(home string, others ...string) (Verdict, error) {
	heads, err := headsOf(home, others)
	if err != nil {
		return Verdict{}, err
	}
	c := checker{Confirmed: map[string]int{}, heads: heads}
	rest, err := readFile(home, func(line []byte) error {
		c.next(line)
		return nil
	})
	if err != nil {
		return Verdict{}, err
	}
	c.end(rest)

	if c.contradicted != nil {
		c.Why += mentionRestore(home, *c.contradicted)
	}
	return c.Verdict, nil
}

// mentionRestore returns what to add to the fault if a restore can explain why the record contradicts a head, or "". The verdict stays,
// because a forger could claim a restore, too.
func mentionRestore(home string, head Head) string {
	for _, at := range restoresUpTo(home, head.Lines) {
		if !at.Before(head.Time) {
			return fmt.Sprintf(". By its own account, this home was restored from a backup on %s at %s UTC, which loses the lines written "+
				"since that backup. The other hospitals' records show what happened in between", day(at), clock(at))
		}
	}
	return ""
}

// restoresUpTo returns the times of the restores that took the record back to before a line.
func restoresUpTo(home string, line int) (times []time.Time) {
	all, _ := readPublic(home) // the lines before any damage suffice
	for _, e := range all[:min(line, len(all))] {
		if e.Kind == Restored {
			times = append(times, e.Time)
		}
	}

	// The latest restore has no line until the node starts.
	if at, found := store.LatestRestore(home); found && len(all) < line {
		times = append(times, at)
	}
	return times
}

// checker reads a record line by line.
type checker struct {
	Verdict
	previous string // hash of the line before
	heads    []Head // heads of later lines, in order

	contradicted *Head // set if the first fault is that the record does not fit this head
}

func (c *checker) next(line []byte) {
	c.Lines++
	body, hash := splitLine(line)
	if hash == "" || hash != chain(c.previous, digestOf(body)) {
		c.setFault("line %d was changed", c.Lines)
	}

	// The chain continues from the stored hash, even a wrong one. Then the signed heads of this line are compared with it.
	c.previous = hash
	for ; len(c.heads) > 0 && c.heads[0].Lines == c.Lines; c.heads = c.heads[1:] {
		if h := c.heads[0]; h.Hash == hash {
			c.Confirmed[h.Hospital] = h.Lines
		} else if c.FirstBad == 0 {
			c.contradicted = &h
			c.setFault("line %d is not the one that %s saw on %s: it was written anew, perhaps with lines before it", c.Lines, h.Hospital,
				day(h.Time))
		}
	}
}

// end checks the text after the last line break.
func (c *checker) end(rest []byte) {
	if len(rest) > 0 {
		c.Lines++
		c.setFault("line %d has no end: it was changed, or the power failed while it was written; then the next start of the node cuts "+
			"it off", c.Lines)
	}
	if len(c.heads) > 0 && c.FirstBad == 0 {
		last := c.heads[len(c.heads)-1]
		c.contradicted = &last
		c.setFault("line %d is missing: %s saw %d lines on %s", c.Lines+1, last.Hospital, last.Lines, day(last.Time))
		// setFault has named the last line, and the fault is in the first missing one.
		c.FirstBad = c.Lines + 1
	}
}

// setFault records the first fault, in the line read last.
func (c *checker) setFault(format string, args ...any) {
	if c.FirstBad == 0 {
		c.FirstBad = c.Lines
		c.Why = fmt.Sprintf(format, args...)
	}
}

package record

import (
	"bytes"
	"strings"
)

// sharedRecordsUntil050 recognises the rounds in which releases up to 0.5.0, which lack Event.Records, sent secret shares of records:
// a training, which names no sum and was not abandoned, and a fit, which has this description. An interrupted round names no sum either.
func sharedRecordsUntil050(e Event) bool {
	return len(e.Included) == 0 && e.Reason == "" && strings.Contains(e.What, "shares") || strings.HasPrefix(e.What, "patients' values")
}

// withholdUnsaltedEnds takes the result's hash and the reason out of each end of a study that a release up to 0.5.0 recorded, and
// returns the numbers of those lines. From the plain hash readers could find suppressed counts by trying all.
func withholdUnsaltedEnds(home, study string, events []Event) (lines []int, err error) {
	number := 0
	_, err = readFile(home, func(line []byte) error {
		number++
		if number > len(events) { // appended since they were read
			return nil
		}
		e := &events[number-1]
		if e.Kind != Ended || e.Study != study || bytes.Contains(line, []byte(saltKey)) {
			return nil
		}

		e.Result = ""
		if e.Reason != "" {
			e.Reason = onlyParticipantsKnow
		}
		lines = append(lines, number)
		return nil
	})
	return lines, err
}

// avoidUnsaltedEnds narrows the lines of a proof to those around line latest that have no unsalted end among them. Its digest would
// confirm a guess as well as the line itself.
func avoidUnsaltedEnds(unsalted []int, first, latest, last int) (int, int) {
	for _, line := range unsalted {
		if line < latest {
			first = max(first, line+1)
		} else {
			last = min(last, line-1)
		}
	}
	return first, last
}

// unsaltedNote explains such a proof in the receipt.
const unsaltedNote = "The proof leaves out the end of a study that an earlier version recorded, because its checksum could reveal hidden " +
	"counts.\n"

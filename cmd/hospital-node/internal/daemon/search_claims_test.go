package daemon

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"

	"consilium/node/record"
)

// claims is what a receipt or an entry of the register states about its hospital's part in a study.
type claims struct {
	source string // with its text, for a failure

	deniesSending bool
	tookPart      bool
	admitsGap     bool // since the home was restored
	admitsBreak   bool // a crash or a full disk may have cost a line
	hasOpenStep   bool // numbers have left, or may have, in a step whose total it does not know

	partners []string // in all totals, perhaps with the hospital itself
	smallest int      // hospitals in the smallest total, or 0
	used     int      // patients who are in a total, or 0

	decisions []decision
}

type decision struct {
	hospital string
	act      record.Act
}

func readRegister(h *hospital, events []record.Event, f *facts) claims {
	entry := record.Register(events, h.name, f.id)
	c := claims{
		deniesSending: entry.DeniesSending(),
		tookPart:      entry.HasBegun,
		admitsGap:     entry.MayLackSteps,
		admitsBreak:   entry.IsInterrupted,
		hasOpenStep:   entry.HasOpenStep || entry.HasBegun && entry.Smallest == 0,
		partners:      entry.Recipients,
		smallest:      entry.Smallest,
	}
	for _, d := range entry.Decisions {
		c.decisions = append(c.decisions, decision{h.name, d.Act})
	}
	c.source = fmt.Sprintf("the register %+v", c)
	return c
}

// A receipt exists only as text, from which these patterns take its fields.
var (
	receiptDenial   = regexp.MustCompile(`has not taken part|sent no number`)
	receiptPart     = regexp.MustCompile(`^H\d took part in \S+( with .*?)? (?:on|from) \d`)
	receiptOpenStep = regexp.MustCompile(`names no total|a step that was interrupted\.`)
	receiptSmallest = regexp.MustCompile(`totals over (?:at least )?(\d+) hospital`)
	receiptUsed     = regexp.MustCompile(`(?:study used|program was given) (?:all )?(\d+)`)
	receiptDecision = regexp.MustCompile(`(\S+) (approved|rejected|stopped|withdrew) (?:it|the approval)( on \d)?`)
	hospitalName    = regexp.MustCompile(`h\d`)
)

// readReceipt exports a study's receipt. It returns nil if the record does not know the study.
func readReceipt(h *hospital, f *facts) (*claims, error) {
	text, err := record.Export(h.dir, h.name, f.id, io.Discard)
	if errors.Is(err, record.ErrUnknownStudy) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	field := func(pattern *regexp.Regexp) string {
		if match := pattern.FindStringSubmatch(text); match != nil {
			return strings.ToLower(match[1])
		}
		return ""
	}
	statements, _, _ := strings.Cut(text, " Record lines")
	c := &claims{
		source:        fmt.Sprintf("the receipt %q", statements),
		deniesSending: receiptDenial.MatchString(text),
		tookPart:      receiptPart.MatchString(text),
		admitsGap:     strings.Contains(text, "restored from a backup on"),
		admitsBreak:   strings.Contains(text, "a step that was interrupted"),
		hasOpenStep:   receiptOpenStep.MatchString(text),
		partners:      hospitalName.FindAllString(field(receiptPart), -1),
	}
	c.smallest, _ = strconv.Atoi(field(receiptSmallest))
	c.used, _ = strconv.Atoi(field(receiptUsed))

	for _, match := range receiptDecision.FindAllStringSubmatch(text, -1) {
		d := decision{strings.ToLower(match[1]), record.Act(match[2])}
		if match[3] != "" { // only the hospital's own decisions have a date
			d.hospital = h.name
		}
		c.decisions = append(c.decisions, d)
	}

	if !c.deniesSending && !c.tookPart && !c.admitsGap {
		return nil, fmt.Errorf("%s has a wording that the search does not know", c.source)
	}
	return c, nil
}

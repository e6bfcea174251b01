package record

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/words"
)

// studyEvents collects the events of one study, for its receipt.
type studyEvents struct {
	name         string
	hospital     string   // the record's hospital
	hash         string   // of the study
	proposer     string   // the hospital; empty if the record lacks the proposal
	first        int      // the study's first line in the record, from 1
	last         int      // and its last
	answers      []Event  // of all hospitals
	reveals      []string // hospitals whose own totals the study shows
	began        Event
	ended        Event
	validated    Event
	sums         traffic // rounds that revealed a sum
	rest         traffic // rounds that revealed none
	steps        Steps   // of both kinds
	rho          float64 // the study's cost in zero-concentrated differential privacy; 0 without noise
	epsilon      float64 // the same as ε; releases up to 0.5.0 recorded it only for trainings on sampled batches
	isPerExample bool
	records      bool // secret shares of patients' records have left the hospital
	trains       bool // a round has summed updates of a model
	isSummed     bool // a total includes this hospital's numbers

	restored    time.Time // when the home was restored, if that may have lost lines of this study
	interrupted time.Time // when the node started after a crash or a full disk, if that may have cost the line of a round
}

// traffic totals the numbers that this hospital sent in some rounds of a study.
type traffic struct {
	rounds  int
	values  int
	what    []string
	among   [][]string // hospitals in each sum
	helpers []string   // members without patients in these sums
}

// groupByStudy collects the events of each study of that name. Studies of one name differ by their hash, and an event without a hash is
// taken to belong to the latest.
func groupByStudy(events []Event, hospital, name string) (all []*studyEvents) {
	// A round that this hospital has left and resumed has several lines, of which the last knows most.
	latest := map[string]int{}
	for i, e := range events {
		if e.Kind == Round && e.Round != nil {
			latest[fmt.Sprint(e.Hash, *e.Round, e.What)] = i
		}
	}

	seen := map[string]bool{}
	for i, e := range events {
		if e.Study != name || e.Kind == Exported || e.Kind == Removed { // these follow the end, which the other hospitals have confirmed
			continue
		}
		at := slices.IndexFunc(all, func(c *studyEvents) bool { return c.hash == e.Hash })
		if e.Hash == "" {
			at = len(all) - 1
		}
		if at < 0 {
			at = len(all)
			all = append(all, &studyEvents{
				name:     name,
				hospital: hospital,
				hash:     e.Hash,
				first:    i + 1,
				steps:    Steps{},
			})
		}

		all[at].last = i + 1
		if e.Kind == Round && e.Round != nil { // a round that is repeated after a restart sends the same again
			again := fmt.Sprint(at, *e.Round, e.Values, e.Included, e.What)
			if seen[again] || len(e.Included) == 0 && i < latest[fmt.Sprint(e.Hash, *e.Round, e.What)] {
				continue
			}
			seen[again] = true
		}
		all[at].add(e)
	}

	for _, c := range all {
		c.findGaps(events)
	}
	return all
}

func (c *studyEvents) findGaps(events []Event) {
	lines := linesOf(events, func(e Event) bool { return e.Study == c.name && e.Hash == c.hash })
	c.restored = findGap(lines, c.hospital)
	c.interrupted = findInterruption(lines, c.hospital)
}

// endOfPart returns when this hospital's part in the study ended, or the zero time.
func (c *studyEvents) endOfPart() time.Time {
	own := slices.DeleteFunc(slices.Clone(c.answers), func(a Event) bool { return a.Hospital != c.hospital })
	if last := len(own) - 1; last >= 0 && own[last].Answer == "no" { // the others may have gone on
		return own[last].Time
	}
	return c.ended.Time
}

func (c *studyEvents) add(e Event) {
	// A start that was refused for its table is replaced by the next.
	isRestart := e.Kind == Began && c.sums.rounds+c.rest.rounds == 0
	if isRestart || e.Kind == Round && c.began.Time.IsZero() {
		c.began = e
	}
	if e.Kind == Round {
		c.steps.add(e)
	}
	c.rho += e.Rho
	if e.Sampled != nil {
		c.epsilon += e.Sampled.Epsilon
		c.isPerExample = e.Sampled.PerExample
	} else if e.Epsilon > 0 {
		c.epsilon = e.Epsilon
	}
	if e.Kind == Round && (e.Records || sharedRecordsUntil050(e)) {
		c.records = true
	}
	c.trains = c.trains || e.Kind == Round && e.What == TrainingStep
	c.reveals = words.Add(c.reveals, e.Reveals...)

	switch {
	case e.Kind == Asked:
		c.proposer = e.Hospital
	case e.Kind == Answered:
		c.answers = append(c.answers, e)
	case e.Kind == Ended:
		c.ended = e
	case e.Kind == Validated:
		c.validated = e
	case e.Kind == Round && len(e.Included) > 0:
		c.sums.add(e)
		c.isSummed = c.isSummed || slices.Contains(e.Included, c.hospital)
	case e.Kind == Round:
		c.rest.add(e)
	}
}

func (t *traffic) add(e Event) {
	t.rounds++
	t.values += e.Values
	if e.What != "" && !slices.Contains(t.what, e.What) {
		t.what = append(t.what, e.What)
	}
	t.helpers = append(t.helpers, e.Helpers...)
	t.among = append(t.among, slices.Sorted(slices.Values(e.Included)))
}

// text returns the receipt for a data-protection officer. Everything in it comes from the record.
func (c *studyEvents) text(confirmed map[string]int) string {
	var b strings.Builder
	b.WriteString(c.describeParticipation())
	b.WriteString(c.describeDecisions())
	b.WriteString(c.describePatients())
	if c.validated.Table != "" {
		b.WriteString(" " + c.validated.Sentence())
	}
	if !c.restored.IsZero() {
		fmt.Fprintf(&b, " The hospital's folder was restored from a backup on %s. So steps of this study may be missing here, "+
			"and its dates may be too late. Compare the other hospitals' records.", day(c.restored))
	} else if !c.records {
		b.WriteString(" No patient's record left the hospital.")
	}
	if c.trains && c.rho == 0 && c.epsilon == 0 {
		b.WriteString(" The record lists no noise for this training. " +
			"Without noise, other members may reconstruct the data of individual patients from its totals.")
	}

	b.WriteString("\n\n" + c.describeSent())
	if c.isPerExample {
		fmt.Fprintf(&b, " The totals have noise in them that hides each example, at a cost of epsilon = %.2f. "+
			"A patient with several examples is protected less.", c.epsilon)
	} else if c.epsilon > 0 {
		fmt.Fprintf(&b, " The totals have noise in them that hides each patient, at a cost of epsilon = %.2f.", c.epsilon)
	} else if c.rho > 0 {
		fmt.Fprintf(&b, " The totals have noise in them that hides each patient, at a cost of rho = %.4f.", c.rho)
	}
	if c.ended.Reason != "" {
		fmt.Fprintf(&b, " The study ended: %s.", strings.TrimSuffix(c.ended.Reason, "."))
	}

	// A confirmation covers the study only if it reaches the study's last line.
	by := slices.DeleteFunc(slices.Collect(maps.Keys(confirmed)), func(name string) bool { return confirmed[name] < c.last })
	if len(by) == 0 {
		by = []string{"no other hospital yet"}
	} else {
		slices.Sort(by)
		by = words.Names(by)
	}
	fmt.Fprintf(&b, " Record lines %d to %d, confirmed by %s.\n\n", c.first, c.last, words.And(by))
	for _, h := range []struct{ what, hash string }{{"study", c.hash}, {"table", c.began.Table}, {"result", c.ended.Result}} {
		if h.hash != "" {
			fmt.Fprintf(&b, "SHA-256 of the %-7s %s\n", h.what+":", h.hash)
		}
	}
	return b.String()
}

// describeDecisions returns sentences, each after a space, on this hospital's answers, and on each other hospital that said no of its
// own accord. The record stores a stop and a withdrawal as a no, like a rejection.
func (c *studyEvents) describeDecisions() string {
	var b strings.Builder
	approved := map[string]bool{} // by hospital
	for _, a := range c.answers {
		isOwn := a.Hospital == c.hospital
		if !isOwn { // its people and their words are for its own receipt
			a.Person = ""
			a.Reason = ""
		}
		who := cmp.Or(a.Person, words.Name(a.Hospital))
		approved[a.Hospital] = approved[a.Hospital] || a.Answer == "yes"

		switch {
		case !isOwn && (a.Answer == "yes" || a.Follows):
		case a.Answer == "yes":
			fmt.Fprintf(&b, " %s approved it on %s%s.", orSomebody(a.Person), day(a.Time), a.reveals(", and that all hospitals see %s"))
			b.WriteString(a.DescribeNominations())
		case a.Follows:
			fmt.Fprintf(&b, " %s's part ended on %s%s.", words.Name(c.hospital), day(a.Time), prefixed(": ", a.Reason))
		default:
			verb := "rejected it"
			if a.Hospital == c.proposer {
				verb = "stopped it"
			} else if approved[a.Hospital] {
				verb = "withdrew the approval"
			}

			when := " on " + day(a.Time)
			if !isOwn { // the line has the time at which the news arrived
				when = ""
			}
			fmt.Fprintf(&b, " %s %s%s%s", who, verb, when, endWithQuote(a.Reason))
		}
	}
	return b.String()
}

// describePatients returns sentences, each after a space, on the patients that the study used and on the table that they came from.
func (c *studyEvents) describePatients() string {
	e := c.began
	switch {
	case e.Counts == nil && e.Rows == 0:
		return ""
	case e.Counts == nil:
		return fmt.Sprintf(" The table had %s. An earlier version wrote this record, and did not count the patients that the study used.",
			words.Count(e.Rows, "row"))
	case e.Counts.Program && e.Table == "":
		return " " + findsData
	case e.Rows == 0:
		return e.Counts.DescribeChange(e.Rows)
	}

	format := " The study used %s and %s."
	switch {
	case !c.isSummed && !c.records:
		format = " The study was to use %s and %s, but the record lists no total that includes them."
	case e.Counts.Program:
		format = " The study's program was given %s and %s."
	}
	return fmt.Sprintf(format, e.Counts.Describe(e.RowsUsed, e.Rows), words.Count(e.Columns, "item")) + e.Counts.DescribeChange(e.Rows)
}

// describeParticipation says when the hospital took part, and with which others.
func (c *studyEvents) describeParticipation() string {
	hospital := words.Name(c.hospital)
	begin := c.began.Time
	end := c.endOfPart()

	if begin.IsZero() && !c.restored.IsZero() {
		return fmt.Sprintf("The record does not show whether %s took part in %s.", hospital, c.name)
	}
	if begin.IsZero() {
		return fmt.Sprintf("%s has not taken part in %s.", hospital, c.name)
	}
	when := fmt.Sprintf("on %s, %s to %s UTC", day(begin), clock(begin), clock(end))
	if end.IsZero() {
		when = fmt.Sprintf("from %s, %s UTC; the record has no end of it", day(begin), clock(begin))
	} else if day(begin) != day(end) {
		when = fmt.Sprintf("from %s, %s to %s, %s UTC", day(begin), clock(begin), day(end), clock(end))
	}
	with := append(slices.Concat(c.sums.among...), c.sums.helpers...)
	slices.Sort(with)
	with = slices.DeleteFunc(slices.Compact(with), func(name string) bool { return name == c.hospital })
	return fmt.Sprintf("%s took part in %s%s %s.", hospital, c.name, prefixed(" with ", words.And(words.Names(with))), when)
}

// describeSent says which numbers left the hospital.
func (c *studyEvents) describeSent() string {
	hospital := words.Name(c.hospital)
	sent := func(t traffic) string {
		return fmt.Sprintf("%s sent %s in %s", hospital, words.Count(t.values, "protected number"), words.Count(t.rounds, "step"))
	}
	var texts []string
	if s := c.sums; s.rounds > 0 {
		fewest := len(slices.MinFunc(s.among, func(a, b []string) int { return len(a) - len(b) }))
		over := words.Count(fewest, "hospital")
		if slices.ContainsFunc(s.among, func(set []string) bool { return !slices.Equal(set, s.among[0]) }) {
			over = "at least " + over
		}

		texts = append(texts, fmt.Sprintf("%s. In these steps the hospitals saw only totals over "+
			"%s%s.", sent(s), over, prefixed(": ", strings.Join(s.what, "; "))))
		if skipped := c.steps.Skipped(); skipped != "" {
			texts = append(texts, fmt.Sprintf("%s missed %s, in which totals may have covered fewer hospitals.", hospital, skipped))
		}
		if len(c.reveals) > 0 {
			texts = append(texts, Event{Reveals: c.reveals}.reveals("But by comparing totals, all hospitals may work out %s."))
		}
	}
	if r := c.rest; r.rounds > 0 {
		texts = append(texts, fmt.Sprintf("%s, and the record names no total of "+
			"them%s.", sent(r), prefixed(": ", strings.Join(r.what, "; "))))
	}

	switch {
	case len(texts) > 0 && !c.interrupted.IsZero():
		return fmt.Sprintf("%s After a crash or a full disk, the program started again on %s. %s may also have sent protected numbers "+
			"in a step that was interrupted, and that the record lacks.", strings.Join(texts, " "), day(c.interrupted), hospital)
	case len(texts) > 0:
		return strings.Join(texts, " ")
	case !c.restored.IsZero():
		return fmt.Sprintf("The record lists no step of it. %s may have sent protected numbers before the restore.", hospital)
	case c.began.Time.IsZero():
		return fmt.Sprintf("%s sent no number for it.", hospital)
	}
	// A crash loses the line of the running round, and releases up to 0.5.0 wrote none for a round that did not finish.
	return fmt.Sprintf("The record lists no step of it. %s may have sent protected numbers in a step that was interrupted.", hospital)
}

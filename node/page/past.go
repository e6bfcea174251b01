package page

import (
	"fmt"
	"slices"
	"time"

	"consilium/internal/base/words"
	"consilium/node/internal/events"
	"consilium/node/record"
)

// recordedStudy is a study as the audit record has it. Unlike the service's list, the record also knows studies of earlier rosters and
// those that were run by hand.
type recordedStudy struct {
	ID, Name, Title string
	By              string // the hospital that proposed it
	First, Last     time.Time
	State           string
	Results         string // where they can be read
	Events          []record.Event
}

// past returns the studies in this hospital's record, the latest first.
func (p *Server) past() ([]*recordedStudy, error) {
	events, err := record.Read(p.hospital.Home)
	if err != nil {
		return nil, err
	}

	var all []*recordedStudy
	byID := map[string]*recordedStudy{}
	for _, e := range events {
		if e.Study == "" || e.Hash == "" || e.Kind == record.Exported {
			continue
		}
		c := byID[e.Hash]
		if c == nil {
			c = &recordedStudy{ID: e.Hash, Name: e.Study, Title: e.Study, First: e.Time}
			byID[e.Hash] = c
			all = append(all, c)
		}
		c.Last = e.Time
		c.Events = append(c.Events, e)
		if e.Kind == record.Asked {
			c.By = e.Hospital
		}
	}

	// The record has only a study's name. Its title comes from the list while it is there, and from its results afterwards.
	open, err := p.service.List(p.hospital.Life())
	if err != nil {
		return nil, err
	}
	for _, l := range open {
		if c := byID[l.Hash]; c != nil {
			c.Title = l.Called()
		}
	}
	for _, c := range all {
		c.State = c.state(p.hospital.Name(p.hospital.Self))
		if f, err := p.found(c.ID); err == nil {
			c.Title = f.Called()
			// A study that was stopped (Why) has results to show only if it had trained for some rounds.
			if f.Why == "" || f.Round > 0 {
				c.Results = "/studies/" + c.ID + "/results"
			}
		}
	}

	slices.SortStableFunc(all, func(a, b *recordedStudy) int { return b.Last.Compare(a.Last) })
	return all, nil
}

// state says how a study ended, or how far it came.
func (c *recordedStudy) state(own string) string {
	state := "Not decided"
	for _, e := range c.Events {
		switch {
		case e.Kind == record.Answered && e.Answer == "no":
			state = "Rejected by " + words.Name(e.Hospital)
			if c.has(record.Began) {
				state = "Stopped: " + words.Name(e.Hospital) + " withdrew"
			}
			return state
		case e.Kind == record.Ended && e.Reason != "":
			return "Stopped without results"
		case e.Kind == record.Ended:
			return "Finished"
		case e.Kind == record.Began:
			state = "Started"
		case e.Kind == record.Answered && e.Hospital == own && state != "Started":
			state = "Approved"
		}
	}
	return state
}

func (c *recordedStudy) has(kind record.Kind) bool {
	return slices.ContainsFunc(c.Events, func(e record.Event) bool { return e.Kind == kind })
}

// milestones returns a sentence for each decision and milestone of the study. Its rounds are summarised in the sentence about its end.
func (c *recordedStudy) milestones(own string) (lines []entry) {
	steps := 0
	numbers := 0
	var among []string
	var last record.Event // of a round
	for _, e := range c.Events {
		who := actorOf(e)
		reason := ""
		if e.Reason != "" {
			reason = fmt.Sprintf(" Reason: “%s”", e.Reason)
		}
		text := ""
		switch e.Kind {
		case record.Asked:
			text = who + " proposed the study."
		case record.Answered:
			text = who + " approved it."
			if e.Answer == "no" {
				text = who + " rejected it." + reason
			}
			if e.Note != "" {
				text += fmt.Sprintf(" Your file number: %s.", e.Note)
			}
		case record.Removed:
			text = who + " deleted its files and results here."
		case events.Adopted, record.Evidence:
			text = e.Sentence()
		case record.Lifted:
			text = fmt.Sprintf("%s switched off the rule “%s” for this study.%s", who, e.What, reason)
		case record.Began:
			text = fmt.Sprintf("The study started with %s of %s's %s and %s each.", words.Thousands(e.RowsUsed), words.Name(own),
				words.Count(e.Rows, "patient"), words.Count(e.Columns, "item"))
		case record.Round:
			if last.Round != nil && e.Round != nil && *last.Round == *e.Round { // it was resumed after a restart
				steps--
				numbers -= last.Values
			}
			last = e
			steps++
			numbers += e.Values

			// The smallest set is the one that the sentence can promise for all sums.
			if len(e.Included) > 0 && (among == nil || len(e.Included) < len(among)) {
				among = e.Included
			}
		case record.Ended:
			text = "The study stopped without results." + reason
			if e.Reason == "" {
				text = "The study finished." + describeSent(own, steps, numbers, among)
			}
		}
		if text != "" {
			lines = append(lines, entry{When: stamp(e.Time), Text: text})
		}
	}
	return lines
}

// describeSent returns sentences on how many protected numbers a hospital sent, and over how many hospitals the revealed totals were.
func describeSent(own string, steps, numbers int, among []string) string {
	if numbers == 0 {
		return ""
	}
	text := fmt.Sprintf(" %s sent %s in %s.", words.Name(own), words.Count(numbers, "protected number"), words.Count(steps, "round"))
	if len(among) > 0 {
		text += fmt.Sprintf(" The hospitals saw only totals over %d or more hospitals.", len(among))
	}
	return text
}

// actorOf returns "PERSON (HOSPITAL)", or whichever of the two the event names.
func actorOf(e record.Event) string {
	if e.Person == "" {
		return words.Name(e.Hospital)
	}
	if e.Hospital == "" {
		return e.Person
	}
	return fmt.Sprintf("%s (%s)", e.Person, words.Name(e.Hospital))
}

func stamp(t time.Time) string { return t.UTC().Format("2 January 2006, 15:04") }

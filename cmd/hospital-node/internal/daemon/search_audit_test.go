package daemon

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"consilium/internal/test/require"
	"consilium/node/record"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

// audit compares what one home states about one study with the ledger. A statement must be true, or say that the home cannot know.
type audit struct {
	*facts
	schedule *schedule
	hospital *hospital
	own      *part

	lines    []record.Event // about the study
	findings []error
}

// awaitTruth fails the test unless a home passes its audit once the news has reached it. Audits are costly, so it makes few.
func (s *schedule) awaitTruth(h *hospital) {
	s.t.Helper()
	err := s.auditHome(h)
	for pause := time.Second; err != nil && pause < 2*time.Minute; pause *= 4 {
		time.Sleep(pause)
		err = s.auditHome(h)
	}
	require.NoError(s.t, err)
}

// auditHome returns the untrue statements of a home's record, receipts, register and list, once all studies are closed.
func (s *schedule) auditHome(h *hospital) error {
	listed, err := h.client.List(s.t.Context())
	if err != nil {
		return err
	}

	return errors.Join(s.auditBudget(h), s.auditMembers(h), s.auditStudies(h, func(a *audit, documents []claims) {
		a.checkLines()
		a.checkCharges()
		a.checkCompleteness()
		for _, c := range documents {
			a.checkClaims(c)
			a.checkTotals(c)
		}
		if at := slices.IndexFunc(listed, func(l service.Listed) bool { return l.Hash == a.id }); at >= 0 {
			a.checkListing(listed[at])
		}
	}))
}

// auditReceipts checks what has to hold at any time, even at a hospital that is off or has left.
func (s *schedule) auditReceipts(h *hospital) {
	s.t.Helper()
	require.NoError(s.t, s.auditStudies(h, func(a *audit, documents []claims) {
		for _, c := range documents[1:] { // only a running node shows the register
			a.checkClaims(c)
		}
	}))
}

// auditStudies calls check for each study of a hospital, with its entry of the register and then its receipt, if there is one.
func (s *schedule) auditStudies(h *hospital, check func(*audit, []claims)) (findings error) {
	events, err := record.Read(h.dir)
	if err != nil {
		return err
	}

	for _, f := range s.ledger.studies {
		if f.parts[h.name] == nil {
			continue
		}

		documents := []claims{readRegister(h, events, f)}
		if receipt, err := readReceipt(h, f); err != nil {
			return err
		} else if receipt != nil {
			documents = append(documents, *receipt)
		}

		a := &audit{facts: f, schedule: s, hospital: h, own: f.parts[h.name]}
		a.lines = slices.DeleteFunc(slices.Clone(events), func(e record.Event) bool { return e.Hash != f.id })
		s.ledger.update(func() { check(a, documents) })
		findings = errors.Join(findings, errors.Join(a.findings...))
	}
	return findings
}

func (a *audit) expect(holds bool, format string, args ...any) {
	if !holds {
		a.findings = append(a.findings, fmt.Errorf("untrue at %s, of %s: %s", a.hospital.name, a.facts, fmt.Sprintf(format, args...)))
	}
}

func (a *audit) grant(which excuse, applies bool) bool {
	return a.schedule.excuses.grant(which, applies)
}

func (a *audit) isUnwitnessed() bool { return a.grant(unwitnessed, a.Spec.Kind().OnShares()) }

func (a *audit) hasLine(matches func(record.Event) bool) bool {
	return slices.ContainsFunc(a.lines, matches)
}

func (a *audit) hasApproved(hospital string) bool {
	return a.parts[hospital] != nil && a.parts[hospital].yes.typed > 0
}

// hasRefused reports whether a hospital's operator has said no, or has had a standing rule that may have. If a study needs all hospitals,
// a node that cannot compute it signs the same no as a person, with a reason that checkReasonToLeave judges.
func (a *audit) hasRefused(hospital string) bool {
	p := a.parts[hospital]
	if p == nil {
		return false
	}

	hadRule := !a.schedule.named(hospital).strictUntil.Before(a.Proposal.Time)
	isFailure := func(e record.Event) bool {
		return e.Hospital == hospital && strings.Contains(e.Reason, "could not compute it: ")
	}
	return p.no.typed > 0 || hadRule || a.grant(nodeWithdrew, a.Whole && a.hasLine(isFailure))
}

// blame finds the hospital that the reason of an end names.
var blame = regexp.MustCompile(`^(?:rejected by|stopped by) h\d|^h\d withdrew`)

// checkLines checks that each line of the record is true.
func (a *audit) checkLines() {
	for _, e := range a.lines {
		isTrue := true
		switch {
		case e.Kind == record.Asked:
			isTrue = e.Hospital == a.proposer
		case e.Answer == "yes":
			isTrue = a.hasApproved(e.Hospital)
		case e.Answer == "no" && !e.Follows:
			isTrue = a.hasRefused(e.Hospital)
		case e.Kind == record.Began:
			isTrue = a.own.yes.typed > 0
			a.checkPatients(e)
		case e.Kind == record.Round:
			_, hasDealt := a.own.dealt[*e.Round]
			isTrue = (hasDealt || e.Values == 0) && (e.Included == nil || a.wasCertified(*e.Round, e.Included)) || a.isUnwitnessed()
		case e.Kind == record.Ended && e.Reason == "":
			isTrue = a.isComplete || a.isUnwitnessed()
		case blame.MatchString(e.Reason):
			isTrue = a.hasRefused(hospitalName.FindString(e.Reason))
		}
		a.expect(isTrue && e.Study == a.Name, "the record says %q", e.Sentence())
	}
}

// checkPatients compares the line of a start with the table that the hospital had imported.
func (a *audit) checkPatients(began record.Event) {
	if began.Table == "" {
		a.expect(a.Spec.Dictionary == "" || a.Spec.Helps(a.hospital.name), "the record names no table")
		return
	}

	t := a.hospital.tableBetween(began.Table, a.Proposal.Time, began.Time.Add(time.Second))
	if t == nil {
		a.expect(false, "the record names a table that the hospital did not have then")
		return
	}
	used := t.countUsed(a.facts)
	a.expect(began.Rows == t.rows && began.RowsUsed == used, "the record says %q, but it used %d of %d", began.Sentence(), used, t.rows)
}

// checkCompleteness checks that the record has the operator's answers, and the study's end.
func (a *audit) checkCompleteness() {
	hasAnswer := func(answer string) bool {
		return a.hasLine(func(e record.Event) bool { return e.Hospital == a.hospital.name && e.Answer == answer })
	}
	for answer, c := range map[string]command{"yes": a.own.yes, "no": a.own.no} {
		a.expect(c.succeeded.IsZero() || hasAnswer(answer) || a.grant(lostAnswer, a.hospital.hasForgotten(c.succeeded)),
			"the record lacks the operator's %s", answer)
	}

	hasEnd := hasAnswer("no") || a.hasLine(func(e record.Event) bool { return e.Kind == record.Ended })
	a.expect(hasEnd || len(a.lines) == 0, "the record has no end of it")
}

// checkClaims checks what a document says of participation and decisions.
func (a *audit) checkClaims(c claims) {
	a.expect(!c.deniesSending || len(a.own.dealt) == 0, "it has dealt in %d rounds, which is denied by %s", len(a.own.dealt), c.source)
	a.expect(!c.tookPart || a.own.yes.typed > 0, "it has never approved, against %s", c.source)

	// The time of a proposal has whole seconds.
	wasRestoredSince := a.hospital.wasRestored() && !a.hospital.gaps[len(a.hospital.gaps)-1].to.Before(a.Proposal.Time.Truncate(time.Second))
	a.expect(!c.admitsGap || wasRestoredSince || len(a.lines) == 0, "no restore has followed the proposal, against %s", c.source)

	a.expect(!c.admitsBreak || c.smallest == 0 || len(a.hospital.crashes) > 0, "the node has never lost a line, against %s", c.source)

	approvals := 0
	for _, d := range c.decisions {
		a.expect(a.hasDecided(d), "%s has not %s it, against %s", d.hospital, d.act, c.source)
		if d == (decision{a.hospital.name, record.ActApproved}) {
			approvals++
		}
	}
	a.expect(approvals <= a.own.yes.typed, "it has approved %d times, against %s", a.own.yes.typed, c.source)
}

func (a *audit) hasDecided(d decision) bool {
	switch d.act {
	case record.ActApproved:
		return a.hasApproved(d.hospital)
	case record.ActStopped:
		return a.hasRefused(d.hospital) && d.hospital == a.proposer
	case record.ActWithdrew:
		return a.hasRefused(d.hospital) && a.hasApproved(d.hospital)
	case record.ActRejected: // before the start, a withdrawal is a rejection too
		p := a.parts[d.hospital]
		return a.hasRefused(d.hospital) && d.hospital != a.proposer &&
			(len(p.dealt) == 0 || a.grant(lostAnswer, a.schedule.named(d.hospital).hasForgotten(p.yes.succeeded)))
	}
	return true
}

// checkTotals checks that a document covers every revealed total that has the hospital's patients, and invents none.
func (a *audit) checkTotals(c claims) {
	name := a.hospital.name
	isUnnamed := func(partner string) bool { return partner != name && !slices.Contains(c.partners, partner) }

	for round, set := range a.revealed {
		if !slices.Contains(set, name) {
			continue
		}

		isRecorded := a.hasLine(func(e record.Event) bool { return e.Kind == record.Round && *e.Round == round })
		isCovered := c.hasOpenStep || c.smallest > 0 && c.smallest <= len(set) && !slices.ContainsFunc(set, isUnnamed)
		a.expect(isRecorded && isCovered || a.grant(admitsGap, c.admitsGap) ||
			a.grant(lostStep, !isRecorded && c.admitsBreak && a.hasCrashedIn(round)),
			"round %d has summed %v (recorded: %t), against %s", round, set, isRecorded, c.source)
	}

	var summed []string
	for _, sets := range a.sets {
		summed = append(summed, slices.Concat(sets...)...)
	}
	for _, partner := range c.partners {
		a.expect(slices.Contains(summed, partner) || a.Spec.Helps(partner) || a.isUnwitnessed(), "%s is in no total, against %s", partner, c.source)
	}
	if c.used > 0 {
		isCounted := a.hasLine(func(e record.Event) bool { return e.Kind == record.Began && e.RowsUsed == c.used })
		a.expect(isCounted && (slices.Contains(summed, name) || a.isUnwitnessed()), "no total has %d of its patients, against %s", c.used, c.source)
	}
}

// hasCrashedIn reports whether the node lost what it had in memory after its deal in a round, and before its next deal.
func (a *audit) hasCrashedIn(round uint64) bool {
	during := period{a.own.dealt[round], time.Now()}
	for later, at := range a.own.dealt {
		if later > round && at.Before(during.to) {
			during.to = at
		}
	}
	return slices.ContainsFunc(a.hospital.crashes, during.overlaps)
}

// checkListing checks the fields of `study list`, and that the record tells the same story.
func (a *audit) checkListing(l service.Listed) {
	a.expect(l.Name == a.Name && l.AskedBy == a.proposer, "the list has it as %s by %s", l.Name, l.AskedBy)
	a.expect(l.State != proposal.Finished || a.isComplete || a.isUnwitnessed(), "it is listed as finished")
	a.expect(l.Ended == nil || l.Ended.By == "" || a.hasRefused(l.Ended.By), "the list says %q", l.Now)
	a.expect(len(l.Decisions) == len(a.parts), "the list has %d members", len(l.Decisions))

	for _, d := range l.Decisions {
		isNo := d.Stage == proposal.No
		a.expect(!isNo || d.Follows || a.hasRefused(d.Hospital), "the list has a no of %s", d.Hospital)
		a.expect(d.Stage == "" || isNo && !d.Begun || a.hasApproved(d.Hospital), "the list has a yes of %s", d.Hospital)
	}

	a.expect(a.hasLine(func(e record.Event) bool { return e.Kind == record.Asked }), "it is listed, but the record lacks its proposal")
	for _, e := range slices.Backward(a.lines) {
		if e.Kind == record.Ended {
			a.expect((e.Reason == "") == (l.State == proposal.Finished), "it is listed as %s, but the record says %q", l.State, e.Sentence())
			break
		}
	}
}

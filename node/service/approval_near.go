package service

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/node/job"
	"consilium/node/record"
	"consilium/node/study/proposal"
)

// A study that differs from an earlier one by a few of this hospital's patients needs a consent that names the earlier one. Two studies
// can both be approved before either has run, so the consents are kept in the record, and checked again at the start.

const (
	differsFrom = "differs-from:"
	nearRule    = "few" // as in policy.toml, where refuse.few forbids these consents
)

// DiffersFrom returns the code of the consent to a study that differs from the named one by a few patients.
func DiffersFrom(study string) string { return differsFrom + study }

// nearConsents lists one consent for each name of such a study.
func nearConsents(j *job.Job) (all []Consent) {
	for _, n := range j.Near() {
		c := Consent{Code: DiffersFrom(n.Study), Hospital: j.Roster.Name(j.Self), Member: true, Text: n.String() + " " + n.Advice()}
		if !slices.ContainsFunc(all, func(other Consent) bool { return other.Code == c.Code }) {
			all = append(all, c)
		}
	}
	return all
}

// CheckNear refuses a proposal, or a start by hand, whose codes lack such a consent. Nothing has been sent then, so the study can still
// be changed.
func CheckNear(j *job.Job, codes []string) error {
	missing := withoutGiven(nearConsents(j), codes)
	if len(missing) == 0 {
		return nil
	}
	return &UnconsentedError{
		fmt.Errorf("%s needs your consent. %s If you agree, repeat the command with%s", j.Study.Name, joinTexts(missing), Flags(missing)),
	}
}

// nearReason is how the record names the earlier study.
func nearReason(code string) string {
	return record.Line("it may differ by a few patients from the study " + strings.TrimPrefix(code, differsFrom))
}

// recordedNear returns a test of whether the record has the consent with a code for a study.
func (s *Service) recordedNear(p *proposal.Study) func(code string) bool {
	events := readIntactEvents(s.hospital.Home)
	return func(code string) bool {
		return slices.ContainsFunc(events, func(e record.Event) bool {
			return e.Kind == record.Lifted && e.Hash == p.ID.String() && e.What == nearRule && e.Reason == nearReason(code)
		})
	}
}

// recordNear writes those consents of an approval to the record. One that is not needed yet counts too, since the study that it names
// may still run first.
func (s *Service) recordNear(p *proposal.Study, reply Reply) error {
	codes := slices.DeleteFunc(words.Add(nil, reply.Accept...), func(code string) bool { return !strings.HasPrefix(code, differsFrom) })
	if len(codes) == 0 {
		return nil
	}

	for _, code := range slices.DeleteFunc(codes, s.recordedNear(p)) {
		e := record.Event{Kind: record.Lifted, Study: p.Name, Hash: p.ID.String(), Person: reply.Person, What: nearRule, Reason: nearReason(code)}
		if err := s.record.Append(e); err != nil {
			return explainNoRoom(s.hospital.Home, err)
		}
	}
	return nil
}

// errLacksConsent holds a study back until it is approved again. Its text reaches the log, and so counts no patients.
var errLacksConsent = errors.New("it differs by a few patients from a study that has run since its approval")

// checkNearAtStart holds a study back if the record lacks a consent that it needs by now. An earlier release asked for none.
func (s *Service) checkNearAtStart(p *proposal.Study, j *job.Job) error {
	needed := nearConsents(j)
	if len(needed) == 0 || p.Spec.IsFromEarlierRelease() {
		return nil
	}

	isRecorded := s.recordedNear(p)
	missing := slices.DeleteFunc(needed, func(c Consent) bool { return isRecorded(c.Code) })
	if len(missing) == 0 {
		return nil
	}
	return fmt.Errorf("%w. Read it again with `hospital-node study show %.12s`, and if you agree: `hospital-node study approve %.12[2]s%s`",
		errLacksConsent, p.ID.String(), Flags(missing))
}

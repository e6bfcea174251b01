package service

import "consilium/node/record"

// A proposal or an answer is kept in the record and among the notices or drafts, which are separate files. The record is written first,
// so a crash loses no line. The action is then repeated, by the node, a person or another hospital, and must not add the line again.

// recordedFact identifies a line of the record about a study. A study's hash is that of its signed proposal, and so never recurs.
type recordedFact struct {
	kind                           record.Kind
	hash, hospital, answer, result string
	person, shown, note            string // of this hospital's own answer, which another person may repeat
}

func (s *Service) factOf(e record.Event) recordedFact {
	fact := recordedFact{kind: e.Kind, hash: e.Hash, hospital: e.Hospital, answer: e.Answer, result: e.Result}
	if e.Hospital == s.hospital.Name(s.hospital.Self) {
		fact.person = e.Person
		fact.shown = e.Shown
		fact.note = e.Note
	}
	return fact
}

// loadRecorded remembers the proposals, answers and ends that earlier runs have recorded. A record that cannot be read keeps no node
// from starting, and `record verify` reports it.
func (s *Service) loadRecorded() {
	events, _ := record.Read(s.hospital.Home)
	s.recorded = map[recordedFact]bool{}
	for _, e := range events {
		if e.Kind == record.Asked || e.Kind == record.Answered || e.Kind == record.Ended {
			s.recorded[s.factOf(e)] = true
		}
	}
}

// recordOnce appends an event about a study to the record, unless an earlier run or attempt has.
func (s *Service) recordOnce(e record.Event) error {
	if s.recorded[s.factOf(e)] {
		return nil
	}
	err := s.record.Append(e)
	s.recorded[s.factOf(e)] = err == nil
	return err
}

// Note appends an event that concerns no study to the audit record. An error is only logged.
func (s *Service) Note(e record.Event) {
	if err := s.record.Append(e); err != nil {
		s.hospital.Logger.Error("write the record", "error", err)
	}
}

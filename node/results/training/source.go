package training

import (
	"errors"

	"consilium/model/curve"
	"consilium/model/report"
	"consilium/node"
	"consilium/node/driver"
	"consilium/node/driver/attendance"
	"consilium/node/results/modelfile"
	"consilium/node/roster"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
)

// Source is a study that trains, in a home.
type Source struct {
	Home   string
	Roster *roster.Roster
	Self   protocol.Party
	Study  *study.Study
}

func (s Source) dir() string { return node.StudyDir(s.Home, s.Study.Hash()) }

// Snapshot is a study after some round.
type Snapshot struct {
	State      []byte
	Attendance *report.Attendance // nil: no hospital was missing
	Finished   bool
	Why        string // the study was stopped; empty while it runs, and when it has finished
	Caution    string // that other hospitals have, or may have, a later model

	// A finished study has neither of these.
	Round  uint64           // of the protocol: the first that has not ended
	Absent []protocol.Party // from the last sum

	journal *journal // nil: it is read from the study's folder
}

func (s Source) snapshot(r rounds.Reached) Snapshot {
	at := Snapshot{State: r.State, Attendance: attendance.Of(s.Roster, r.Round, r.Absences), Round: r.Round}
	for _, run := range r.Absences {
		if run.To+1 == r.Round {
			at.Absent = append(at.Absent, run.Party)
		}
	}
	return at
}

// Checkpoint returns the state that is saved in a folder, which need not be the study's.
func (s Source) Checkpoint(dir string) (Snapshot, error) {
	reached, _, err := driver.ReadReached(dir)
	return s.snapshot(reached), err
}

// Stopped returns the last state that this hospital reached in a study that ended without finishing. found is false if there is
// none.
func (s Source) Stopped(why string) (snapshot Snapshot, found bool, err error) {
	reached, found, err := rounds.Replay(s.dir(), s.applySum)
	snapshot = s.snapshot(reached)
	snapshot.Why = why
	return snapshot, found, err
}

// Reports describes each training of the study. It returns none before the first round of training has ended.
func (s Source) Reports(at Snapshot) (reports []curve.Report, err error) {
	if s.Study.Kind() == study.Program {
		reports, err = s.programReports(at.State)
	} else {
		reports, err = s.networkReports(at.State)
	}
	if err == nil && at.journal == nil {
		at.journal, err = readJournal(s.dir())
	}
	if err != nil {
		return nil, err
	}

	var members, hospitals []string
	if s.Roster != nil { // the model of a program can be written without one
		for _, m := range s.Roster.Members {
			members = append(members, m.Name)
			if !s.Study.Helps(m.Name) {
				hospitals = append(hospitals, m.Name)
			}
		}
	}

	journal := at.journal.clone()
	for i := range reports {
		r := &reports[i]
		r.Hospitals = hospitals
		r.NameUnlearned(members)
		at.setAttendance(r, s.Study)
		journal.complete(r)
		if s.Roster != nil && s.Self != 0 {
			name := s.Roster.Name(s.Self)
			if err := errors.Join(r.AddClipping(s.dir(), name), r.AddLeftOut(s.dir(), name), r.AddRemarks(s.dir(), name)); err != nil {
				return nil, err
			}
		}

		if r.End == curve.Running && at.Why != "" {
			r.End = curve.Stopped
			r.Why = at.Why
			r.Caution = at.Caution
		}
	}
	return reports, nil
}

// setAttendance translates the absences from rounds of the protocol, some of which count or test, to rounds of the training.
func (at Snapshot) setAttendance(r *curve.Report, s *study.Study) {
	r.Absences = []curve.Absence{}
	if at.Attendance == nil {
		return
	}

	for _, run := range at.Attendance.Missing {
		if s.Helps(run.Hospital) { // no patients were missing
			continue
		}
		// Rounds are numbered from 0, so the last argument says whether the absence includes the latest one.
		r.AddAbsence(run.Hospital, run.FirstTrained, run.LastTrained, run.To+1 >= at.Attendance.Rounds)
	}
}

// Write writes the models and the curves of a program, or of unfinished networks, into a folder. Each file is replaced as a whole.
func (s Source) Write(folder string, at Snapshot) error {
	reports, err := s.Reports(at)
	if err != nil {
		return err
	}

	if s.Study.Kind() == study.Program {
		err = modelfile.WriteProgram(folder, s.Study, at.State, s.dir(), s.programNumber())
	} else {
		err = s.writeNetworks(folder, at)
	}
	if err != nil {
		return err
	}
	return curve.Write(folder, s.Study.Called(), reports)
}

// programNumber returns the number by which this hospital's program knows it. Helpers are not counted.
func (s Source) programNumber() int {
	number := int(s.Self)
	for party := protocol.Party(1); party < s.Self && s.Roster != nil; party++ {
		if s.Study.Helps(s.Roster.Name(party)) {
			number--
		}
	}
	return number
}

package job

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	"consilium/internal/durable"
	"consilium/model/report"
	"consilium/node"
	"consilium/node/rounds"
	"consilium/node/study"
)

// attendanceFile, in the folder of a finished study, exists if a hospital was missing from a round.
const attendanceFile = "attendance.json"

// ReadAttendance returns which hospitals were missing from which rounds of a finished study. It returns nil if none was, and for
// a study of a task, whose record alone says so.
func ReadAttendance(home string, s *study.Study) (*report.Attendance, error) {
	file := filepath.Join(node.StudyDir(home, s.Hash()), attendanceFile)
	data, err := durable.ReadFile(file)
	if data == nil || err != nil {
		return nil, err
	}

	a := &report.Attendance{}
	if err := json.Unmarshal(data, a); err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	return a, nil
}

// SaveAttendance stores what ReadAttendance returns. It stores nothing for nil.
func SaveAttendance(home string, s *study.Study, a *report.Attendance) error {
	if a == nil {
		return nil
	}

	data, err := json.Marshal(a)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(node.StudyDir(home, s.Hash()), attendanceFile), data, 0o600)
}

// attendance names the absences of a study that is complete, or returns nil if there are none.
func (j *Job) attendance(p rounds.Progress) *report.Attendance {
	if len(p.Absences) == 0 {
		return nil
	}

	a := &report.Attendance{Rounds: p.Round}
	for _, absence := range p.Absences {
		a.Missing = append(a.Missing, report.Absence{Hospital: j.Roster.Name(absence.Party), From: absence.From, To: absence.To})
	}
	return a
}

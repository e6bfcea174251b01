package job

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	"consilium/internal/durable"
	"consilium/model/report"
	"consilium/node"
	"consilium/node/internal/training"
	"consilium/node/study"
)

// attendanceFile, in the folder of a finished study, exists if a hospital was missing from a round.
const attendanceFile = "attendance.json"

// ReadAttendance returns which hospitals were missing from which rounds of a finished study. It returns nil if none was. Of a
// task it has only the absences that this hospital witnessed.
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

// writeTraining writes the models and learning curves of a finished study that trains.
func (p Place) writeTraining(folder string, s *study.Study, state []byte) error {
	attendance, err := ReadAttendance(p.Home, s)
	if err != nil {
		return err
	}
	source := training.Source{Home: p.Home, Roster: p.Roster, Self: p.Self, Study: s}
	return source.Write(folder, training.Snapshot{State: state, Attendance: attendance, Finished: true})
}

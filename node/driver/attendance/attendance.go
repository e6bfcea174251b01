package attendance

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/model/report"
	"consilium/node"
	"consilium/node/roster"
	"consilium/node/rounds"
	"consilium/node/study"
)

// fileName, in the folder of a finished study, exists if a hospital was missing from a round.
const fileName = "attendance.json"

// Of returns the attendance of a study after so many rounds, with the hospitals' names, or nil if none was absent.
func Of(r *roster.Roster, rounds uint64, absences []rounds.Absence) *report.Attendance {
	if len(absences) == 0 {
		return nil
	}

	a := &report.Attendance{Rounds: rounds}
	for _, run := range absences {
		a.Missing = append(a.Missing, report.Absence{
			Hospital:     r.Name(run.Party),
			From:         run.From,
			To:           run.To,
			FirstTrained: run.FirstTrained,
			LastTrained:  run.LastTrained,
		})
	}
	return a
}

// Read returns which hospitals were missing from which rounds of a finished study. It returns nil if none was. Helpers do
// not count, since they have no patients. Of a task it has only the absences that this hospital witnessed.
func Read(home string, s *study.Study) (*report.Attendance, error) {
	file := filepath.Join(node.StudyDir(home, s.Hash()), fileName)
	data, err := durable.ReadFile(file)
	if data == nil || err != nil {
		return nil, err
	}

	a := &report.Attendance{}
	if err := json.Unmarshal(data, a); err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}

	a.Missing = slices.DeleteFunc(a.Missing, func(run report.Absence) bool { return s.Helps(run.Hospital) })
	if len(a.Missing) == 0 {
		return nil, nil
	}
	return a, nil
}

// Save stores what Read returns. It stores nothing for nil.
func Save(home string, s *study.Study, a *report.Attendance) error {
	if a == nil {
		return nil
	}

	data, err := json.Marshal(a)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(node.StudyDir(home, s.Hash()), fileName), data, 0o600)
}

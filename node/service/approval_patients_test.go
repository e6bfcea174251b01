package service

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
	"consilium/model/outofrange"
	"consilium/node/job"
	"consilium/node/results/resultdir"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

func TestOnlyItsOwnHospitalLearnsOfValuesOutOfRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		for i, home := range f.Homes {
			rows := "age,sex\n" + strings.Repeat("50,f\n61,m\n72,f\n43,m\n", 20)
			if i == 1 {
				rows += strings.Repeat("500,f\n", 13) + strings.Repeat(",m\n", 7)
			}
			file := filepath.Join(t.TempDir(), "table.csv")
			require.NoError(t, os.WriteFile(file, []byte(rows), 0o600))
			_, err := tables.Add(t.Context(), home, file)
			require.NoError(t, err)
			f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
		}

		files := map[string][]byte{proposal.StudyFile: []byte(askedStudy), "d.toml": []byte(askedDictionary)}
		shown, err := NewClient(f.Homes[1]).Propose(t.Context(), Wanted{Files: files})
		require.NoError(t, err)
		const warning = "13 of your values lie outside"
		for _, want := range []string{warning, "age is missing for 7.", "wider range"} {
			if !strings.Contains(strings.Join(strings.Fields(shown.Text), " "), want) {
				t.Errorf("%q is not in\n%s", want, shown.Text)
			}
		}
		f.answerAll(shown.Name, 0, 2)

		for i, home := range f.Homes {
			folder := f.until(i, shown.Name, "has results", func(l Listed) bool { return l.Results != "" }).Results
			own, err := outofrange.Read(folder)
			require.NoError(t, err)
			if strings.Contains(strings.Join(own, " "), warning) != (i == 1) {
				t.Errorf("the results of hospital %d say %q", i+1, own)
			}

			// These go to an auditor, and to somebody who asks over ssh.
			shared, err := resultdir.ListFiles(folder, resultdir.Participants)
			require.NoError(t, err)
			answers, err := NewClient(home).Results(t.Context(), shown.Hash, ResultsView{IsExact: true})
			require.NoError(t, err)
			text, err := json.Marshal(answers)
			require.NoError(t, err)
			if strings.Contains(string(text), warning) || slices.ContainsFunc(shared, func(f resultdir.File) bool { return f.Name == outofrange.File }) {
				t.Errorf("the count can leave hospital %d", i+1)
			}
		}
	})
}

package service

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/backup"
	"consilium/node/job"
	"consilium/node/results"
	"consilium/node/store/studyfiles"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// The home has no result, so an attempt to read it would fail.
func TestAStudyWithoutQuestionsIsAnsweredWithoutItsState(t *testing.T) {
	spec, err := study.Parse([]byte("name = \"pilot\"\n"+small), nil)
	require.NoError(t, err)

	s := &Service{hospital: &node.Hospital{Home: t.TempDir()}}
	if answers, err := s.Answers(spec); answers != nil || err != nil {
		t.Errorf("got %v and %v, want no answers and no error", answers, err)
	}
}

func TestResultsComeFromTheStoredAnswersAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		for i, home := range f.Homes {
			rows := "age,sex\n" + strings.Repeat("50,f\n61,m\n72,f\n43,m\n", 20)
			if i == 0 {
				rows += strings.Repeat(",m\n", 3)
			}
			file := filepath.Join(t.TempDir(), "table.csv")
			require.NoError(t, os.WriteFile(file, []byte(rows), 0o600))
			_, err := tables.Add(t.Context(), home, file)
			require.NoError(t, err)
			f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
		}

		home := f.Homes[0]
		files := map[string][]byte{proposal.StudyFile: []byte(askedStudy), "d.toml": []byte(askedDictionary)}
		shown, err := NewClient(home).Propose(t.Context(), Wanted{Files: files})
		require.NoError(t, err)
		f.answerAll(shown.Name, 1, 2)
		folder := f.until(0, shown.Name, "has results", func(l Listed) bool { return l.Results != "" }).Results
		time.Sleep(idleInterval)

		found, _ := filepath.Glob(filepath.Join(home, "studies", "*", results.StoredFile))
		if len(found) != 1 {
			t.Fatalf("the stored answers are %v, want one file", found)
		}
		stored := found[0]

		// A full disk has kept the migration from writing that file.
		encoded, err := f.Hospital(0).Roster.Encode()
		require.NoError(t, errors.Join(err, os.WriteFile(filepath.Join(home, node.RosterFile), encoded, 0o600), os.Remove(stored)))
		makeRoom := durable.SimulateFull(home, func(name string) bool { return strings.Contains(name, results.StoredFile) })
		for _, isFull := range []bool{true, false} {
			if _, err := NewClient(home).Results(t.Context(), shown.Hash, ResultsView{}); err != nil || exists(stored) == isFull {
				t.Errorf("with a full disk: %v, the answers are stored: %v, and the error is %v", isFull, exists(stored), err)
			}
			makeRoom()
		}

		require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(stored), studyfiles.ResultFile), []byte("{}"), 0o600))
		require.NoError(t, os.Remove(filepath.Join(folder, "results.json")))

		for exact, want := range map[bool]any{true: 3.0, false: "<5"} {
			r, err := NewClient(home).Results(t.Context(), shown.Hash, ResultsView{IsExact: exact})
			require.NoError(t, err)
			var answers []struct {
				Rows struct {
					LeftOut map[string]any `json:"left_out"`
				}
			}
			require.NoError(t, json.Unmarshal(r.Answers, &answers))
			if got := answers[0].Rows.LeftOut["old"]; got != want {
				t.Errorf("exact: %v: old is missing in %v patients, want %v, in %s", exact, got, want, r.Text)
			}
		}

		key, err := age.GenerateHybridIdentity()
		require.NoError(t, err)
		var saved bytes.Buffer
		_, err = backup.Write(&saved, home, backup.About{}, key.Recipient())
		require.NoError(t, err)
		restored := filepath.Join(t.TempDir(), "home")
		_, _, err = backup.Restore(&saved, restored, key)
		require.NoError(t, err)
		_, err = results.ReadStored(strings.Replace(filepath.Dir(stored), home, restored, 1))
		require.NoError(t, err)

		_, err = f.delete(0, shown.Hash, true)
		require.NoError(t, err)
		if exists(stored) {
			t.Error("the answers have outlived the deletion of their study")
		}
	})
}

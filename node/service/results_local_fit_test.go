package service

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
	"consilium/model/localfit"
	"consilium/node/job"
	"consilium/node/results/resultdir"
	"consilium/node/store/studyfiles"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

func importGlucose(t *testing.T, home string, seed int, unit float64) {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	rows := "glucose,ill\n"
	for range 150 {
		glucose := 60 + 200*random.Float64()
		rows += fmt.Sprintf("%.2f,%d\n", glucose/unit, int(glucose/300+random.Float64()))
	}

	file := filepath.Join(t.TempDir(), "table.csv")
	require.NoError(t, os.WriteFile(file, []byte(rows), 0o600))
	_, err := tables.Add(t.Context(), home, file)
	require.NoError(t, err)
}

func TestOnlyItsOwnHospitalLearnsThatAModelDoesNotFit(t *testing.T) {
	const finding = "Glucose is typically"
	const odd = 1
	files := map[string][]byte{
		proposal.StudyFile: []byte("name = 'risk'\ndictionary = 'd.toml'\ntick = '20ms'\n[analysis]\nRisk = 'nnet(ill ~ glucose, rounds = 2)'\n"),
		"d.toml":           []byte("[variable]\nglucose = { range = [0, 500] }\nill = { levels = ['0', '1'] }\n"),
	}

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		log := f.captureLog(odd)
		for i, unit := range []float64{1, 18, 1} {
			importGlucose(t, f.Homes[i], i, unit)
			f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
		}
		shown, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: files, Accept: exactly})
		require.NoError(t, err)
		f.answerAll(shown.Name, 1, 2)

		read := func(folder, name string) string {
			text, _ := os.ReadFile(filepath.Join(folder, name))
			return string(text)
		}
		var folders []string
		for i := range f.Homes {
			folders = append(folders, f.until(i, shown.Name, "has results", func(l Listed) bool { return l.Results != "" }).Results)
			if own := read(folders[i], localfit.File); strings.Contains(own, finding) != (i == odd) {
				t.Errorf("hospital %d finds %q", i+1, own)
			}
		}

		// What may leave the hospital is the same as at one without a finding.
		shared, err := resultdir.ListFiles(folders[odd], resultdir.Participants)
		require.NoError(t, err)
		for _, file := range append(shared, resultdir.File{Name: "effects-1.csv"}) {
			if own := read(folders[odd], file.Name); own == "" || file.Name != resultdir.AboutFile && own != read(folders[0], file.Name) {
				t.Errorf("%s is empty, or differs between hospitals", file.Name)
			}
		}
		answers, err := NewClient(f.Homes[odd]).Results(t.Context(), shown.Hash, ResultsView{IsExact: true})
		require.NoError(t, err)
		var spec *study.Study
		f.inBook(odd, func(p *proposal.Study) { spec = p.Spec })
		dir := f.Hospital(odd).StudyDir(spec.Hash())
		for _, text := range []string{string(answers.Answers), log(), read(dir, studyfiles.ResultFile), f.probe(odd, "/metrics").Body.String()} {
			if strings.Contains(text, finding) {
				t.Errorf("the finding is in:\n%s", text)
			}
		}

		// A hospital that fetches the result has no findings yet. It reads the study's snapshot, although its table was corrected since,
		// and writes its results even if it cannot keep the findings.
		importGlucose(t, f.Homes[odd], odd, 1)
		require.NoError(t, os.Remove(filepath.Join(dir, localfit.File)))
		require.NoError(t, os.Mkdir(filepath.Join(dir, localfit.File), 0o700))
		var fetched result
		require.NoError(t, json.Unmarshal([]byte(read(dir, studyfiles.ResultFile)), &fetched))
		again := t.TempDir()
		require.NoError(t, f.services[odd].place().Write(again, spec, fetched.State))
		if got, want := read(again, localfit.File), read(folders[odd], localfit.File); got != want {
			t.Errorf("from the snapshot it finds %q, want %q", got, want)
		}
	})
}

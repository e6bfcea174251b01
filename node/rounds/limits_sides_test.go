package rounds

import (
	"fmt"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node/policy"
	"consilium/node/study"
)

// An attacker's second network leaves out 15 patients, which alone draws no warning. Only three of them are test patients.
func TestTrainingAndTestPatientsAreComparedSeparately(t *testing.T) {
	home := t.TempDir()
	secrets, err := policy.Secrets(home)
	require.NoError(t, err)

	propose := func(name string, fewerTrained, fewerTested int) *Sums {
		const dictionary = "[variable]\nage = { range = [0, 120] }\ndied = { levels = ['no', 'yes'] }"
		text := fmt.Sprintf("name = %q\ndictionary = 'd.toml'\n[analysis]\nQ = 'nnet(died ~ age)'\n", name)
		s, err := study.Parse([]byte(text), func(string) ([]byte, error) { return []byte(dictionary), nil })
		require.NoError(t, err)

		rows := &table.Table{Dictionary: s.Variables(), Columns: map[string][]float64{}}
		fewer := map[bool]int{false: fewerTrained, true: fewerTested}
		for patient := range uint64(400) {
			if isTest := secrets.HeldBack(patient); fewer[isTest] > 0 {
				fewer[isTest]--
				continue
			}
			rows.Rows++
			rows.Patients = append(rows.Patients, patient)
			rows.Columns["age"] = append(rows.Columns["age"], float64(patient%90))
			rows.Columns["died"] = append(rows.Columns["died"], float64(patient%2))
		}

		sums := &Sums{home: home, study: s}
		_, err = sums.Limited(Questions{Ask: s.Questions(), Rows: rows, Hospitals: 3})
		require.NoError(t, err)
		return sums
	}
	require.NoError(t, propose("first", 0, 0).remember())

	const want = `"Q, where patients are held back for testing," leaves out 3 of your patients`
	if near := propose("second", 12, 3).Near(); len(near) != 1 || !strings.Contains(near[0].String(), want) {
		t.Errorf("got %v, want %s", near, want)
	}
	for _, fewer := range [][2]int{{0, 0}, {12, 0}, {12, 10}} {
		if near := propose("third", fewer[0], fewer[1]).Near(); near != nil {
			t.Errorf("without %v patients: %v", fewer, near)
		}
	}
}

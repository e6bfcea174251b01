package nodetest

import (
	"errors"
	"math"
	"strings"
	"testing"

	"consilium/model"
	"consilium/node"
)

// Tests of the disclosure rules use this file for an attack in two halves: without the rules a model gives one patient's record away
// (CheckRead), and with them the same study is aborted (CheckRefused).

// OnePatient sets the binary outcome to 1 for a single patient of the whole federation, and returns that patient's features. This is
// the worst case for disclosure: see CheckRead.
func OnePatient(tables []*model.Dataset) (patient []float64) {
	for i, table := range tables {
		clear(table.Y)
		// Any patient will do: this is the eighth of the second hospital.
		if i == 1 {
			table.Y[7] = 1
			patient = table.Row(7)
		}
	}
	return patient
}

// CheckRead asserts that the model after one step of gradient descent reveals the features of OnePatient's patient.
//
// From zero weights all patients have the same prediction c, so the step sets weight j to rate/n · Σᵢ (yᵢ − c)·zᵢⱼ, where z is the
// standardised table of n rows. Its columns sum to zero, so c drops out and rate/n times the one patient's zⱼ remains. Undoing the
// standardisation gives the feature.
func CheckRead(t testing.TB, p *model.Program, s model.State, patient []float64) {
	t.Helper()
	z := s.Standardiser
	rate := p.Plan().Rate
	for j, x := range patient {
		// Weights[0] is the intercept.
		read := z.Mean[j] + z.Scale(j)*s.Weights[1+j]*float64(z.Rows)/rate
		if math.Abs(read-x) > 0.01*(1+math.Abs(x)) {
			t.Errorf("without a limit the patient is not read: feature %d is %v, read as %v", j, x, read)
		}
	}
}

// CheckRefused asserts that the disclosure rules have aborted a study about one patient after its first sum. err is the study's error
// at hospital i, from 0.
func CheckRefused(t testing.TB, i int, err error) {
	t.Helper()
	want := `"disease > 0" is true of too few patients: whichever hospital's are taken away, 10 must be left, at 2 others at least`
	if end := (*node.AbortedError)(nil); !errors.As(err, &end) || end.Round != 0 || !strings.HasSuffix(end.Why, want) {
		t.Errorf("hospital %d ends with %v", i+1, err)
	}
}

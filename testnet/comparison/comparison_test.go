package comparison

import (
	"encoding/json"
	"math"
	"strings"
	"testing"

	"consilium/model/curve"
)

func TestTheVerdictCountsTheHospitalsThatClearlyGain(t *testing.T) {
	for _, c := range []struct {
		metric           string
		ash, oak, joint  float64
		verdict, summary string
	}{
		{"auc", 0.8, 0.7, 0.9, "beats all 2 hospitals", "100 to 300 0.700 to 0.800"},
		{"auc", 0.895, 0.7, 0.9, "paid for 1 of the 2", "0.700 to 0.895"},
		{"auc", 0.95, 0.95, 0.9, "did not clearly pay", "300 0.950 all"},
		{"auc", 0.95, math.NaN(), 0.9, "paid for 1 of the 2", "300 0.950 all"},
		{"mse", 5, 4, 3, "beats all 2 hospitals", "4.000 to 5.000"},
		{"mse", 2, 3.01, 3, "did not clearly pay", "2.000 to 3.010"},
	} {
		model := func(name string, examples int, x float64) Model {
			return NewModel(name, curve.Point{Examples: examples, Metrics: map[string]float64{c.metric: x, "loss": 1}})
		}
		joint := model("all together", 400, c.joint)
		table := New("On all", "patient", []Model{model("ash alone", 100, c.ash), model("oak alone", 300, c.oak)}, []Model{joint}, joint)

		brief := strings.Join(strings.Fields(table.Text(false)), " ")
		if !strings.Contains(table.Verdict, c.verdict) || !strings.Contains(brief, c.summary) || strings.Contains(brief, "oak") {
			t.Errorf("%+v: got %q", c, brief)
		}
		text, err := json.Marshal(table)
		if err != nil || !strings.Contains(string(text), "oak alone") || !strings.Contains(table.Text(true), "oak alone") {
			t.Errorf("%+v: want each hospital in the JSON and the verbose text, got %s, %v", c, text, err)
		}
	}
}

func TestAPrivateModelCountsAHospitalThatWasLongAwayInPart(t *testing.T) {
	for lastMissed, want := range map[int]int{5: 2000, 22: 1546} {
		s := Study{Names: []string{"ash", "oak"}}
		s.Report = curve.Report{Hospitals: s.Names, Chosen: 22, Points: []curve.Point{{Round: 22}}}
		s.Report.AddAbsence("oak", 3, lastMissed, false)
		if got := s.privateExamples(2000, []curve.Point{{Examples: 1500}, {Examples: 500}}); got != want {
			t.Errorf("without oak in rounds 3 to %d, the model has %d patients, want %d", lastMissed, got, want)
		}
	}
}

func TestNoHospitalIsBeatenIfNoneHasAModel(t *testing.T) {
	joint := Model{Name: "together", Metrics: map[string]float64{"auc": 0.9}}
	if got := New("", "patient", []Model{{Name: "a"}, {Name: "b"}}, []Model{joint}, joint).Verdict; !strings.Contains(got, "no hospital could fit") {
		t.Errorf("the verdict is %q, want it to say that no hospital has a model", got)
	}
}

package analysis

import (
	"math"
	"testing"

	"consilium/model/table"
)

// TestModels: at an optimum the predictions of all patients add up to what happened, whatever the
// variables and the offset; and the average patient's hazard is 1.
func TestModels(t *testing.T) {
	dictionary, hospitals := hospitals(t, "ward")
	for text, outcome := range map[string]string{
		"glm(readmitted ~ log(hba1c) + sex*arm*age, binomial)":                  "readmitted",
		"glm(visits ~ age + smoker*sex + offset(log(months)), poisson)":         "visits",
		"lm(bmi ~ age*sex + sqrt(hba1c) + offset(weight))":                      "bmi",
		"coxph(Surv(days, died) ~ age + smoker + hba1c*sex + strata(hospital))": "",
	} {
		q := unlimited(t, text, Context{Dictionary: dictionary})
		answer := ask(t, q, hospitals)[0]
		if answer.Model == nil {
			t.Errorf("%s has no model: %s", text, answer.Refused)
			continue
		}
		predicted := 0.0
		happened := 0.0
		patients := 0
		for _, rows := range hospitals {
			rows = q.usable(rows)
			for i, p := range answer.Model.Predict(rows) {
				patients++
				if outcome == "" {
					predicted += math.Log(p)
					continue
				}
				predicted += p
				happened += rows.Columns[outcome][i]
			}
		}
		if m := answer.Model; patients != m.Patients || m.Hospitals != 4 || !(math.Abs(predicted-happened) < 1e-7*float64(patients)) {
			t.Errorf("%s: %v predicted, %v happened, in %d patients of %d: %s", text, predicted, happened, patients, m.Patients, m.Formula)
		}
	}
	q := question(t, "glm(readmitted ~ age + strata(hospital), binomial)", Context{Dictionary: dictionary})
	if m := ask(t, q, hospitals)[0].Model; m != nil {
		t.Errorf("a model without the hospitals' intercepts: %s", m.Formula)
	}
}

// TestModelOfWhatNobodyHad: a level without patients has no estimate, and no prediction.
func TestModelOfWhatNobodyHad(t *testing.T) {
	dictionary, hospitals := hospitals(t, "ward")
	var without []*table.Table
	for _, rows := range hospitals {
		without = append(without, rows.Select(func(i int) bool { return rows.Columns["smoker"][i] != 1 }))
	}
	m := ask(t, question(t, "glm(readmitted ~ age + smoker, binomial)", Context{Dictionary: dictionary}), without)[0].Model
	for i, p := range m.Predict(hospitals[0]) {
		smoker := hospitals[0].Columns["smoker"][i]
		age := hospitals[0].Columns["age"][i]
		if known := smoker == 0 || smoker == 2; !math.IsNaN(p) != (known && !math.IsNaN(age)) {
			t.Errorf("patient %d: smoker %v, age %v, prediction %v", i, smoker, age, p)
		}
	}
}

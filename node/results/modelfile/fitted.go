package modelfile

import (
	"cmp"
	"fmt"

	"consilium/model/analysis"
	"consilium/model/fitted"
	"consilium/model/report"
	"consilium/model/table"
)

// FittedFile returns the name of the file with the model of the question at an index.
func FittedFile(index int) string { return fmt.Sprintf("model-%d.json", index+1) }

// Fitted returns the model of an answer, labelled with its study, as model-N.json holds it. It returns nil if the answer has none. The
// file is the same at every hospital, whenever it is written.
func Fitted(a analysis.Answer, p report.Page) *fitted.Model {
	if a.Model == nil {
		return nil
	}
	m := *a.Model
	if a.Rows != nil {
		// Rows.Patients is set only where some patients have several rows. Told is the count of rows that readers see, which is
		// rounded where the exact one may not be shown.
		m.Patients = cmp.Or(a.Rows.Patients, a.Rows.Told())
	}
	m.Study = p.Name
	m.Population = condition(p.Dictionary, p.Population)
	return &m
}

// condition returns the condition that defines a population, or "" for all patients.
func condition(d *table.Dictionary, population string) string {
	for _, p := range d.Populations {
		if p.Name == population {
			return p.Condition.String()
		}
	}
	return ""
}

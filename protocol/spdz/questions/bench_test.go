package questions_test

import (
	"strings"
	"testing"

	"consilium/internal/base/processor"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz/questions"
)

// BenchmarkFit runs whole fits of four hospitals, or of two with the same patients, in one goroutine. It measures the processor
// time of all together, what each sends, and how many messages follow each other.
func BenchmarkFit(b *testing.B) {
	for _, c := range []struct{ data, text string }{
		{"heart between two", "glm(disease ~ age + sex + cp + trestbps + chol + fbs + restecg + thalach + exang + oldpeak, binomial)"},
		{"heart", "glm(disease ~ age + sex + cp + trestbps + chol + fbs + restecg + thalach + exang + oldpeak, binomial)"},
		{"pima", "glm(outcome ~ pregnancies + glucose + blood_pressure + skin_thickness + insulin + bmi + pedigree + age, binomial)"},
		{"ward", "glm(readmitted ~ age + hba1c + smoker, binomial)"},
		{"ward", "lm(bmi ~ age + sex)"},
	} {
		b.Run(c.data+"/"+c.text[:2], func(b *testing.B) {
			data, two := strings.CutSuffix(c.data, " between two")
			dictionary, hospitals := tables(b, data)
			if two {
				hospitals = []*table.Table{together(hospitals[0], hospitals[2]), together(hospitals[1], hospitals[3])}
			}
			all := ask(b, analysis.Context{Dictionary: dictionary, Coefficients: true}, c.text)
			var report interactivetest.Report
			var results []*questions.Result
			before := processor.Time()
			for b.Loop() {
				results, report = run(all, hospitals, interactivetest.Options{Seed: 1})
				require.NoError(b, report.Err())
			}
			used := (processor.Time() - before).Seconds() / float64(b.N)
			b.ReportMetric(used, "cpu-s")
			b.ReportMetric(used/float64(results[0].Steps), "cpu-s/step")
			b.ReportMetric(float64(results[0].Steps), "steps")
			b.ReportMetric(float64(results[0].Sums+results[0].Solved), "numbers-opened")
			b.ReportMetric(float64(report.Sent[1]), "bytes/party")
			b.ReportMetric(float64(report.Rounds), "rounds")
		})
	}
}

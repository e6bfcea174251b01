package testnet

import (
	"strings"
	"testing"
	"time"

	"consilium/internal/base/processor"
	"consilium/internal/test/require"
	"consilium/node/study"
	"consilium/testnet/rehearsal"
)

// BenchmarkAsk answers heart's regression by sums, with only the coefficients of each step opened, and with only the last ones.
// Real nodes run on a simulated network, whose packets have a given latency.
func BenchmarkAsk(b *testing.B) {
	const text = "glm(disease ~ age + sex + cp + trestbps + chol + fbs + restecg + thalach + exang + oldpeak, binomial)"
	for _, latency := range []time.Duration{10 * time.Millisecond, 20 * time.Millisecond} {
		for _, opens := range []string{"sums", study.RevealCoefficients, study.RevealAnswer, "helper", "helper-answer"} {
			b.Run(opens+"/"+latency.String(), func(b *testing.B) {
				m := asking(b, "heart", text)
				if strings.HasPrefix(opens, "helper") { // beside two hospitals, with the same patients
					m = merged(b, m, "alps", "plains")
					m.Study.Helpers = []string{"university"}
				}
				switch {
				case strings.HasSuffix(opens, study.RevealAnswer):
					m.Study.Reveal = study.RevealAnswer
				case opens != "sums":
					m.Study.Reveal = study.RevealCoefficients
				}
				m.Links.Latency = latency.String()

				before := processor.Time()
				for b.Loop() {
					seconds, rounds, opened := askVirtually(b, m)
					b.ReportMetric(seconds, "virtual-s")
					b.ReportMetric(float64(rounds), "rounds")
					b.ReportMetric(float64(opened), "numbers-opened")
				}
				b.ReportMetric((processor.Time()-before).Seconds()/float64(b.N), "cpu-s")
			})
		}
	}
}

// askVirtually returns how long hospitals took once they ran, how many rounds, and how many numbers opened.
func askVirtually(b *testing.B, m Manifest) (seconds float64, rounds, opened int) {
	b.Helper()
	s := prepared(b, m, rehearsal.Demo{Mode: Virtual})
	n, err := s.run(b.Context(), Options{})
	require.NoError(b, err)
	v, err := s.workload.verify(n)
	require.NoError(b, err)

	seconds = n.timeline[len(n.timeline)-1].Time.Sub(n.timeline[0].Time).Seconds()
	r := v.questions
	if r.Shares != nil {
		return seconds, r.Shares.Rounds, r.Shares.Sums + r.Shares.Coefficients
	}
	for _, sum := range r.sums {
		opened += len(sum) / 2
	}
	return seconds, len(r.Rounds), opened
}

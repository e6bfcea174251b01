package testnet

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"consilium/internal/base/processor"
	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/node/study"
	"consilium/testnet/rig"
)

// BenchmarkAsk answers heart's regression by sums, with only the coefficients of each step opened, and with only the last ones.
// Real nodes run on a simulated network, whose packets have a given latency.
func BenchmarkAsk(b *testing.B) {
	const text = "glm(disease ~ age + sex + cp + trestbps + chol + fbs + restecg + thalach + exang + oldpeak, binomial)"
	committee := cohortOf(b, "heart")
	for _, latency := range []time.Duration{10 * time.Millisecond, 20 * time.Millisecond} {
		links, err := rig.Links{Latency: latency.String()}.Parse()
		require.NoError(b, err)
		for _, opens := range []string{"sums", study.RevealCoefficients, study.RevealAnswer, "helper", "helper-answer"} {
			b.Run(opens+"/"+latency.String(), func(b *testing.B) {
				ask := AskOptions{Cohort: committee, Coefficients: opens != "sums"}
				if strings.HasPrefix(opens, "helper") { // beside two hospitals, with the same patients
					ask.Cohort = merged(committee, "alps", "plains")
					ask.Helpers = []string{"university"}
				}
				q, err := analysis.Ask(text, analysis.Context{
					Dictionary:   committee.Dictionary,
					Exact:        true,
					Coefficients: ask.Coefficients,
					Closed:       strings.HasSuffix(opens, study.RevealAnswer),
				})
				require.NoError(b, err)
				ask.Questions = analysis.Together{q}
				before := processor.Time()
				for b.Loop() {
					seconds, rounds, opened := askVirtually(b, ask, links)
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
func askVirtually(b *testing.B, ask AskOptions, links rig.Links) (seconds float64, rounds, opened int) {
	b.Helper()
	opt := Options{Logger: slog.New(slog.DiscardHandler), Tell: func(Event) {}}
	if !ask.Coefficients {
		s, err := ask.prepare(b.Context())
		require.NoError(b, err)
		s.mode = Virtual
		s.links = links
		n, err := s.run(b.Context(), opt)
		require.NoError(b, err)
		v, err := s.verify(n)
		require.NoError(b, err)
		r := v.questions
		for _, sum := range r.sums {
			opened += len(sum) / 2
		}
		return n.timeline[len(n.timeline)-1].Time.Sub(n.timeline[0].Time).Seconds(), len(r.Rounds), opened
	}
	require.NoError(b, rig.InVirtualTime(b.Context(), func(ctx context.Context) error {
		net := rig.NewVirtualNet(&links)
		net.Start()
		defer net.Close()
		began := time.Now()
		r, err := askOnShares(ctx, ask, opt, inProcessRunner{listen: rig.VirtualAddress, newHost: rig.VirtualHost(net, &links)})
		if err == nil {
			seconds = time.Since(began).Seconds()
			rounds = r.Shares.Rounds
			opened = r.Shares.Sums + r.Shares.Coefficients
		}
		return err
	}))
	return seconds, rounds, opened
}

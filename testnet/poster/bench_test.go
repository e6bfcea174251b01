package poster

import (
	"crypto/rand"
	"log/slog"
	"testing"

	"consilium/internal/base/processor"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/protocol/interactive"
	"consilium/protocol/spdz"
)

// BenchmarkSharesEpoch runs one epoch of training on shares of 768 × 8 invented rows, in batches of 32. Three hospitals run in
// this process, over real connections on loopback. The figures include seeds, the sharing of the rows and the opening of the
// weights. There is no dealer.
func BenchmarkSharesEpoch(b *testing.B) {
	sigmoid := spdz.Activation{Polynomial: model.SigmoidPolynomial()}
	for _, c := range []struct {
		name    string
		network spdz.Network
		passive bool
	}{
		{"logistic/passive", spdz.Network{Inputs: 8, Output: sigmoid}, true},
		{"logistic/malicious", spdz.Network{Inputs: 8, Output: sigmoid}, false},
		{"relu 8-16-1/passive", spdz.Network{
			Inputs:     8,
			Hidden:     []int{16},
			Activation: spdz.Activation{Rectifier: true},
			Output:     sigmoid,
		}, true},
		{"sigmoid 8-16-1/passive", spdz.Network{Inputs: 8, Hidden: []int{16}, Activation: sigmoid, Output: sigmoid}, true},
		{"sigmoid 8-16-1/malicious", spdz.Network{Inputs: 8, Hidden: []int{16}, Activation: sigmoid, Output: sigmoid}, false},
	} {
		b.Run(c.name, func(b *testing.B) {
			p, err := openComputers(slog.New(slog.DiscardHandler))
			require.NoError(b, err)
			defer p.close()
			training := spdz.Training{Network: c.network, Rate: 0.25, Batch: 32, Epochs: 1, Limit: 8}
			cpu := processor.Time()
			sent := int64(0)
			rounds := 0
			for b.Loop() {
				reports, err := p.compute(b.Context(), "bench", func(party int) interactive.Program {
					return func(ch *interactive.Channel) error {
						return trainEpoch(ch, spdz.Config{Threshold: 1, Passive: c.passive}, training)
					}
				})
				require.NoError(b, err)
				sent = reports[1].BytesSent
				rounds = reports[1].Rounds
			}
			b.ReportMetric((processor.Time()-cpu).Seconds()/float64(b.N), "cpu-s/op")
			b.ReportMetric(float64(sent)/1e6, "MB-sent")
			b.ReportMetric(float64(rounds), "rounds")
		})
	}
}

// trainEpoch is the program of one of three parties. It shares the party's rows, and returns the weights.
func trainEpoch(c *interactive.Channel, cfg spdz.Config, t spdz.Training) error {
	if _, err := rand.Read(cfg.Seed[:]); err != nil {
		return err
	}
	e, err := spdz.New(c, cfg)
	if err != nil {
		return err
	}
	rows := newDesign(768, t.Network.Inputs)
	for i := range rows.Y {
		rows.Y[i] = float64(i % 2)
		for j := 1; j < rows.X.Cols; j++ {
			rows.X.Data[i*rows.X.Stride+j] = float64((i*7919+j*31)%201)/100 - 1
		}
	}
	features, labels, err := (&sharedTraining{explosions: &explosions{train: rows}}).input(e)
	if err != nil {
		return err
	}
	start, err := t.Constant(e, model.MLP{Features: t.Network.Inputs, Hidden: t.Network.Hidden, Seed: 1}.Start())
	if err != nil {
		return err
	}
	trained, err := t.Train(e, features, labels, start)
	if err != nil {
		return err
	}
	_, err = trained.Weights.Open(e)
	return err
}

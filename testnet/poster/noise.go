package poster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"consilium/internal/base/figure"
	"consilium/model"
	"consilium/model/privacy"
	"consilium/testnet"
	"consilium/testnet/input"
)

// noiseExhibit is `reproduce noise`, which shows how much accuracy differential privacy costs the task heart, by epsilon and number of
// patients. Points has all noiseEpsilons for the first of noiseShares, then for the second, and so on.
type noiseExhibit struct {
	Experiment string       `json:"experiment"`
	Seeds      int          `json:"seeds"`
	Delta      float64      `json:"delta"`
	Points     []NoisePoint `json:"points"`
	Published  []NoisePoint `json:"published"` // of FLamby, at delta = 1e-4
	drawn
	Seconds float64 `json:"seconds"`
}

// NoisePoint says how well hospitals learn with noise.
type NoisePoint struct {
	Epsilon   float64 `json:"epsilon"`   // 0: without noise, as the task is trained
	Patients  float64 `json:"patients"`  // to train on, mean over the divisions of the rows
	Accuracy  float64 `json:"accuracy"`  // on all test rows, mean likewise
	Deviation float64 `json:"deviation"` // standard deviation of that between divisions
}

// flamby has the published figures for the same four hospitals: FedAvg with noise in each hospital's own steps, 486 patients,
// delta = 1e-4. They are means of five seeds, over the hospitals' own test rows (FLamby,
// dp_example/results_fed_heart_disease.csv).
var flamby = []NoisePoint{
	{Epsilon: 0, Patients: 486, Accuracy: 0.789}, {Epsilon: 0.1, Patients: 486, Accuracy: 0.664},
	{
		Epsilon:  1,
		Patients: 486,
		Accuracy: 0.781,
	}, {Epsilon: 5, Patients: 486, Accuracy: 0.774}, {Epsilon: 10, Patients: 486, Accuracy: 0.777},
}

// Settings of the experiment. Epsilon 0 is without noise. Shares are the parts of the training rows that are used.
var (
	noiseEpsilons = []float64{0, 0.1, 0.2, 0.5, 1, 2, 3, 5, 8}
	noiseShares   = []float64{1, 0.5, 0.25}
)

func runNoise(ctx context.Context, opt Options) (Exhibit, error) {
	if opt.Data == "" {
		return nil, &input.Error{
			Cause: errors.New("name the folder with heart's files with --data DIR; `hospital-node data get heart` gets them"),
		}
	}
	n := &noiseExhibit{Experiment: "noise", Seeds: 100, Delta: 1e-5, Published: flamby, drawn: drawn{[]string{}}}
	if opt.Quick {
		n.Seeds = 3
	}
	began := time.Now()
	for _, share := range noiseShares {
		for _, epsilon := range noiseEpsilons {
			if ctx.Err() != nil {
				return n, ctx.Err()
			}
			p, err := learnWithNoise("heart", opt.Data, epsilon, share, n.Seeds)
			if err != nil {
				return nil, err
			}
			n.Points = append(n.Points, p)
		}
		opt.Tell("%.0f patients: done", n.Points[len(n.Points)-1].Patients)
	}
	n.Seconds = time.Since(began).Seconds()
	return n, nil
}

// learnWithNoise measures the accuracy of a task at one privacy level, on a share of its training rows.
func learnWithNoise(task, folder string, epsilon, share float64, seeds int) (NoisePoint, error) {
	return measureNoiseCost(func(seed uint64) (*model.Program, []model.Split, error) {
		return testnet.Rehearsal(task, folder, epsilon, seed)
	}, epsilon, share, seeds)
}

func (n *noiseExhibit) Section() Section {
	s := Section{
		Title: "What noise costs",
		Answer: fmt.Sprintf("The accuracy is %.0f %% without noise, and %.0f %% with epsilon = 1.",
			100*n.Points[0].Accuracy, 100*n.at(0, 1).Accuracy),
		Facts: []string{
			fmt.Sprintf(
				"Four hospitals predict heart disease by logistic regression with noise (delta = %v). Shown is the accuracy "+
					"on about 250 test patients, the mean of %d train/test splits.",
				n.Delta,
				n.Seeds,
			),
			"“Attack” bounds the success of membership inference, in per cent, by an attacker who knows " +
				"everything about everybody else. 50 is guessing.",
		},
		Head: []string{"epsilon", "attack"},
	}
	for i := range noiseShares {
		s.Head = append(s.Head, fmt.Sprintf("%.0f patients", n.at(i, 0).Patients))
	}
	s.Head = append(s.Head, "FLamby")
	for _, epsilon := range noiseEpsilons {
		row := []string{"no noise", "–"}
		if epsilon > 0 {
			// Rho converts (epsilon, delta) to zCDP, from which Recognised bounds the success of membership inference.
			row = []string{fmt.Sprint(epsilon), fmt.Sprintf("%.0f", privacy.Recognised(privacy.Rho(epsilon, n.Delta)))}
		}
		for i := range noiseShares {
			row = append(row, fmt.Sprintf("%.3f", n.at(i, epsilon).Accuracy))
		}
		published := "–"
		for _, p := range n.Published {
			if p.Epsilon == epsilon {
				published = fmt.Sprintf("%.3f", p.Accuracy)
			}
		}
		s.Rows = append(s.Rows, append(row, published))
	}
	return s
}

// of returns the points of one share of the patients.
func (n *noiseExhibit) of(share int) []NoisePoint {
	return n.Points[share*len(noiseEpsilons):][:len(noiseEpsilons)]
}

func (n *noiseExhibit) at(share int, epsilon float64) NoisePoint {
	for _, p := range n.of(share) {
		if p.Epsilon == epsilon {
			return p
		}
	}
	return NoisePoint{}
}

func (n *noiseExhibit) Figure() *figure.Figure {
	f := &figure.Figure{
		Title: "What noise costs: heart disease in four hospitals", X: "epsilon", Y: "test accuracy",
		LogX: true, XTicks: []float64{0.1, 0.2, 0.5, 1, 2, 5, 10}, YMin: 0.5, YMax: 0.85,
		Levels: []figure.Level{{Name: "no noise", Y: n.Points[0].Accuracy}},
	}
	for i := range noiseShares {
		f.Curves = append(f.Curves, noiseCurve(fmt.Sprintf("%.0f patients", n.at(i, 0).Patients), n.of(i)))
	}
	published := noiseCurve("FLamby, 486", n.Published)
	published.Dots = true
	f.Curves = append(f.Curves, published)
	return f
}

func noiseCurve(name string, points []NoisePoint) figure.Curve {
	c := figure.Curve{Name: name}
	for _, p := range points {
		if p.Epsilon > 0 {
			c.X, c.Y = append(c.X, p.Epsilon), append(c.Y, p.Accuracy)
		}
	}
	return c
}

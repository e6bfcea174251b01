package trainer

import (
	"math"
	"math/rand/v2"
	"testing"

	"consilium/internal/test/long"
)

// perceptron has one hidden layer of rectifiers. Its values are the hidden weights, the output weights and the intercept.
type perceptron []float64

const inputs, hidden, perceptronSize = 64, 64, inputs*hidden + hidden + 1

func perceptronOf(model []byte) perceptron {
	net := make(perceptron, perceptronSize)
	for i := range net {
		net[i] = float32At(model, i)
	}
	return net
}

func (net perceptron) risk(x *[inputs]float64) (risk float64, activations [hidden]float64) {
	logit := net[perceptronSize-1]
	for h := range activations {
		sum := 0.0
		for i, w := range (*[inputs]float64)(net[h*inputs:]) {
			sum += w * x[i]
		}
		activations[h] = max(sum, 0)
		logit += net[inputs*hidden+h] * activations[h]
	}
	return 1 / (1 + math.Exp(-logit)), activations
}

// descend adds a multiple of a patient's direction of descent of the cross-entropy.
func (net perceptron) descend(direction []float64, x *[inputs]float64, event, weight float64) {
	risk, activations := net.risk(x)
	residual := weight * (event - risk)
	direction[perceptronSize-1] += residual

	for h, a := range activations {
		direction[inputs*hidden+h] += residual * a
		if a > 0 {
			for i, row, back := 0, (*[inputs]float64)(direction[h*inputs:]), residual*net[inputs*hidden+h]; i < inputs; i++ {
				row[i] += back * x[i]
			}
		}
	}
}

// drawPatient draws from hospital 1, a referral centre whose patients have about ten times the risk, or from another.
func drawPatient(random *rand.Rand, number int) (x *[inputs]float64, event float64) {
	x = new([inputs]float64)
	for i := range x {
		x[i] = 3.5*random.Float64() - 1.75
	}

	logit := -4.3
	if number == 1 {
		x[0]++
		x[1] += 0.5
		logit = -2
	}
	if logit += 0.5*(x[1]+x[2]+x[3]+x[4]) + 0.4*x[5]*x[6]; random.Float64() < 1/(1+math.Exp(-logit)) {
		event = 1
	}
	return x, event
}

// The referral centre has a tenth of the patients. Both trainings see the same batches.
func TestLowRankGradientsKeepTheMeanRiskWithAReferralCentre(t *testing.T) {
	long.SkipIfShort(t)

	const steps, batch = 300, 200
	meanRisk := func(seed uint64, rank int) (mean float64) {
		c := newCompressing(t, Settings{Rank: rank, Optimiser: Adam, Rate: 0.003, Schedule: scheduleCosine}, &Bundle{
			Method: methodFit, Matrices: []string{"hidden"},
			Tensors: []Tensor{
				{Name: "hidden", DType: "F32", Shape: []int{hidden, inputs}},
				{Name: "output", DType: "F32", Shape: []int{hidden + 1}},
			},
		})
		c.plan.Rounds = steps

		random := rand.New(rand.NewPCG(seed, 0))
		r := observe(t, c.plan, c.state)
		for i := range perceptronSize {
			putFloat(r.Model, i, (random.Float64()-0.5)/4)
		}

		for range steps {
			r = c.step(func(number int, model []byte) []float64 {
				net := perceptronOf(model)
				direction := make([]float64, perceptronSize)
				share := batch * number / 10
				for range share {
					x, event := drawPatient(random, number)
					net.descend(direction, x, event, 1/float64(share))
				}
				return direction
			})
		}

		const patients = 10_000
		for i, net := 0, perceptronOf(r.Model); i < patients; i++ {
			x, _ := drawPatient(random, 1+i%10)
			risk, _ := net.risk(x)
			mean += risk / patients
		}
		return mean
	}

	for seed := range long.Seeds(t, 1, 5) {
		low := meanRisk(seed, 16)
		exact := meanRisk(seed, 0)
		t.Logf("seed %d: a mean risk of %.3f %%, and %.3f %% with exact sums", seed, 100*low, 100*exact)
		if math.Abs(low/exact-1) > 0.02 {
			t.Fail()
		}
	}
}

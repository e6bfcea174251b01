package trainer

import "math"

// The joint step makes the next model from the hospitals' average change.
const (
	Average  = "average"  // the change as it is: FedAvg (McMahan et al., 2017)
	Momentum = "momentum" // with a share of the last step: FedAvgM (Hsu et al., 2019)
	Adam     = "adam"     // FedAdam (Reddi et al., 2021); on gradients, Adam (Kingma and Ba, 2015)
)

// Optimisers are the joint steps that this version knows.
var Optimisers = []string{Average, Momentum, Adam}

// slots is how many values an optimiser keeps for each of the model.
var slots = map[string]int{Average: 0, Momentum: 1, Adam: 2}

// optimiser holds the constants of one joint step. Each product is rounded before it is added, so that all machines compute the
// same bits: the conversion to float64 forbids the compiler to fuse the two operations.
type optimiser struct {
	name    string
	size    int // of the model
	rate    float64
	epsilon float64

	beta1, gain1 float64 // decay of the first moment, and the weight of the new change in it
	beta2, gain2 float64 // the same for the second moment
}

// optimiser returns the joint step of the round after a state.
func (p *Plan) optimiser(s state) optimiser {
	o := optimiser{
		name:    p.Optimiser,
		size:    p.Size(),
		rate:    p.JointRate(),
		epsilon: p.AdamEpsilon,
		beta1:   p.Settings.Momentum,
		gain1:   1 - p.Settings.Momentum,
		beta2:   0.99,
		gain2:   0.01,
	}
	if o.beta1 == defaultMomentum {
		o.gain1 = 0.1 // 1 − 0.9 is another float64, and studies keep their bits
	}

	if o.name == Adam && p.SumsGradients() { // the bias correction, folded into the rate and ε
		o.beta2, o.gain2 = 0.999, 0.001
		root := math.Sqrt(1 - power(o.beta2, s.step()))
		o.rate, o.epsilon = float64(o.rate*root)/(1-power(o.beta1, s.step())), float64(o.epsilon*root)
	}
	return o
}

// power returns xⁿ with the same bits on every machine, which math.Pow does not promise.
func power(x float64, n int) float64 {
	y := 1.0
	for ; n > 0; n, x = n/2, float64(x*x) {
		if n%2 == 1 {
			y = float64(y * x)
		}
	}
	return y
}

// update changes the tensor that begins at value first. Weights take the joint step, and statistics become the hospitals' mean.
func (o optimiser) update(s, next state, t Tensor, first int, meanChange func(i int) float64) {
	weight, integer := t.IsWeight(), t.DType == "I64"
	for i := range t.Size() {
		change := meanChange(i)
		if weight {
			change = o.step(next.more, first+i, change)
		}

		value := float(s.model, first+i) + change
		if integer {
			value = math.RoundToEven(value)
		}
		putFloat(next.model, first+i, value)
	}
}

// step updates the moments of weight i, and returns what is added to the weight.
func (o *optimiser) step(moments []byte, i int, change float64) float64 {
	switch o.name {
	case Momentum:
		m := float64(o.beta1*float(moments, i)) + change
		putFloat(moments, i, m)
		return float64(o.rate * m)
	case Adam:
		m := float64(o.beta1*float(moments, i)) + float64(o.gain1*change)
		v := float64(o.beta2*float(moments, o.size+i)) + float64(o.gain2*float64(change*change))
		putFloat(moments, i, m)
		putFloat(moments, o.size+i, v)
		return float64(o.rate*m) / (math.Sqrt(v) + o.epsilon)
	}
	return float64(o.rate * change)
}

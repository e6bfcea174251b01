package poster

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"consilium/internal/base/figure"
	"consilium/internal/base/words"
	"consilium/paillier"
)

// xorIterations is the default length of the training.
const xorIterations = 50

// xorExhibit is a network that learned XOR while it was encrypted.
type xorExhibit struct {
	Experiment string `json:"experiment"`
	Hospitals  int    `json:"hospitals"`
	Security   string `json:"security"`
	Seed       uint64 `json:"seed"`  // of the first weights
	Right      int    `json:"right"` // of four
	Iterations int    `json:"iterations"`
	*XORReport
	Learnt []string `json:"learnt"`
	drawn
}

// lessons returns what the run shows. Every figure in it comes from this run.
func (x *xorExhibit) lessons() []string {
	return []string{
		"Paillier adds, and cannot multiply two ciphertexts. Each product takes a joint decryption of a blinded value, and two of the " +
			"three hospitals must answer.",
		"Nobody holds a weight. The first weights are sums of what each hospital draws. Here all draw from one seed, so that the run can " +
			"be repeated; real hospitals draw their own. Everything that is decrypted is statistically blinded, except the losses, " +
			"the predictions and, to compare them, the last weights.",
		fmt.Sprintf("Each exact loss is an equation for the weights, and this run revealed %d. A training that must hide its weights "+
			"even from the hospitals that train reveals no losses.", len(x.Loss)),
		fmt.Sprintf("The poster blamed noise in the decryption and low precision. Decryption has no noise, and precision is cheap under "+
			"a long key: the weights are within %.2g of those of the run in the clear.", x.WeightsMaxDiff),
		fmt.Sprintf("It is slow because of the joint decryptions: %d of them, for four rows of two bits.", x.Decryptions),
	}
}

func runXOR(ctx context.Context, opt Options) (Exhibit, error) {
	xor := XOROptions{Bits: opt.Bits, Iterations: cmp.Or(opt.Iterations, xorIterations), Seed: opt.Seed, Logger: opt.Logger}
	if opt.Bits == 0 && !opt.Quick {
		xor.Bits = paillier.DefaultBits
	}
	shown := time.Now()
	xor.Tell = func(iteration int, loss float64, took time.Duration) {
		if iteration == 1 || iteration == xor.Iterations || time.Since(shown) >= time.Second {
			shown = time.Now()
			opt.Tell("iteration %d of %d: loss %.4f, %d ms", iteration, xor.Iterations, loss, took.Milliseconds())
		}
	}
	out, err := XOR(ctx, xor)
	if err != nil {
		return nil, err
	}
	x := &xorExhibit{
		Experiment: "xor", Seed: opt.Seed, Hospitals: parties, Iterations: xor.Iterations, XORReport: out,
		Security: "semi-honest: the hospitals follow the protocol; one alone learns nothing, two decrypt", drawn: drawn{[]string{}},
	}
	x.Learnt = x.lessons()
	for i, in := range x.Inputs {
		if (x.Predictions[i] >= 0.5) == (in[0] != in[1]) {
			x.Right++
		}
	}
	if x.WeightsMaxDiff > x.Bound {
		return x, fmt.Errorf("weights differ from the run in the clear by %v, more than the bound %v", x.WeightsMaxDiff, x.Bound)
	}
	if x.Right < len(x.Inputs) {
		return x, fmt.Errorf(
			"%d of %d predictions are right after %d iterations; the default is %d",
			x.Right,
			len(x.Inputs),
			x.Iterations,
			xorIterations,
		)
	}
	return x, nil
}

// Figure draws the loss.
func (x *xorExhibit) Figure() *figure.Figure {
	c := figure.Curve{Name: "encrypted"}
	for i, loss := range x.Loss {
		c.X, c.Y = append(c.X, float64(i+1)), append(c.Y, loss)
	}
	return &figure.Figure{
		Title:  "XOR: loss of the encrypted network",
		X:      "iteration",
		Y:      "mean squared error",
		LogY:   true,
		Curves: []figure.Curve{c},
	}
}

func (x *xorExhibit) Section() Section {
	s := Section{
		Title:  "XOR with an encrypted network",
		Answer: fmt.Sprintf("A network that stays encrypted while it learns gets %d of %d answers right.", x.Right, len(x.Inputs)),
		Poster: "“We approximated the activation function using Taylor expansion and we only encrypted the weights of the neural " +
			"network. The prediction was accurate but the training was so slow and tuning was tricky because of the combination of " +
			"noise in the decryption mechanism and low precision.” It gives no numbers.",
		Facts: []string{
			x.Key + ".",
			fmt.Sprintf("%d hospitals, %s.", x.Hospitals, x.Security),
			fmt.Sprintf("%d iterations of %.0f ms took %d rounds and %d joint decryptions. Each hospital sent %s.",
				x.Iterations, 1000*x.SecondsPerIteration, x.Rounds, x.Decryptions, words.Bytes(x.BytesSent)),
			fmt.Sprintf("The loss fell from %.4f to %.2g.", x.Loss[0], x.Loss[len(x.Loss)-1]),
			fmt.Sprintf(
				"Weights are at most %.2g from the same fixed-point run in the clear. Truncation allows %.2g.",
				x.WeightsMaxDiff,
				x.Bound,
			),
		},
		Head: []string{"input", "encrypted", "in the clear", "right answer"},
		Slips: []string{
			"Paillier decryption has no noise. What the poster's authors met must have been the rounding of their own fixed point.",
		},
		Learnt: x.Learnt,
	}
	for i, in := range x.Inputs {
		s.Rows = append(
			s.Rows,
			[]string{
				fmt.Sprintf("%d %d", in[0], in[1]),
				fmt.Sprintf("%.6f", x.Predictions[i]),
				fmt.Sprintf("%.6f", x.Clear[i]),
				fmt.Sprint(in[0] ^ in[1]),
			},
		)
	}
	return s
}

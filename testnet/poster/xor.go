package poster

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"math"
	"math/big"
	mathrand "math/rand/v2"
	"slices"
	"sync"
	"time"

	"consilium/paillier"
	"consilium/paillier/testkey"
	"consilium/protocol/interactive"
	"consilium/testnet/input"
	"consilium/testnet/poster/cdn"
)

// XOROptions say how to train the encrypted network.
type XOROptions struct {
	// Bits is the length of the Paillier key. Below 2048 it is a published key, and from there on a fresh one. 0 selects the
	// shortest published key that has room for the numbers.
	Bits       int
	Iterations int
	Seed       uint64 // of the hospitals' parts of the first weights
	Logger     *slog.Logger
	Tell       func(iteration int, loss float64, took time.Duration)
}

// XORReport has the results.
type XORReport struct {
	Key                 string    `json:"key"`
	Bits                int       `json:"bits"`
	Hidden              int       `json:"hidden"` // units
	Inputs              [][]int64 `json:"inputs"`
	Predictions         []float64 `json:"predictions"`          // in the inputs' order: 00, 01, 10, 11
	Clear               []float64 `json:"predictions_in_clear"` // of the same run without encryption
	Loss                []float64 `json:"loss"`                 // mean squared error before each iteration
	Weights             []float64 `json:"weights"`
	WeightsMaxDiff      float64   `json:"weights_max_diff"` // from the same run in the clear
	Bound               float64   `json:"bound"`            // what truncation can make of it
	Rounds              int       `json:"rounds"`
	BytesSent           int64     `json:"bytes_sent"`        // by a hospital, mean
	Decryptions         int       `json:"joint_decryptions"` // ciphertexts
	Seconds             float64   `json:"seconds"`
	SecondsPerIteration float64   `json:"seconds_per_iteration"`
}

// maxXORIterations limits the fraction bits to some 480, since bounds on products are float64.
const maxXORIterations = 160

// maxInitialPart bounds a hospital's part of an initial weight.
const maxInitialPart = 1

// xorNetwork returns six hidden units with the sigmoid's Taylor polynomial of degree 3. The inputs 0 and 1 become −1 and 1, so that
// every weight learns from every row. The textbook network of two units often stalls in a local minimum.
//
// The bound on rounding errors grows by up to 2.6 bits in each iteration. Bits are cheap under Paillier, so each iteration adds 11/4
// fractional bits.
func xorNetwork(iterations int) cdn.Network {
	return cdn.Network{
		Inputs:     [][]int64{{-1, -1}, {-1, 1}, {1, -1}, {1, 1}},
		Labels:     []int64{0, 1, 1, 0},
		Hidden:     6,
		RateShift:  3,
		Iterations: iterations,
		Fraction:   32 + 11*iterations/4,
		Whole:      8,
	}
}

// XOR repeats the poster's encrypted network. Three hospitals train a network on XOR, whose weights are encrypted under their threshold key
// from the first iteration to the last. The initial weights are sums of what each hospital draws itself, so no hospital knows them either.
// At the end the predictions are decrypted and, for comparison, the weights.
func XOR(ctx context.Context, opt XOROptions) (*XORReport, error) {
	network := xorNetwork(opt.Iterations)
	if opt.Iterations > maxXORIterations {
		return nil, &input.Error{Cause: fmt.Errorf("--iterations %d: at most %d; 50 are enough for 999 of 1,000 seeds",
			opt.Iterations, maxXORIterations)}
	}
	if err := network.Validate(); err != nil {
		return nil, &input.Error{Cause: err}
	}
	x := &xor{opt: opt, network: network, report: &XORReport{Inputs: zerosAndOnes(network.Inputs), Hidden: network.Hidden}}
	if err := x.deal(); err != nil {
		return nil, err
	}
	weights, bounds, err := x.clear()
	if err != nil {
		return nil, fmt.Errorf("in the clear: %w", err)
	}
	if err := x.encrypted(ctx); err != nil {
		return nil, err
	}
	for i, w := range x.weights { // their difference is far below what a float64 of 1 resolves
		off := cdn.Float(new(big.Int).Sub(w, weights[i]), network.Fraction)
		x.report.WeightsMaxDiff = max(x.report.WeightsMaxDiff, math.Abs(off))
		x.report.Bound = max(x.report.Bound, bounds[i])
	}
	return x.report, nil
}

// xor is one run of the experiment. Its three parties run in this process, and share it.
type xor struct {
	opt       XOROptions
	network   cdn.Network
	report    *XORReport
	key       *key
	encryptor *paillier.Encryptor

	mu          sync.Mutex
	predictions []float64 // of the first hospital to have them
	weights     []*big.Int
}

// zerosAndOnes returns inputs of −1 and 1 as people write them.
func zerosAndOnes(inputs [][]int64) [][]int64 {
	var out [][]int64
	for _, x := range inputs {
		out = append(out, []int64{(x[0] + 1) / 2, (x[1] + 1) / 2})
	}
	return out
}

// deal makes the threshold key.
func (x *xor) deal() (err error) {
	bits := x.opt.Bits
	need := x.network.KeyBits(parties)
	if bits == 0 {
		lengths := testkey.Lengths()
		at, _ := slices.BinarySearch(lengths, need)
		bits = lengths[min(at, len(lengths)-1)]
	}
	if bits < need {
		return &input.Error{Cause: fmt.Errorf("%d iterations take a key of %d bits or more, not %d", x.network.Iterations, need,
			bits)}
	}
	if x.key, err = dealKey(bits, x.opt.Bits >= paillier.MinBits); err != nil {
		return err
	}
	x.report.Bits = bits
	x.report.Key = x.key.worth
	x.encryptor, err = paillier.NewEncryptor(x.key.PublicKey, []byte("xor"), paillier.DefaultExponentBits(x.key.PublicKey))
	return err
}

// part returns what a hospital draws for the initial weights.
func (x *xor) part(party int) []*big.Int {
	random := mathrand.New(mathrand.NewPCG(x.opt.Seed, uint64(party)))
	list := make([]*big.Int, x.network.Size())
	for i := range list {
		list[i] = cdn.Fixed(maxInitialPart*(2*random.Float64()-1), x.network.Fraction)
	}
	return list
}

// clear runs the same fixed-point training in the clear. It returns the weights, and how far truncation may move those of the
// encrypted run from them.
func (x *xor) clear() (weights []*big.Int, bounds []float64, err error) {
	sum := x.part(1)
	for party := 2; party <= parties; party++ {
		for i, v := range x.part(party) {
			sum[i].Add(sum[i], v)
		}
	}
	e := cdn.Clear(parties)
	start, err := e.Sum(x.network.Fraction, sum)
	if err != nil {
		return nil, nil, err
	}
	trained, err := x.network.Train(e, start, func(int, float64) {})
	if err != nil {
		return nil, nil, err
	}
	if x.report.Clear, err = x.network.Predict(e, trained); err != nil {
		return nil, nil, err
	}
	weights, err = e.Open(trained)
	return weights, trained.Bounds(), err
}

// encrypted runs the hospitals over their connections.
func (x *xor) encrypted(ctx context.Context) error {
	p, err := openComputers(x.opt.Logger)
	if err != nil {
		return err
	}
	defer p.close()
	began := time.Now()
	reports, err := p.compute(ctx, "xor", x.program)
	if err != nil {
		return err
	}
	r := x.report
	r.Seconds = time.Since(began).Seconds()
	r.SecondsPerIteration = r.Seconds / float64(x.network.Iterations)
	r.Predictions = x.predictions
	r.Weights = cdn.Floats(x.weights, x.network.Fraction)
	for _, c := range reports[1:] {
		r.Rounds = max(r.Rounds, c.Rounds)
		r.BytesSent += c.BytesSent / parties
	}
	return nil
}

func (x *xor) program(party int) interactive.Program {
	return func(c *interactive.Channel) error {
		e, err := cdn.New(c, cdn.Config{
			Key:       x.key.ThresholdKey,
			Share:     x.key.shares[party-1],
			Encryptor: x.encryptor,
			Random:    rand.Reader,
		})
		if err != nil {
			return err
		}
		start, err := e.Sum(x.network.Fraction, x.part(party))
		if err != nil {
			return err
		}
		last := time.Now()
		trained, err := x.network.Train(e, start, func(iteration int, loss float64) {
			if party == 1 {
				x.report.Loss = append(x.report.Loss, loss)
				x.opt.Tell(iteration, loss, time.Since(last))
				last = time.Now()
			}
		})
		if err != nil {
			return err
		}
		predictions, err := x.network.Predict(e, trained)
		if err != nil {
			return err
		}
		weights, err := e.Open(trained)
		if err != nil {
			return err
		}
		return x.keep(e.Decryptions, predictions, weights)
	}
}

// keep stores a hospital's results. All hospitals must have the same.
func (x *xor) keep(decryptions int, predictions []float64, weights []*big.Int) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.weights == nil {
		x.report.Decryptions = decryptions
		x.predictions = predictions
		x.weights = weights
		return nil
	}
	same := slices.Equal(predictions, x.predictions)
	for i, w := range weights {
		same = same && w.Cmp(x.weights[i]) == 0
	}
	if !same {
		return fmt.Errorf("the hospitals end with different weights or predictions")
	}
	return nil
}

// Secure-sum trains a logistic regression among four libp2p peers by federated averaging. One of them drops out halfway.
package main

import (
	"context"
	"fmt"
	"log"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"

	"gonum.org/v1/gonum/floats"

	"consilium/node/secagg"
)

const unit = 1 << 20 // of the fixed-point encoding

func main() {
	dir, err := os.MkdirTemp("", "secure-sum")
	check(err)
	defer os.RemoveAll(dir)

	const local = "127.0.0.1:0"
	check(secagg.Found(dir, map[string]string{"aachen": local, "bern": local, "chur": local, "dresden": local}, 0))

	var peers sync.WaitGroup // in production each has a machine of its own
	peers.Go(func() { train(filepath.Join(dir, "aachen"), 1, 30) })
	peers.Go(func() { train(filepath.Join(dir, "bern"), 2, 30) })
	peers.Go(func() { train(filepath.Join(dir, "chur"), 3, 30) })
	peers.Go(func() { train(filepath.Join(dir, "dresden"), 4, 15) })
	peers.Wait()
}

// train takes a local step from the joint model in each round. The mean of these steps is the next joint model.
func train(home string, seed uint64, rounds int) {
	weights := make([]float64, 3)
	peer, err := secagg.Join(home, "logistic", secagg.Config{Scheme: "masked", Length: len(weights), Limit: 100 * unit})
	check(err)
	defer peer.Close()

	for result := (secagg.Result{}); result.Round < rounds; {
		floats.AddScaled(weights, -4, gradient(weights, seed))
		vector := make([]int64, len(weights))
		for i, w := range weights {
			vector[i] = int64(math.Round(w * unit))
		}

		result, err = peer.Sum(context.Background(), result.Round+1, vector)
		check(err)
		for i, sum := range result.Sum {
			weights[i] = float64(sum) / unit / float64(len(result.Included))
		}
		if seed == 1 && result.Round%10 == 0 {
			fmt.Printf("round %d: weights %.2f from %v\n", result.Round, weights, result.Included)
		}
	}
}

// gradient returns that of the mean log loss over a peer's 1,000 invented patients, whose true weights are -1, 2 and 0.5.
func gradient(weights []float64, seed uint64) []float64 {
	risk := func(weights, x []float64) float64 { return 1 / (1 + math.Exp(-floats.Dot(weights, x))) }
	random := rand.New(rand.NewPCG(seed, 0))
	mean := make([]float64, len(weights))
	for range 1000 {
		x := []float64{1, random.NormFloat64(), random.NormFloat64()}
		residual := risk(weights, x)
		if random.Float64() < risk([]float64{-1, 2, 0.5}, x) { // the patient has the event
			residual--
		}
		floats.AddScaled(mean, residual/1000, x)
	}
	return mean
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

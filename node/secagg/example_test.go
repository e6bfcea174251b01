package secagg_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"sync"

	"consilium/node/secagg"
)

// Four members sum their vectors twice under Shamir secret sharing. Dresden drops out after the first round.
func Example_shamir() {
	dir, err := os.MkdirTemp("", "secagg")
	check(err)
	defer os.RemoveAll(dir)

	const local = "127.0.0.1:0"
	check(secagg.Found(dir, map[string]string{"aachen": local, "bern": local, "chur": local, "dresden": local}, 0))

	member := func(name string, rounds int, vector []int64) {
		peer, err := secagg.Join(filepath.Join(dir, name), "example", secagg.Config{Scheme: "shamir", Length: 2, Limit: 1000})
		check(err)
		defer peer.Close()

		for result := (secagg.Result{}); result.Round < rounds; {
			result, err = peer.Sum(context.Background(), result.Round+1, vector)
			check(err)
			if name == "aachen" {
				fmt.Println(result.Round, result.Sum, result.Included)
			}
		}
	}

	var all sync.WaitGroup // in production each member has a machine of its own
	all.Go(func() { member("aachen", 2, []int64{1, -1}) })
	all.Go(func() { member("bern", 2, []int64{10, -2}) })
	all.Go(func() { member("chur", 2, []int64{100, -3}) })
	all.Go(func() { member("dresden", 1, []int64{1000, -4}) })
	all.Wait()
	// Output:
	// 1 [1111 -10] [aachen bern chur dresden]
	// 2 [111 -6] [aachen bern chur]
}

// Masks suit long vectors, such as the weights of a model. Dresden drops out after the first round.
func Example_masked() {
	dir, err := os.MkdirTemp("", "secagg")
	check(err)
	defer os.RemoveAll(dir)

	const local = "127.0.0.1:0"
	check(secagg.Found(dir, map[string]string{"aachen": local, "bern": local, "chur": local, "dresden": local}, 0))

	cfg := secagg.Config{Scheme: "masked", Length: 100_000, Limit: 1 << 27}
	member := func(name string, rounds int, slope int64) {
		peer, err := secagg.Join(filepath.Join(dir, name), "example", cfg)
		check(err)
		defer peer.Close()

		vector := make([]int64, cfg.Length)
		for i := range vector {
			vector[i] = slope * int64(i)
		}
		for result := (secagg.Result{}); result.Round < rounds; {
			result, err = peer.Sum(context.Background(), result.Round+1, vector)
			check(err)
			if name == "aachen" {
				fmt.Println(result.Round, result.Sum[:3], result.Included)
			}
		}
	}

	var all sync.WaitGroup
	all.Go(func() { member("aachen", 2, 1) })
	all.Go(func() { member("bern", 2, 10) })
	all.Go(func() { member("chur", 2, 100) })
	all.Go(func() { member("dresden", 1, 1000) })
	all.Wait()
	// Output:
	// 1 [0 1111 2222] [aachen bern chur dresden]
	// 2 [0 111 222] [aachen bern chur]
}

// Found deals a threshold Paillier key, of which any three of the four shares decrypt. So the sums continue when Dresden drops out.
func Example_paillier() {
	dir, err := os.MkdirTemp("", "secagg")
	check(err)
	defer os.RemoveAll(dir)

	const local = "127.0.0.1:0"
	check(secagg.Found(dir, map[string]string{"aachen": local, "bern": local, "chur": local, "dresden": local}, 2048))

	member := func(name string, rounds int, patients int64) {
		peer, err := secagg.Join(filepath.Join(dir, name), "example", secagg.Config{Scheme: "paillier", Length: 1, Limit: 1_000_000})
		check(err)
		defer peer.Close()

		for result := (secagg.Result{}); result.Round < rounds; {
			result, err = peer.Sum(context.Background(), result.Round+1, []int64{patients})
			check(err)
			if name == "aachen" {
				fmt.Println(result.Round, result.Sum, result.Included)
			}
		}
	}

	var all sync.WaitGroup
	all.Go(func() { member("aachen", 2, 1200) })
	all.Go(func() { member("bern", 2, 800) })
	all.Go(func() { member("chur", 2, 2500) })
	all.Go(func() { member("dresden", 1, 300) })
	all.Wait()

	// The two sums differ by Dresden's 300 patients. It is the caller's duty not to sum the same vectors over different sets.

	// Output:
	// 1 [4800] [aachen bern chur dresden]
	// 2 [4500] [aachen bern chur]
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

package sharing_test

import (
	"crypto/rand"
	"fmt"
	"log"

	"consilium/sharing"
)

// Any three of five shares give the secrets back.
func ExampleSplit() {
	shares, err := sharing.Split(rand.Reader, []int64{42, -7}, 5, 3)
	if err != nil {
		log.Fatal(err)
	}

	fmt.Println(sharing.Combine(shares[2:]))
	fmt.Println(sharing.Combine(shares[:2]))
	// Output:
	// [42 -7] <nil>
	// [] combine: 2 of the 3 shares that are needed
}

// Three hospitals each deal out shares of a vector. Every party adds the shares that it holds, and only the sum is reconstructed.
func Example() {
	held := make([]sharing.Share, 3)
	for dealer, vector := range [][]int64{{1, 2}, {10, 20}, {100, 200}} {
		shares, err := sharing.Split(rand.Reader, vector, 3, 3)
		if err != nil {
			log.Fatal(err)
		}

		for party, share := range shares {
			if dealer == 0 {
				held[party] = share
			} else if held[party], err = held[party].Add(share); err != nil {
				log.Fatal(err)
			}
		}
	}

	fmt.Println(sharing.Combine(held))
	// Output: [111 222] <nil>
}

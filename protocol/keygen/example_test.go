package keygen_test

import (
	"crypto/rand"
	"fmt"
	"log"
	"math/big"

	"consilium/paillier"
	"consilium/protocol/interactive"
	"consilium/protocol/keygen"
	"consilium/protocol/protocoltest/interactivetest"
)

// Three parties generate a Paillier key without a dealer, and two of them decrypt. Here they share a process and the key is far too
// short. In production each runs its program on an interactive.Machine of its own, as `hospital-node keys make` does over libp2p.
func Example() {
	results := make([]keygen.Result, 3)
	var programs []interactive.Program
	for i := range results {
		programs = append(programs, keygen.Program(keygen.Config{
			Context:   []byte("example"),
			Bits:      paillier.InsecureCeremonyBits, // paillier.DefaultBits in production
			MinBits:   paillier.InsecureCeremonyBits, // paillier.MinBits
			Threshold: 2,
			Random:    rand.Reader,
		}, &results[i]))
	}
	check(interactivetest.Run(interactivetest.Options{}, programs...).Err())

	// All parties have the same public key, and each has only its own share.
	key := results[0].Key
	ciphertext, err := key.Encrypt(rand.Reader, []*big.Int{big.NewInt(42)})
	check(err)

	var partials []*paillier.Partials
	for _, result := range results[1:] {
		partial, err := key.PartialDecryptUnproved(result.Share, ciphertext)
		check(err)
		partials = append(partials, partial)
	}
	fmt.Println(key.Combine(partials))
	// Output: [42] <nil>
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

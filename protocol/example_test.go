package protocol_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"fmt"

	"consilium/node/identity"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// This example lets three hospitals count their patients together. Each sees only the sum.
func Example() {
	patients := []int64{120, 80, 45}
	d := protocol.Description{
		Federation: "example",
		Epoch:      1,
		Round:      1,
		Step:       "count",
		Scheme:     protocol.SchemeShamir,
		Length:     1,
		Limit:      1 << 20,
		Thresholds: protocol.Thresholds{Parties: len(patients)},
		Deadlines:  protocol.Deadlines{Commit: 10, Deal: 10, Attest: 10, View: 10},
	}
	var public []ed25519.PublicKey
	var private []ed25519.PrivateKey
	for range patients {
		key, secret, err := ed25519.GenerateKey(rand.Reader)
		check(err)
		public = append(public, key)
		private = append(private, secret)
	}
	var rounds []*protocol.Round
	var sent []protocol.Message
	for i, count := range patients {
		self := protocol.Party(i + 1)
		hidden, err := scheme.New(self, d, nil) // or your own Scheme
		check(err)
		round, err := protocol.NewRound(protocol.Config{
			Self:        self,
			Description: d,
			Signer:      identity.NewSigner(identity.FromKey(private[i]), public),
			Sealer:      identity.Sealer{},
			Random:      rand.Reader,
		}, hidden)
		check(err)
		effects, err := round.Step(protocol.Trained{Update: protocol.Vector{count}})
		check(err)
		rounds = append(rounds, round)
		sent = append(sent, effects.Send...)
	}
	for len(sent) > 0 { // the network
		m := sent[0]
		sent = sent[1:]
		for i, round := range rounds {
			effects, err := round.Step(protocol.Received{Message: m})
			check(err)
			sent = append(sent, effects.Send...)
			if o := effects.Outcome; o != nil {
				fmt.Println("hospital", i+1, "learns", o.Sum)
			}
		}
	}
	// Unordered output:
	// hospital 1 learns [245]
	// hospital 2 learns [245]
	// hospital 3 learns [245]
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

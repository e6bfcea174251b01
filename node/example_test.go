package node_test

import (
	"context"
	"fmt"
	"os"

	"consilium/node"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/node/rounds"
	"consilium/protocol"
)

// Three nodes add their vectors, and none sees another's. In production each runs on its own machine, and node.Open finds the
// roster and the addresses in the home that `hospital-node found` or `join` has made.
func Example() {
	homes := make([]string, 3)
	keys := make([]*identity.Identity, 3)
	cards := make([]roster.Card, 3)
	for i, name := range []string{"aachen", "bern", "chur"} {
		homes[i] = must(os.MkdirTemp("", name))
		defer os.RemoveAll(homes[i])
		keys[i] = must(identity.Generate(homes[i]))
		cards[i] = must(roster.NewCard(keys[i], name, nil))
	}

	members := must(roster.New("example", cards, 0, 0))
	nodes := make([]*node.Hospital, 3)
	for _, key := range keys {
		must(key, members.Sign(key))
	}
	dial := func(p protocol.Party) []string { return nodes[p-1].Addresses() }
	for i, home := range homes {
		nodes[i] = must(node.Open(home, node.Options{Roster: members, Listen: []string{"/ip4/127.0.0.1/tcp/0"}, Dial: dial}))
		defer nodes[i].Close()
	}

	results := make(chan string)
	for i, vector := range [][]int64{{1, 2}, {10, 20}, {100, 200}} {
		go func() { results <- fmt.Sprint(rounds.Sum(context.Background(), nodes[i], "pilot", vector, 1000)) }()
	}
	fmt.Printf("%s\n%s\n%s\n", <-results, <-results, <-results)
	// Output:
	// [111 222] [aachen bern chur] <nil>
	// [111 222] [aachen bern chur] <nil>
	// [111 222] [aachen bern chur] <nil>
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

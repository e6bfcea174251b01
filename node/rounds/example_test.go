package rounds_test

import (
	"context"
	"fmt"
	"os"
	"sync"

	"consilium/node"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
)

// patients is a Work of one round: it adds up how many patients the hospitals have.
type patients int64

func (patients) Start() ([]byte, error) { return nil, nil }
func (patients) Next(state []byte) (rounds.Step, bool, error) {
	return rounds.Step{Name: "count", Length: 1, Limit: 1_000_000}, len(state) == 0, nil
}
func (p patients) Update([]byte) (protocol.Vector, error) { return protocol.Vector{int64(p)}, nil }
func (patients) Apply(_ []byte, sum protocol.Vector) ([]byte, error) {
	return fmt.Append(nil, sum[0]), nil
}

// Three hospitals count their patients, and none learns how many another has. In
// production each has a machine of its own, and its card says where it listens.
func Example() {
	counts := []patients{1200, 800, 2500}
	homes := make([]string, 3)
	hospitals := make([]*node.Hospital, 3)
	members := make([]*identity.Identity, 3)
	cards := make([]roster.Card, 3)
	for i := range counts {
		homes[i] = must(os.MkdirTemp("", "hospital"))
		defer os.RemoveAll(homes[i])
		members[i] = must(identity.Generate(homes[i]))
		cards[i] = must(roster.NewCard(members[i], fmt.Sprintf("hospital-%d", i+1), nil))
	}
	federation := must(roster.New("example", cards, 0, 0))
	for i, member := range members {
		must(i, federation.Sign(member))
	}
	for i, home := range homes {
		hospitals[i] = must(node.Open(home, node.Options{
			Roster: federation,
			Listen: []string{"/ip4/127.0.0.1/tcp/0"},
			Dial:   func(other protocol.Party) []string { return hospitals[other-1].Addresses() },
		}))
		defer hospitals[i].Close()
	}
	question := must(study.New(study.Study{Task: "synthetic", Tick: "20ms"})) // the task is for training: own work ignores it
	totals := make([][]byte, 3)
	all := sync.WaitGroup{}
	for i, hospital := range hospitals {
		part := must(rounds.New(hospital, rounds.Config{Study: question, Work: counts[i]}))
		all.Go(func() { totals[i] = must(part.Run(context.Background())) })
	}
	all.Wait()
	fmt.Printf("%s %s %s\n", totals[0], totals[1], totals[2])
	// Output: 4500 4500 4500
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

package driver

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/protocol"
)

// eavesdrop subscribes a node to every topic of its study, and counts the messages that other hospitals send it there.
func eavesdrop(ctx context.Context, t *testing.T, n *Node, heard *atomic.Int32) {
	topics := append([]*pubsub.Topic{n.gossip.topic}, n.gossip.private[1:]...)
	for _, d := range n.gossip.detours[1:] {
		topics = append(topics, d.topic)
	}

	for _, topic := range topics {
		sub, err := topic.Subscribe(pubsub.WithBufferSize(postQueue))
		require.NoError(t, err)
		n.tasks.Go(func() {
			defer sub.Cancel()
			for m, err := sub.Next(ctx); err == nil; m, err = sub.Next(ctx) {
				if m.ReceivedFrom != n.hospital.Host.ID() {
					heard.Add(1)
				}
			}
		})
	}
}

// TestMemberWithoutApprovalGetsNothing: hospital 5 has not approved the study. It runs the rounds all the same, subscribes to all
// topics, starts exchanges and asks for a part whose root it has guessed. The others do not wait for it.
func TestMemberWithoutApprovalGetsNothing(t *testing.T) {
	type sum struct {
		scheme string
		length int
	}
	sums := []sum{{protocol.SchemeShamir, 100}, {protocol.SchemeMasked, 100}}
	if long.Run() {
		sums = append(sums, sum{protocol.SchemeShamir, 150_000}, sum{protocol.SchemeMasked, 150_000})
	}

	for _, c := range sums {
		virtually(t, 5, plan{Tick: 100 * time.Millisecond, Scheme: c.scheme}, func(t *testing.T, f *federation) {
			ctx, cancel := context.WithCancel(t.Context())
			var revealed sync.Map
			var heard atomic.Int32
			var all sync.WaitGroup
			nodes := make([]*Node, 5)
			for i := range nodes {
				cfg := f.config(i)
				cfg.Work = numbers{party: i + 1, rounds: 2, length: c.length, sums: &revealed, limit: 1 << 28, vary: true}
				cfg.Serve = true
				if i < 4 {
					cfg.TakesPart = func(p protocol.Party) bool { return p != 5 }
				}
				n, err := f.start(cfg, i)
				require.NoError(t, err)
				defer n.hospital.Close()
				nodes[i] = n
			}
			outsider := nodes[4]
			eavesdrop(ctx, t, outsider, &heard)
			time.Sleep(2 * time.Second) // until all are connected and know its subscriptions
			for _, n := range nodes {
				all.Go(func() { _, _ = n.Run(ctx) })
			}

			time.Sleep(8 * time.Second) // less than the deadline for one missing hospital
			if _, done := revealed.Load("1 1"); !done {
				t.Errorf("%v: the others have not finished", c)
			}
			time.Sleep(12 * time.Second)

			content := protocol.Chunks{[]byte("a part")}
			ref, err := protocol.RefOf(content)
			require.NoError(t, err)
			require.NoError(t, nodes[0].parts.Put(ref, content))
			for _, n := range []*Node{outsider, nodes[1]} {
				brief, stop := context.WithTimeout(ctx, 5*time.Second)
				part, err := n.bulk.Fetch(brief, 1, ref)
				stop()
				if (err == nil) != (n != outsider) {
					t.Errorf("%v: hospital %d asks for a part: %v", c, n.hospital.Self, err)
				}
				if err == nil {
					part.Close()
				}
			}
			cancel()
			all.Wait()

			if heard.Load() > 0 {
				t.Errorf("%v: pubsub has sent it %d messages", c, heard.Load())
			}
			for p := 1; p <= 4; p++ {
				if outsider.pacer.HasHeard(protocol.Party(p)) || outsider.reached[p] != 0 || outsider.answered[p].Load() != 0 {
					t.Errorf("%v: it has had an exchange with hospital %d, or a message from it", c, p)
				}
			}
			if _, read := revealed.Load("5 0"); read {
				t.Errorf("%v: it has read a sum", c)
			}
		})
	}
}

// TestAudienceFollowsApprovals: hospital 5 approves during round 2, catches up and is in later sums. Once the others know that it
// has withdrawn, it gets no further sum, although its node keeps running.
func TestAudienceFollowsApprovals(t *testing.T) {
	const approves, withdraws, rounds = 2, 6, 7
	virtually(t, 5, plan{Tick: 100 * time.Millisecond, Scheme: protocol.SchemeMasked}, func(t *testing.T, f *federation) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var revealed sync.Map
		var included []uint64 // the rounds with hospital 5, as hospital 1 reports them
		var approvers, fifth sync.WaitGroup
		for i := range 5 {
			cfg := f.config(i)
			round := &atomic.Uint64{}
			cfg.Work = numbers{party: i + 1, rounds: rounds, length: 10, sums: &revealed, vary: true}
			group := &fifth
			if i < 4 {
				group = &approvers
				cfg.Hooks.BeforeRound = func(_ context.Context, r uint64) error {
					round.Store(r)
					time.Sleep(2 * time.Second) // unpaced, all rounds could pass before hospital 5 begins its next exchange
					return nil
				}
				cfg.TakesPart = func(p protocol.Party) bool { return p != 5 || approves <= round.Load() && round.Load() < withdraws }
			}
			if i == 0 {
				cfg.Progress = func(p Progress) {
					if p.Finished != nil && slices.Contains(p.Finished.Included, 5) {
						included = append(included, p.Finished.Round)
					}
				}
			}
			group.Go(func() {
				if _, err := f.run(ctx, cfg, i); i < 4 && err != nil {
					t.Errorf("hospital %d: %v", i+1, err)
				}
			})
		}
		approvers.Wait()
		cancel()
		fifth.Wait()

		if len(included) == 0 || included[0] < approves || included[len(included)-1] != withdraws-1 {
			t.Errorf("hospital 5 is in the rounds %v", included)
		}
		for round := withdraws; round < rounds; round++ {
			if _, read := revealed.Load(fmt.Sprint(5, " ", round)); read {
				t.Errorf("it has read the sum of round %d", round)
			}
		}
	})
}

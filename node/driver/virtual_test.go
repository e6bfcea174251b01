package driver

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"
	"consilium/node"

	pb "github.com/libp2p/go-libp2p-pubsub/pb"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"consilium/internal/test/long"
	"consilium/protocol"
)

// These tests run real nodes on a simulated network in virtual time: 100 Mbit/s,
// 20 ms from each to each. Minutes pass in a second, and a wait is exact.

// virtually runs a test in virtual time.
func virtually(t *testing.T, n int, s plan, test func(t *testing.T, f *federation)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, n, s)
		defer f.Simulate().Close()
		test(t, f)
	})
}

func TestVirtualRound(t *testing.T) {
	virtually(t, 4, plan{Rounds: 2, Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
		began := time.Now()
		f.runAll(f.once)
		t.Logf("a study of 3 rounds took %v of virtual time", time.Since(began))
	})
}

// A hospital that waits for the others is well. One whose driver stands still is not, and whoever watches it is told.
func TestHealthOfTheDriver(t *testing.T) {
	long.SkipIfShort(t)

	virtually(t, 3, plan{Rounds: 1, Tick: time.Second}, func(t *testing.T, f *federation) {
		n, err := f.start(f.config(0), 0)
		require.NoError(t, err)
		defer n.hospital.Close()
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { _, err := n.Run(ctx); done <- err }()
		health := func(after time.Duration) string {
			time.Sleep(after)
			answer := httptest.NewRecorder()
			n.hospital.Monitor().ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/healthz", nil))
			return fmt.Sprint(answer.Code, " ", answer.Body)
		}
		if got := health(time.Minute); got != "200 ok\n" {
			t.Errorf("alone: %s", got)
		}
		unread := make(chan protocol.Query) // the driver stands still until its reply is read
		n.queries <- unread
		// However busy this machine is, after 16 minutes that does not count as computing.
		if got := health(16 * time.Minute); !strings.HasPrefix(got, "503 the node is stuck: rounds: no step for ") {
			t.Errorf("standing still: %s", got)
		}
		<-unread
		if got := health(time.Minute); got != "200 ok\n" {
			t.Errorf("going on: %s", got)
		}
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want %v", err, context.Canceled)
		}
	})
}

// A partition in the middle of the opening, for twenty seconds: gossip never sends
// again what was said meanwhile, so the hospitals must compare what they hold.
func TestPartitionHeals(t *testing.T) {
	long.SkipIfShort(t)

	virtually(t, 4, plan{Rounds: 2, Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			cfg.Hooks.BeforePhase = func(_ context.Context, round uint64, phase protocol.Phase) error {
				if round == 1 && phase == protocol.Open {
					f.Hospital(i).CutOff(node.Everybody)
					time.AfterFunc(20*time.Second, func() { f.Hospital(i).CutOff(protocol.Set{}) })
				}
				return nil
			}
			return f.run(ctx, cfg, i)
		})
	})
}

// "Permanent one-way silence": the sender has forgotten the receiver's
// subscription while their connection lives, and publishing
// goes on without an error. The watchdog must notice and connect anew.
func TestWatchdogCuresOneWaySilence(t *testing.T) {
	virtually(t, 3, plan{Rounds: 1, Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		done := make(chan error, 3)
		nodes := make([]*Node, 3)
		for i := range nodes {
			cfg := f.config(i)
			// Nobody begins a round: only the network is looked at.
			cfg.Hooks.BeforeRound = func(ctx context.Context, _ uint64) error { <-ctx.Done(); return ctx.Err() }
			var err error
			nodes[i], err = f.start(cfg, i)
			require.NoError(t, err)
			defer nodes[i].hospital.Close()
		}
		for _, n := range nodes {
			go func() { _, err := n.Run(ctx); done <- err }()
		}
		<-time.After(10 * time.Second)
		reaches := func() bool { return nodes[0].gossip.subscribed().Has(2) }
		if !reaches() {
			t.Fatal("gossip does not reach hospital 2 in the first place")
		}

		// Behind the back of its pubsub, hospital 2 tells hospital 1 that it has left the topic.
		leave, err := proto.Marshal(&pb.RPC{Subscriptions: []*pb.RPC_SubOpts{{Topicid: new(topicName(nodes[1])), Subscribe: new(false)}}})
		require.NoError(t, err)
		for _, c := range f.Hospital(1).Host.Network().ConnsToPeer(f.Hospital(1).PeerID(1)) {
			for _, s := range c.GetStreams() {
				if s.Protocol() == node.GossipProtocol && s.Stat().Direction == network.DirOutbound {
					_, err := s.Write(protowire.AppendBytes(nil, leave))
					require.NoError(t, err)
				}
			}
		}
		<-time.After(time.Second)
		if reaches() {
			t.Fatal("the fault did not happen: hospital 1 still reaches hospital 2")
		}
		if !f.Hospital(0).IsConnected(2) {
			t.Fatal("the connection is gone: the test shows nothing")
		}
		<-time.After(maxSilence + 2*watchInterval + 5*time.Second)
		if !reaches() {
			t.Error("hospital 1 is still deaf for hospital 2")
		}
		if f.Hospital(0).Traffic.Read().Reconnects == 0 && f.Hospital(1).Traffic.Read().Reconnects == 0 {
			t.Error("it was not the watchdog that cured it")
		}
		cancel()
		for range nodes {
			if err := <-done; !errors.Is(err, context.Canceled) {
				t.Errorf("got %v, want %v", err, context.Canceled)
			}
		}
	})
}

// A hospital comes back into a round that the others have ended: their messages
// are here before the round begins, and end it at once. The update that it then
// computes is the next round's, which has another length here, and must not be
// handed to the round that is over.
func TestRoundThatIsOverWhenItBegins(t *testing.T) {
	long.SkipIfShort(t)

	virtually(t, 4, plan{Rounds: 1, Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
		waits := func(seconds time.Duration) func(context.Context, uint64) error {
			return func(_ context.Context, round uint64) error {
				if round > 0 {
					<-time.After(seconds * time.Second)
				}
				return nil
			}
		}
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			cfg.Hooks.BeforeRound = waits(10)
			if i != 2 {
				return f.run(ctx, cfg, i)
			}
			cfg.Hooks.BeforePhase = crashAt(1, protocol.Open)
			if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
				return nil, fmt.Errorf("it did not crash: %v", err)
			}
			cfg = f.config(i)
			cfg.Hooks.BeforeRound = waits(3)
			return f.run(ctx, cfg, i)
		})
	})
}

// As many hospitals die as the federation tolerates, each when it has announced its
// body and before anybody has it: the others' round goes on.
func TestDeathBeforeTheBodiesCame(t *testing.T) {
	long.SkipIfShort(t)

	s := plan{
		Scheme:    protocol.SchemeMasked,
		Tick:      100 * time.Millisecond,
		Deadlines: protocol.Deadlines{Commit: 100, Deal: 100, Attest: 30, View: 20},
	}
	n := 7
	dead := 3
	if long.Run() {
		n = 10
		dead = 4 // as many as large parts are fetched at once
	}
	virtually(t, n, s, func(t *testing.T, f *federation) {
		const length = 50_000
		for i := range f.work {
			f.work[i] = numbers{party: i + 1, rounds: 1, length: length, limit: 1 << 20}
		}
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			cfg.Linger = 5 * time.Second // nobody comes back
			if i >= dead {
				return f.run(ctx, cfg, i)
			}
			cfg.Hooks.BeforePhase = crashAt(0, protocol.Agree)
			n, err := f.start(cfg, i)
			if err != nil {
				return nil, err
			}
			defer n.hospital.Close()
			withholdParts(t, n.hospital.Host)
			if _, err := n.Run(ctx); !errors.Is(err, errCrash) {
				return nil, fmt.Errorf("it did not crash: %v", err)
			}
			return binary.BigEndian.AppendUint64(nil, 1), nil
		})
	})
}

// withholdParts has a hospital answer no request for a part.
func withholdParts(t *testing.T, h host.Host) {
	t.Helper()
	served := h.Mux().Protocols()
	i := slices.IndexFunc(served, func(id libp2p.ID) bool { return strings.HasPrefix(string(id), "/consilium/part/") })
	if i < 0 {
		t.Fatalf("no parts are served: %v", served)
	}
	h.SetStreamHandler(served[i], func(s network.Stream) { _, _ = io.Copy(io.Discard, s) })
}

// Two hospitals that cannot reach each other hear each other by way of the others, as
// fast as gossip goes: nobody waits for a comparison.
func TestTwoThatCannotConnectHearEachOther(t *testing.T) {
	long.SkipIfShort(t)

	virtually(t, 4, plan{Rounds: 8, Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
		var began time.Time
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			cfg.Dial = func(p protocol.Party) []string {
				if int(p)+i == 6 { // hospitals 3 and 4
					return nil
				}
				return f.config(i).Dial(p)
			}
			cfg.Progress = func(p Progress) {
				if p.Finished == nil {
					return
				}
				if len(p.Finished.Included) < 4 || f.Hospital(2).IsConnected(4) {
					t.Errorf("round %d is over %v", p.Round, p.Finished.Included)
				}
				if i == 3 && p.Round == 2 {
					began = time.Now()
				}
				if each := time.Since(began) / 6; i == 3 && p.Round == 8 && each > time.Second {
					t.Errorf("a round takes %v", each)
				}
			}
			return f.run(ctx, cfg, i)
		})
	})
}

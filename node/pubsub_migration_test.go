package node_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2p "github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multiaddr"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
)

// subscriber is one end of a topic.
type subscriber struct {
	topic *pubsub.Topic
	sub   *pubsub.Subscription
}

func subscribe(t *testing.T, router *pubsub.PubSub, name string) subscriber {
	topic, err := router.Join(name)
	require.NoError(t, err)
	sub, err := topic.Subscribe()
	require.NoError(t, err)
	return subscriber{topic, sub}
}

// reaches publishes a text that has not been published before, and reports whether it arrives. It needs virtual time.
func (s subscriber) reaches(t *testing.T, other subscriber, text string) bool {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	require.NoError(t, s.topic.Publish(ctx, []byte(text)))
	for {
		if m, err := other.sub.Next(ctx); err != nil || string(m.Data) == text {
			return err == nil
		}
	}
}

// endGossipStreams resets a host's outbound streams of pubsub, as the loss of one of several connections does.
func endGossipStreams(h host.Host) {
	for _, c := range h.Network().Conns() {
		for _, s := range c.GetStreams() {
			if s.Protocol() == node.GossipProtocol && s.Stat().Direction == network.DirOutbound {
				_ = s.Reset()
			}
		}
	}
}

func TestSubscriptionsOutliveTheirStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watchFederation(t, 3)
		first := subscribe(t, w.all[0].Gossip, "kept")
		second := subscribe(t, w.all[1].Gossip, "kept")
		left := subscribe(t, w.all[0].Gossip, "left")
		time.Sleep(time.Second)
		left.sub.Cancel()

		for range pubsub.MaxBackoffAttempts + 1 { // after which pubsub itself would open no more
			endGossipStreams(w.all[0].Host)
			time.Sleep(3 * time.Second)
		}
		if there, back := first.reaches(t, second, "there"), second.reaches(t, first, "back"); !there || !back {
			t.Errorf("h1 reaches h2: %v, and h2 reaches h1: %v", there, back)
		}
		if peers := w.all[1].Gossip.ListPeers("left"); len(peers) > 0 {
			t.Errorf("%v still subscribe to a topic that they have left", peers)
		}
	})
}

// The library's own router forgets a peer's subscriptions when its stream to that peer ends.
func TestSubscriptionsAreRepeatedToAPeerThatForgets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 3)
		f.Simulate()
		h := listen(t, f, 0, f.Options(0))
		defer h.Close()

		key, err := crypto.UnmarshalEd25519PrivateKey(f.Identities[1].Private())
		require.NoError(t, err)
		released, err := f.Host(key, nil)
		require.NoError(t, err)
		defer released.Close()
		require.NoError(t, released.Network().Listen(multiaddr.StringCast(nodetest.VirtualAddress(1))))
		router, err := pubsub.NewFloodsubWithProtocols(t.Context(), released, []libp2p.ID{node.GossipProtocol},
			pubsub.WithMessageSignaturePolicy(pubsub.StrictNoSign))
		require.NoError(t, err)

		receiver := subscribe(t, h.Gossip, "topic")
		sender := subscribe(t, router, "topic")
		require.NoError(t, released.Connect(t.Context(), peer.AddrInfo{ID: h.Host.ID(), Addrs: h.Host.Network().ListenAddresses()}))
		time.Sleep(time.Second)
		endGossipStreams(released)
		time.Sleep(time.Second)
		if !sender.reaches(t, receiver, "post") {
			t.Error("the peer no longer sends to this hospital")
		}
	})
}

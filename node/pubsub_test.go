package node_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/require"
	"consilium/node/nodetest"
)

// Released versions name an author in each gossip message. If a node rejected those, a federation of mixed versions would fall
// back to exchanges, and every round would take seconds.
func TestGossipAcceptsMessagesWithAnAuthor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 3)
		defer f.Simulate().Close()
		sender := listen(t, f, 0, f.Options(0))
		receiver := listen(t, f, 1, f.Options(1))
		defer sender.Close()
		defer receiver.Close()

		out, err := sender.Gossip.Join("topic")
		require.NoError(t, err)
		in, err := receiver.Gossip.Join("topic")
		require.NoError(t, err)
		subscription, err := in.Subscribe()
		require.NoError(t, err)
		defer subscription.Cancel()
		time.Sleep(time.Minute) // virtual: the two connect, and hear of the subscription

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		require.NoError(t, out.Publish(ctx, []byte("post")))
		m, err := subscription.Next(ctx)
		require.NoError(t, err)
		if m.GetFrom() != sender.Host.ID() {
			t.Errorf("the message that arrived names %q as its author, so this shows nothing about released versions", m.GetFrom())
		}
	})
}

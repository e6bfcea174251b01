package node_test

import (
	"context"
	"crypto/ed25519"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/health"
	"consilium/node/nodetest"
)

// lossOf returns why a node has to stop within a virtual minute, or nil.
func lossOf(t *testing.T, h *node.Hospital) error {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	return h.AwaitLoss(ctx)
}

func warnsOfCopy(h *node.Hospital) bool {
	return slices.ContainsFunc(node.CheckHome(h.Home, h.Roster, h.Self), func(w string) bool { return strings.Contains(w, "another node") })
}

func TestTwoCopiesOfAHomeBothStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 3)
		f.Simulate()
		home := t.TempDir()
		require.NoError(t, os.CopyFS(home, os.DirFS(f.Homes[1])))
		witness := listen(t, f, 0, f.Options(0))
		defer witness.Close()
		original := listen(t, f, 1, f.Options(1))
		defer original.Close()
		require.NoError(t, lossOf(t, original))

		options := f.Options(1)
		options.Listen = []string{nodetest.VirtualAddress(3)}
		second, err := node.Open(home, options)
		require.NoError(t, err)
		defer second.Close()
		require.NoError(t, second.Listen())

		for h, want := range map[*node.Hospital]error{original: health.ErrCopy, second: health.ErrCopy, witness: nil} {
			if err := lossOf(t, h); !errors.Is(err, want) || warnsOfCopy(h) != (want != nil) {
				t.Errorf("%s: got %v and the warning %v, want %v", h.Home, err, warnsOfCopy(h), want)
			}
		}
	})
}

// copyExchange is a witness's stream to a node, with the node's challenge.
type copyExchange struct {
	network.Stream
	challenge []byte
}

func openCopyExchange(t *testing.T, witness *node.Hospital) copyExchange {
	require.NoError(t, witness.Connect(t.Context(), 2))
	s, err := witness.NewStream(t.Context(), 2, "/consilium/copy/1")
	require.NoError(t, err)
	e := copyExchange{s, make([]byte, 32)}
	_, err = io.ReadFull(s, e.challenge)
	require.NoError(t, err)
	return e
}

// sign returns the node's signature of a challenge, or zeros if it refuses.
func (e copyExchange) sign(challenge []byte) []byte {
	signature := make([]byte, ed25519.SignatureSize)
	_, _ = e.Write(challenge)
	_, _ = io.ReadFull(e, signature)
	return signature
}

// prove offers the node a signature as that of its copy.
func (e copyExchange) prove(signature []byte) {
	e.sign(make([]byte, 32))
	_, _ = e.Write(signature)
	_, _ = io.Copy(io.Discard, e)
}

func TestNoWitnessMakesASingleNodeStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 3)
		f.Simulate()
		witness := listen(t, f, 0, f.Options(0))
		defer witness.Close()
		single := listen(t, f, 1, f.Options(1))

		// Its own challenge is passed back to it on another stream.
		first := openCopyExchange(t, witness)
		first.prove(openCopyExchange(t, witness).sign(first.challenge))

		// The witness signs in its place.
		forged := openCopyExchange(t, witness)
		forged.prove(witness.Sign("consilium/copy/1", forged.challenge))

		// It signs a challenge that it has withdrawn, and gets that signature back, also after a restart.
		old := openCopyExchange(t, witness).sign(first.challenge)
		if slices.Max(old) == 0 {
			t.Error("the node signs nothing, so the test shows nothing")
		}
		openCopyExchange(t, witness).prove(old)
		require.NoError(t, errors.Join(lossOf(t, single), single.Close()))

		single = listen(t, f, 1, f.Options(1))
		defer single.Close()
		require.NoError(t, lossOf(t, single))
		openCopyExchange(t, witness).prove(old)
		if err := lossOf(t, single); err != nil || warnsOfCopy(single) {
			t.Errorf("a single node stops or warns: %v", err)
		}
	})
}

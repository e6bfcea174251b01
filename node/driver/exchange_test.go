package driver

import (
	"context"
	"fmt"
	"io"
	"testing"
	"time"

	"consilium/internal/test/require"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2pprotocol "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/internal/test/await"
	"consilium/node"
	"consilium/node/frame"
	"consilium/protocol"
)

// answers connects hospital i, from 0, to another one, and has it answer exchanges.
func (f *federation) answers(i int, h *node.Hospital, handler network.StreamHandler) {
	f.t.Helper()
	key, err := crypto.UnmarshalEd25519PrivateKey(f.Identities[i].Private())
	require.NoError(f.t, err)
	liar, err := libp2p.New(libp2p.Identity(key), libp2p.NoListenAddrs, libp2p.DisableMetrics())
	require.NoError(f.t, err)
	f.t.Cleanup(func() { liar.Close() })
	liar.SetStreamHandler(libp2pprotocol.ID(fmt.Sprint(exchangeProtocol, f.study.Computation)), handler)
	require.NoError(f.t, liar.Connect(f.t.Context(), peer.AddrInfo{ID: h.Host.ID(), Addrs: h.Host.Addrs()}))
}

// Whoever is asked what it holds and says nothing keeps no study from ending.
func TestSilentHospitalHoldsNobodyUp(t *testing.T) {
	virtually(t, 3, plan{Rounds: 1}, func(t *testing.T, f *federation) {
		n, err := f.start(f.config(0), 0)
		require.NoError(t, err)
		defer n.hospital.Close()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		ran := make(chan error, 1)
		go func() { _, err := n.Run(ctx); ran <- err }()

		silent, err := f.Open(2, f.Options(2))
		require.NoError(t, err)
		defer silent.Close()
		asked := make(chan struct{}, 100)
		silent.Host.SetStreamHandler(libp2pprotocol.ID(fmt.Sprint(exchangeProtocol, f.study.Computation)), func(s network.Stream) {
			_, _ = frame.Read(s, protocol.MaxQuery(3))
			asked <- struct{}{}
			_, _ = io.Copy(io.Discard, s)
		})
		require.NoError(t, silent.Listen())

		<-asked
		cancel()
		began := time.Now()
		<-ran
		if waited := time.Since(began); waited >= exchangeTimeout/2 { // it has waited for the exchange to give up
			t.Errorf("the study ends %v after it was stopped", waited)
		}
	})
}

// A hospital that passes on, without end, messages that another one did not sign:
// it is refused for that, the other is not, and the rest of its answer is not
// read.
func TestWhoPassesOnForgeriesIsToBlame(t *testing.T) {
	f := newFederation(t, 4, plan{Rounds: 1})
	n, err := f.start(f.config(1), 1)
	require.NoError(t, err)
	defer n.hospital.Close()
	ctx, cancel := await.Context(t)
	defer cancel()
	ran := make(chan error, 1)
	go func() { _, err := n.Run(ctx); ran <- err }()
	sent := make(chan int, 10)
	forged := protocol.Message{
		Round:     0,
		From:      1,
		Payload:   make([]byte, 100),
		Signature: make([]byte, protocol.SignatureSize),
	}
	same := f.study.Hash
	query := append(same[:], protocol.Query{}.Encode()...)
	f.answers(3, n.hospital, func(s network.Stream) {
		defer s.Reset()
		if _, err := frame.Read(s, protocol.MaxQuery(4)); err != nil || frame.Write(s, query) != nil {
			return
		}
		count := 0
		for ; count < 1_000_000; count++ {
			forged.Payload[0] = byte(count)
			forged.Payload[1] = byte(count >> 8)
			forged.Payload[2] = byte(count >> 16)
			if frame.Write(s, forged.Encode()) != nil {
				break
			}
		}
		sent <- count
	})
	if count := <-sent; count <= maxUnsigned || count == 1_000_000 {
		t.Errorf("%d messages were read", count)
	}
	cancel()
	<-ran
	if r := n.hospital.Refusals(); r["h1"] > 0 || r["h4"] == 0 {
		t.Errorf("refused %v", r)
	}
}

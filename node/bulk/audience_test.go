package bulk

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/test/require"
	"consilium/node/frame"
	"consilium/protocol"
)

func TestAWithdrawalEndsThePartsOfAnOpenStream(t *testing.T) {
	virtually(t, 2, func(ctx context.Context, t *testing.T, all []*Exchange) {
		var hasWithdrawn atomic.Bool
		all[0] = New(all[0].hospital, all[0].parts, func(protocol.Party) bool { return !hasWithdrawn.Load() })
		_, ref := has(t, 1, all[0])
		ask := func(s network.Stream) ([]byte, error) {
			if err := frame.Write(s, frame.PartRequest{Root: ref.Root, What: frame.PartChunks, Count: 1}.Encode()); err != nil {
				return nil, err
			}
			return frame.Read(s, maxChunkFrame)
		}

		s, err := all[1].hospital.NewStream(ctx, 1, partProtocol)
		require.NoError(t, err)
		defer s.Reset()
		if chunk, err := ask(s); len(chunk) == 0 {
			t.Fatalf("an approver gets no chunk (%v)", err)
		}

		hasWithdrawn.Store(true)
		if chunk, _ := ask(s); len(chunk) > 0 {
			t.Errorf("after its withdrawal it gets %d bytes, want none", len(chunk))
		}
		if later, err := all[1].hospital.NewStream(ctx, 1, partProtocol); err == nil {
			defer later.Reset()
			if _, err := ask(later); err == nil {
				t.Error("after its withdrawal it can keep a new stream open")
			}
		}
	})
}

package bulk

import (
	"context"
	"testing"
	"time"

	"consilium/internal/test/require"
	"consilium/protocol"
)

func TestASlowLineHoldsNoChunkBackForItsBatch(t *testing.T) {
	virtually(t, 2, func(ctx context.Context, t *testing.T, all []*Exchange) {
		_, ref := has(t, sourcesFrom/protocol.ChunkSize, all[0])
		all[0].answers(slowly(all[0], time.Second))
		all[1].fetchInVain(ctx, t, 1, ref)
		<-time.After(spanLength / 2 * time.Second)

		part, err := all[1].parts.Held(ref.Root)
		require.NoError(t, err)
		defer part.Close()
		held := 0
		for i := range int(ref.Chunks) {
			if part.Has(i) {
				held++
			}
		}
		if held == 0 || held >= spanLength {
			t.Errorf("halfway through a span, %d chunks are here, want about %d", held, spanLength/2)
		}
	})
}

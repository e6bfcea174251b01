package bulk

import (
	"context"
	"testing"
	"time"

	"consilium/internal/test/require"
)

func TestASlowLineHoldsNoChunkBackForItsBatch(t *testing.T) {
	virtually(t, 2, func(ctx context.Context, t *testing.T, all []*Exchange) {
		_, ref := has(t, spanLength, all[0])
		all[0].answers(slowly(all[0], time.Second))
		all[1].fetchInVain(ctx, t, 1, ref)
		<-time.After(spanLength / 2 * time.Second)

		part, err := all[1].parts.Held(ref.Root)
		require.NoError(t, err)
		defer part.Close()
		if first, last := part.Has(0), part.Has(spanLength-1); !first || last {
			t.Errorf("halfway through a span, the first chunk is here: %v, and the last: %v; want only the first", first, last)
		}
	})
}

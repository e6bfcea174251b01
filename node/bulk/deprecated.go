package bulk

import (
	"context"

	"consilium/protocol"
)

// FetchChunks gets some chunks of a part, which are durable on return. No hospital needs to have the rest.
//
// Deprecated: use [Exchange.ReceiveChunks], and sync the chunks of many parts together.
func (x *Exchange) FetchChunks(ctx context.Context, want protocol.Want) (protocol.Source, error) {
	source, err := x.ReceiveChunks(ctx, want)
	if err != nil {
		return nil, err
	}
	return source, x.parts.Sync()
}

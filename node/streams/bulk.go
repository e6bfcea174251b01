package streams

import "context"

type bulkKey struct{}

// ForBulk marks the context of a stream that will carry a download of megabytes, for which a node prefers TCP to QUIC.
func ForBulk(ctx context.Context) context.Context { return context.WithValue(ctx, bulkKey{}, true) }

// IsForBulk reports whether [ForBulk] has marked a context.
func IsForBulk(ctx context.Context) bool { return ctx.Value(bulkKey{}) != nil }

package progress

import "context"

// Func receives the number of items that a step has finished. total is 0 while it is unknown. A Func may be called concurrently.
type Func func(step string, done, total int)

type key struct{}

// With returns a context whose work reports to f.
func With(ctx context.Context, f Func) context.Context { return context.WithValue(ctx, key{}, f) }

// Report calls the context's Func, if it has one.
func Report(ctx context.Context, step string, done, total int) {
	if f, ok := ctx.Value(key{}).(Func); ok {
		f(step, done, total)
	}
}

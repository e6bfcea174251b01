package rehearsal

import "context"

// OutputFile, in a hospital's folder of the results, has what its program has printed.
const OutputFile = "program.log"

// Output receives what a hospital's program has printed in one training, which may include patients' values. That is why no report has
// it. The runs of a sweep call it concurrently.
type Output func(hospital, text string)

type outputKey struct{}

// WithOutput returns a context whose rehearsals report to f.
func WithOutput(ctx context.Context, f Output) context.Context {
	return context.WithValue(ctx, outputKey{}, f)
}

// ReportOutput calls the context's Output, if it has one.
func ReportOutput(ctx context.Context, hospital, text string) {
	if f, ok := ctx.Value(outputKey{}).(Output); ok {
		f(hospital, text)
	}
}

// Script receives what a person should know of a script whose loop consilium.fit has replaced. The runs of a sweep call it concurrently.
type Script interface {
	// Read gets what was read from the script, before each training.
	Read(description string)
	// Ran is called after the scripts' last runs, with "" or with why one has failed. That may include patients' values.
	Ran(failure string)
	// Trying is called before each of the trials that precede a training, with its number from 1. That holds for any program.
	Trying(trial int)
}

type scriptKey struct{}

// WithScript returns a context whose rehearsals report to s.
func WithScript(ctx context.Context, s Script) context.Context {
	return context.WithValue(ctx, scriptKey{}, s)
}

// ScriptOf returns the context's Script, or nil.
func ScriptOf(ctx context.Context) Script {
	s, _ := ctx.Value(scriptKey{}).(Script)
	return s
}

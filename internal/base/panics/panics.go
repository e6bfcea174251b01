package panics

import (
	"fmt"
	"path"
	"regexp"
	"runtime"
	"strings"
)

// Error describes a recovered panic. It holds neither the panic's value nor the arguments on the stack, because both may be
// patients' data.
type Error struct {
	Kind  string   // the runtime's message with its numbers masked, or the type of the value
	Stack []string // "package.Function (file.go:line)", innermost first
}

// Error names the function that panicked. The text does not depend on any patient's value and may be sent to other hospitals.
func (e *Error) Error() string {
	if len(e.Stack) == 0 {
		return "internal error"
	}
	return "internal error in " + e.Stack[0]
}

// Catch calls f and returns its error, or an *Error if f panics. A panic whose value is an *Error keeps its original stack, so
// a worker's panic can be raised again in the goroutine that waits for it.
func Catch(f func() error) (err error) {
	defer func() {
		switch value := recover().(type) {
		case nil:
		case *Error:
			err = value
		case runtime.Error:
			err = &Error{Kind: number.ReplaceAllString(value.Error(), "N"), Stack: callers()}
		default:
			err = &Error{Kind: fmt.Sprintf("panic with a value of type %T", value), Stack: callers()}
		}
	}()

	return f()
}

var number = regexp.MustCompile(`-?\d+`)

// callers lists the frames of a panicking goroutine, without those of the runtime. It must be called from the deferred function.
func callers() (stack []string) {
	const skip = 3 // runtime.Callers, callers and the deferred function
	counters := make([]uintptr, 32)
	frames := runtime.CallersFrames(counters[:runtime.Callers(skip, counters)])

	for more := true; more; {
		var frame runtime.Frame
		if frame, more = frames.Next(); !strings.HasPrefix(frame.Function, "runtime.") {
			stack = append(stack, fmt.Sprintf("%s (%s:%d)", path.Base(frame.Function), path.Base(frame.File), frame.Line))
		}
	}
	return stack
}

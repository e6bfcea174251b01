package defaults

import "fmt"

// WithComputation returns the text of a study that has no key computation, with a first line that sets it.
func WithComputation(text []byte, number int) []byte {
	return startOfFile.ReplaceAll(text, fmt.Appendf(nil, "${0}computation = %d\n", number))
}

package defaults

// WithStoppingForAll returns the text of a study that has no key stopping, with a first line that keeps absences from using up its
// patience.
func WithStoppingForAll(text []byte) []byte {
	return startOfFile.ReplaceAll(text, []byte("${0}stopping = \"all\"\n"))
}

// WithCarry returns the text of a study that has no key carry, with a first line that keeps absent hospitals' gradients in the step.
func WithCarry(text []byte) []byte {
	return startOfFile.ReplaceAll(text, []byte("${0}carry = true\n"))
}

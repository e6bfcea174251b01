package defaults

// WithSafeQuorum returns the text of a study that has no key quorum, with a first line that asks for the safe one.
func WithSafeQuorum(text []byte) []byte {
	return startOfFile.ReplaceAll(text, []byte("${0}quorum = \"safe\"\n"))
}

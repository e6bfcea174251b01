package defaults

// WithFullest returns the text of a study that has no key selection, with a first line that asks for the model of the fullest set.
func WithFullest(text []byte) []byte {
	return startOfFile.ReplaceAll(text, []byte("${0}selection = \"fullest\"\n"))
}

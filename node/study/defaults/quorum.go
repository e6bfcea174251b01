package defaults

// StrictQuorum is the value of the key quorum that makes a study hold against its colluders even if they cheat.
const StrictQuorum = "strict"

// WithQuorum returns the text of a study that has no key quorum, with a first line that sets it.
func WithQuorum(text []byte, value string) []byte {
	return startOfFile.ReplaceAll(text, []byte("${0}quorum = \""+value+"\"\n"))
}

// WithSafeQuorum is WithQuorum for the safe one.
func WithSafeQuorum(text []byte) []byte { return WithQuorum(text, "safe") }

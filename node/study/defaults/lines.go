package defaults

import (
	"bytes"
	"regexp"
)

// addedLine matches a first line that a function of this package has put before a study's text.
var addedLine = regexp.MustCompile(`^(\x{feff}?)(quorum = "(?:safe|strict)"|selection = "fullest"|stopping = "all"|carry = true|scheme = "masked"|computation = \d+)\n`)

// IsProposalOf reports whether a proposed text is the written one, apart from the defaults in its first lines and its calls.
func IsProposalOf(proposed, written []byte) bool {
	return hasFirstLines(proposed, written) || hasFirstLines(proposed, WithCallOptions(written))
}

func hasFirstLines(proposed, written []byte) bool {
	masked := WithMasked(written) // that default replaces "auto" where it stands
	for !bytes.Equal(proposed, written) && (masked == nil || !bytes.Equal(proposed, masked)) {
		if !addedLine.Match(proposed) {
			return false
		}
		proposed = addedLine.ReplaceAll(proposed, []byte("${1}"))
	}
	return true
}

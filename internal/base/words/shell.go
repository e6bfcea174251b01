package words

import (
	"strings"

	"github.com/mattn/go-shellwords"
)

// Shell returns a word as a POSIX shell needs it in a command that people copy: in quotes, unless all its characters are plain.
func Shell(word string) string {
	special := func(r rune) bool {
		return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-_./:@+,=", r))
	}
	if word != "" && !strings.ContainsFunc(word, special) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// Literal quotes a text for a formula, which has no escapes. No formula can have a text with both kinds of quotation mark.
func Literal(text string) string {
	if strings.Contains(text, `"`) {
		return "'" + text + "'"
	}
	return `"` + text + `"`
}

// SplitCommand splits a command into words as a shell does, without expanding anything. A command that a shell would not read as one
// list of words is split at its blanks, and so is one without quotes, whose backslashes may be those of a path.
func SplitCommand(command string) []string {
	if !strings.ContainsAny(command, `'"`) && !strings.Contains(command, `\ `) {
		return strings.Fields(command)
	}

	parser := &shellwords.Parser{}
	split, err := parser.Parse(command)
	if err != nil || parser.Position >= 0 { // the parser stopped at an operator such as | or ;
		return strings.Fields(command)
	}
	return split
}

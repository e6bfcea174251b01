package heading

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// EncodingDoubt returns a clause for a message about an unknown name, given the code page that was guessed for a file. It returns
// "" if all headers are ASCII, which every code page reads alike.
func EncodingDoubt(guessed string, headers []string) string {
	isBeyondASCII := func(r rune) bool { return r > unicode.MaxASCII }
	if !slices.ContainsFunc(headers, func(header string) bool { return strings.ContainsFunc(header, isBeyondASCII) }) {
		return ""
	}
	return fmt.Sprintf(`the file's encoding was guessed to be %s: if that garbles its headers, save it as UTF-8, or name its encoding `+
		`in table.toml, as in encoding = "gbk"`, guessed)
}

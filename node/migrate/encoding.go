package migrate

import (
	"bytes"
	"unicode/utf8"

	"consilium/model/table"
	"consilium/node/tables"
)

// Encodings stores the encoding of each snapshot that a release up to 0.17.0 has taken. These releases guessed it at each reading.
//
// It needs no lock, since all callers write the same, so commands that read snapshots beside a node can call it too.
func Encodings(home string) error { return tables.RecordGuesses(home, guessEncoding) }

// guessEncoding repeats the guess of those releases, for a text that they have accepted.
func guessEncoding(text []byte) string {
	// ASCII in UTF-16 has its zero byte second (little-endian) or first.
	var zeros [2]int
	start := text[:min(len(text), 10_000)]
	for i, c := range start {
		if c == 0 {
			zeros[i%2]++
		}
	}
	isMostlyZero := func(side int) bool { return 10*zeros[side] > 7*(len(start)/2) }

	switch {
	case bytes.HasPrefix(text, []byte{0xff, 0xfe}):
		return "utf-16le"
	case bytes.HasPrefix(text, []byte{0xfe, 0xff}), isMostlyZero(0):
		return "utf-16be"
	case isMostlyZero(1):
		return "utf-16le"
	case utf8.Valid(text):
		return table.UTF8
	}
	return guessCodePage(text)
}

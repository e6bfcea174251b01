package table

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/htmlindex"
)

// decode returns a file's text as UTF-8 without a byte order mark, and the encoding's name. It guesses an empty encoding: UTF-8,
// else UTF-16, else the code page that fits the letters.
func decode(data []byte, encoding string) ([]byte, string, error) {
	encoding = strings.ToLower(encoding)
	if encoding == "" {
		var err error
		if encoding, err = guessEncoding(data); err != nil {
			return nil, "", err
		}
	}
	if encoding == "utf-8" || encoding == "utf8" {
		data = bytes.TrimPrefix(data, []byte("\ufeff"))
		if !utf8.Valid(data) {
			data = bytes.ToValidUTF8(data, []byte("\ufffd"))
		}
		return data, "UTF-8", nil
	}

	known, err := htmlindex.Get(encoding)
	// codePages also has names that HTML lacks, such as cp850.
	for _, p := range codePages {
		if p.name == encoding {
			known = p.page
			err = nil
		}
	}
	if err != nil {
		return nil, "", fmt.Errorf("encoding = %q is not known; expected a name such as utf-8, utf-16le, utf-16be, windows-1252, "+
			"iso-8859-2 or macintosh", encoding)
	}

	text, err := known.NewDecoder().Bytes(data)
	if err != nil {
		return nil, "", fmt.Errorf("it cannot be read as %s: %w", encoding, err)
	}
	if strings.HasPrefix(encoding, "utf-16") {
		encoding = "UTF-16"
	}
	return bytes.TrimPrefix(text, []byte("\ufeff")), encoding, nil
}

func guessEncoding(data []byte) (string, error) {
	switch {
	case bytes.HasPrefix(data, []byte{0xff, 0xfe}):
		return "utf-16le", nil
	case bytes.HasPrefix(data, []byte{0xfe, 0xff}):
		return "utf-16be", nil
	case bytes.IndexByte(data, 0) >= 0:
		return withNulls(data)
	case utf8.Valid(data):
		return "utf-8", nil
	}
	// Letters beyond ASCII rarely form valid UTF-8 by chance. Where most do, the text is damaged UTF-8, and windows-1252 would
	// misread every name.
	right := 0
	wrong := 0
	line := 0
	for at := 0; at < len(data); {
		r, size := utf8.DecodeRune(data[at:])
		switch {
		case r == utf8.RuneError && size == 1:
			if wrong++; wrong == 1 {
				line = 1 + bytes.Count(data[:at], []byte("\n"))
			}
		case size > 1:
			right++
		}
		at += size
	}

	if right > wrong {
		return "", fmt.Errorf("line %d: most of the file is UTF-8, but this line is not; correct it, or write encoding = \"utf-8\" in "+
			"table.toml: what cannot be read becomes �", line)
	}
	return guessCodePage(data), nil
}

// withNulls distinguishes UTF-16 without a byte order mark from a text with a few damaged bytes. In UTF-16, every other byte of a
// table is 0.
func withNulls(data []byte) (string, error) {
	var nulls [2]int
	start := data[:min(len(data), 10_000)]
	for i, c := range start {
		if c == 0 {
			nulls[i%2]++
		}
	}

	// ASCII in UTF-16 has its zero byte second (little-endian) or first. Ask for 70 % zeros on one side, and below 10 % on the other.
	switch most := len(start) / 2; {
	case 10*nulls[1] > 7*most && 10*nulls[0] < most:
		return "utf-16le", nil
	case 10*nulls[0] > 7*most && 10*nulls[1] < most:
		return "utf-16be", nil
	// Fewer than 1 % of zeros in valid UTF-8 are damaged bytes.
	case 100*(nulls[0]+nulls[1]) < len(start) && utf8.Valid(data):
		return "utf-8", nil
	}
	return "", errors.New("it is not a text file: export the table as CSV, or as an Excel workbook (.xlsx)")
}

package table

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// UTF8 is the encoding of a file for which none is named.
const UTF8 = "utf-8"

// dosEncodings are the names that HTML lacks.
var dosEncodings = map[string]encoding.Encoding{"cp850": charmap.CodePage850, "cp852": charmap.CodePage852}

// LookupEncoding returns the encoding with a name of HTML's, or one of two code pages of DOS. The empty name is UTF-8.
func LookupEncoding(name string) (encoding.Encoding, error) {
	if known := dosEncodings[strings.ToLower(name)]; known != nil {
		return known, nil
	}

	known, err := htmlindex.Get(cmp.Or(name, UTF8))
	if err != nil {
		return nil, fmt.Errorf("encoding = %q is not known; expected a name such as utf-8, utf-16le, utf-16be, windows-1252, "+
			"iso-8859-2 or macintosh", name)
	}
	return known, nil
}

// NotUTF8Error says that a file needs its encoding named.
type NotUTF8Error struct{ Line int }

func (e *NotUTF8Error) Error() string {
	return fmt.Sprintf("line %d is not UTF-8. Excel's plain CSV is the usual cause, which in Western Europe is windows-1252. Save the file "+
		`as "CSV UTF-8", or name its encoding: --encoding windows-1252, or encoding = "windows-1252" in table.toml`, e.Line)
}

var errNotText = errors.New("it is not a text file: export the table as CSV UTF-8, or as an Excel workbook (.xlsx). UTF-16 without a " +
	"byte order mark needs --encoding utf-16le")

// decode returns a file's text as UTF-8. A byte order mark overrides the named encoding, and is dropped.
func decode(data []byte, named encoding.Encoding) ([]byte, error) {
	var decoder transform.Transformer = named.NewDecoder()
	if named == unicode.UTF8 { // its decoder would replace what the validator has to see
		decoder = transform.Nop
	}

	text, _, err := transform.Bytes(transform.Chain(unicode.BOMOverride(decoder), encoding.UTF8Validator), data)
	switch {
	case isBinary(text) || err != nil && isBinary(data):
		return nil, errNotText
	case err != nil:
		return nil, &NotUTF8Error{Line: 1 + max(bytes.Count(text, []byte("\n")), bytes.Count(text, []byte("\r")))}
	}
	return text, nil
}

// isBinary reports whether more than a hundredth of a file's first bytes are zeros. Fewer are damage, or the padding at its end.
func isBinary(data []byte) bool {
	start := trimEOFMark(data)
	start = start[:min(len(start), 10_000)]
	return 100*bytes.Count(start, []byte{0}) > len(start)
}

// describeEncoding names for a report what [decode] has read.
func describeEncoding(data []byte, name string) string {
	name = strings.ToLower(name)
	switch {
	case bytes.HasPrefix(data, []byte("\xff\xfe")), bytes.HasPrefix(data, []byte("\xfe\xff")), strings.HasPrefix(name, "utf-16"):
		return "UTF-16"
	case bytes.HasPrefix(data, []byte("\ufeff")), name == "", name == UTF8, name == "utf8":
		return "UTF-8"
	}
	return name
}

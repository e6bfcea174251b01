package table

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"
	"unicode/utf8"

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

// EncodingError says that a file is not in the encoding by which it was read.
type EncodingError struct{ text string }

func (e *EncodingError) Error() string { return e.text }

func wrongEncoding(format string, args ...any) error {
	return &EncodingError{fmt.Sprintf(format, args...)}
}

const (
	notUTF8 = "line %d is not UTF-8. Excel's plain CSV is the usual cause, which in Western Europe is windows-1252. Save the file as " +
		`"CSV UTF-8", or name its encoding: --encoding windows-1252, or encoding = "windows-1252" in table.toml or a manifest`
	notText = "it is not a text file: export the table as CSV UTF-8, or as an Excel workbook (.xlsx). UTF-16 without a byte order mark " +
		"needs --encoding utf-16le"
	notAsMarked = "line %d is damaged, since it is not %s as the file's byte order mark says: correct it, or export the table again"
	notAsNamed  = `line %d is not %s: name the right encoding, or save the file as "CSV UTF-8"`
	isUTF8      = "it is UTF-8, which %s would garble: give --encoding utf-8. Tables that differ in their encodings need a table.toml each"
)

// decode returns a file's text as UTF-8. A byte order mark overrides the named encoding, and is dropped.
func decode(data []byte, name string) ([]byte, error) {
	named, err := LookupEncoding(name)
	if err != nil {
		return nil, err
	}

	// The usual file needs no copy.
	used, isMarked := describeEncoding(data, name)
	if text := bytes.TrimPrefix(data, []byte("\ufeff")); used == "UTF-8" && utf8.Valid(text) && !isBinary(text) {
		return text, nil
	}

	var decoder transform.Transformer = named.NewDecoder()
	if named == unicode.UTF8 { // its decoder would replace what the validator has to see
		decoder = transform.Nop
	}

	text, _, err := transform.Bytes(transform.Chain(unicode.BOMOverride(decoder), encoding.UTF8Validator), data)
	isInvalid := err != nil
	if used != "UTF-8" { // other decoders replace what they cannot read
		text, _, isInvalid = bytes.Cut(text, []byte("\ufffd"))
	}

	line := 1 + max(bytes.Count(text, []byte("\n")), bytes.Count(text, []byte("\r")))
	switch {
	case isBinary(text), isInvalid && used == "UTF-8" && isBinary(data):
		return nil, wrongEncoding(notText)
	case isInvalid && isMarked:
		return nil, wrongEncoding(notAsMarked, line, used)
	case isInvalid && used == "UTF-8":
		return nil, wrongEncoding(notUTF8, line)
	case used != "UTF-8" && used != "UTF-16" && utf8.Valid(data) && !isASCII(data):
		return nil, wrongEncoding(isUTF8, used)
	case isInvalid, line == 1 && bytes.ContainsAny(data, "\r\n"):
		return nil, wrongEncoding(notAsNamed, line, used)
	}
	return text, nil
}

func isASCII(valid []byte) bool { return utf8.RuneCount(valid) == len(valid) }

// isBinary reports whether more than a hundredth of a file's first bytes are zeros. Fewer are damage, or the padding at its end.
func isBinary(data []byte) bool {
	start := trimEOFMark(data)
	start = start[:min(len(start), 10_000)]
	return 100*bytes.Count(start, []byte{0}) > len(start)
}

// describeEncoding names the encoding by which [decode] reads a file, and reports whether a byte order mark has chosen it.
func describeEncoding(data []byte, name string) (used string, isMarked bool) {
	switch name = strings.ToLower(name); {
	case bytes.HasPrefix(data, []byte("\xff\xfe")), bytes.HasPrefix(data, []byte("\xfe\xff")):
		return "UTF-16", true
	case bytes.HasPrefix(data, []byte("\ufeff")):
		return "UTF-8", true
	case strings.HasPrefix(name, "utf-16"):
		return "UTF-16", false
	case name == "", name == UTF8, name == "utf8":
		return "UTF-8", false
	}
	return name, false
}

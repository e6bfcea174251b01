package roster

import (
	"bytes"
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"strings"
	"unicode"
)

// This file encodes short binary messages as lines that people send by mail or chat, such as invitations. A line is a prefix
// and base32 with a checksum, so whatever a mail program has put around it or into it can be dropped safely.

const checksumSize = 4

// ArmorLetters leaves out 0, 1, l and o, which people confuse when they read or copy them.
var ArmorLetters = base32.NewEncoding("abcdefghijkmnpqrstuvwxyz23456789").WithPadding(base32.NoPadding)

// The errors of Decode.
var (
	ErrNoPrefix = errors.New("the text does not contain the prefix")
	ErrAltered  = errors.New("the line was cut off or altered")
)

// EncodeArmor returns the line for some data. The prefix is in lower case and ends with its only hyphen.
func EncodeArmor(prefix string, data []byte) string {
	sum := sha256.Sum256(data)
	return prefix + ArmorLetters.EncodeToString(append(bytes.Clone(data), sum[:checksumSize]...))
}

// DecodeArmor returns the data of the line in a text. It ignores case, what precedes the prefix, and all characters but letters and
// digits: line breaks, quotation marks, the > of a reply, a full stop, and the visible or invisible hyphens that break long words.
func DecodeArmor(prefix, text string) ([]byte, error) {
	_, body, found := strings.Cut(NormaliseArmor(text), prefix)
	if !found {
		return nil, ErrNoPrefix
	}
	body = strings.ReplaceAll(body, "-", "")

	b, err := ArmorLetters.DecodeString(body)
	if err != nil || len(b) < checksumSize {
		return nil, ErrAltered
	}
	data := b[:len(b)-checksumSize]
	if EncodeArmor("", data) != body { // verifies the checksum, and the unused bits of the last letter
		return nil, ErrAltered
	}
	return data, nil
}

// NormaliseArmor reduces a text to its letters in lower case, its digits, and a hyphen for each kind of dash.
func NormaliseArmor(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsLetter(r), unicode.IsDigit(r):
			return unicode.ToLower(r)
		case unicode.Is(unicode.Dash, r):
			return '-'
		}
		return -1
	}, text)
}

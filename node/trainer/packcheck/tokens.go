package packcheck

import (
	"bytes"
	"hash/fnv"
	"iter"
	"strconv"
	"unicode/utf8"
)

// tokens yields the words and numbers of a text, without separators, quotes, signs and escaped line ends, and with one spelling
// for each number. A row thus has the same tokens in a CSV file, in JSON and in source code.
func tokens(text []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for at := 0; at < len(text); at++ {
			start := at
			for at < len(text) && isInToken(text, at) {
				at++
			}

			token := bytes.TrimPrefix(text[start:at], []byte("−"))
			if len(token) > 0 && !yield(respell(token)) {
				return
			}
		}
	}
}

// respell returns the shortest form of a number such as 1.50 or 1.5e+00, and any other token as it is.
func respell(token []byte) []byte {
	if isDigit(token[0]) && bytes.ContainsAny(token, ".eE") {
		if x, err := strconv.ParseFloat(string(token), 64); err == nil {
			return strconv.AppendFloat(nil, x, 'f', -1, 64)
		}
	}
	return token
}

func isInToken(text []byte, at int) bool {
	switch c := text[at]; c {
	case '.':
		return at > 0 && at+1 < len(text) && isDigit(text[at-1]) && isDigit(text[at+1])
	case '+', '-': // of an exponent
		return at > 1 && isDigit(text[at-2]) && (text[at-1] == 'e' || text[at-1] == 'E')
	case 'n', 'r', 't':
		return at == 0 || text[at-1] != '\\'
	default:
		return isDigit(c) || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || c == '_' || c >= utf8.RuneSelf
	}
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// isNumber reports whether a text has only digits, signs and decimal marks.
func isNumber(text []byte) bool { return len(bytes.Trim(text, "0123456789+-.,")) == 0 }

// sequence holds the polynomial hashes of all prefixes of some tokens, from which the hash of any span follows without reading it,
// as in the search of Rabin and Karp.
type sequence struct{ prefixes []uint64 }

const hashBase = 0x9e3779b97f4a7c15

func newSequence() *sequence { return &sequence{prefixes: []uint64{0}} }

func (s *sequence) len() int { return len(s.prefixes) - 1 }

// add appends the tokens of a text, except the ignored ones.
func (s *sequence) add(text []byte, ignored map[string]bool) {
	for token := range tokens(text) {
		if !ignored[string(token)] {
			hash := fnv.New64a()
			hash.Write(token)
			s.prefixes = append(s.prefixes, s.prefixes[s.len()]*hashBase+hash.Sum64())
		}
	}
}

// hash returns the hash of the tokens from start up to, but not including, end.
func (s *sequence) hash(start, end int) uint64 {
	shifted := s.prefixes[start]
	for power, n := uint64(hashBase), end-start; n > 0; power, n = power*power, n/2 {
		if n%2 == 1 {
			shifted *= power
		}
	}
	return s.prefixes[end] - shifted
}

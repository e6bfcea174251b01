package strict

import (
	"bytes"
	"fmt"
	"io"
	"os"
)

// Limits of a TOML file, which may come from another hospital: the decoder's time and memory grow with the square of the depth.
const (
	maxBytes = 4 << 20
	maxDepth = 20 // of brackets, and parts of a key
)

// ReadFile returns the text of a file for [TOML], or of another small file.
func ReadFile(name string) ([]byte, error) { return ReadAtMost(name, maxBytes) }

// ReadAtMost refuses a file beyond a limit without reading the rest, which may not fit into memory.
func ReadAtMost(name string, limit int64) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}

	// A pipe or a device does not state its size.
	var text bytes.Buffer
	if info.Size() <= limit {
		text.Grow(int(info.Size()) + bytes.MinRead)
		_, err = text.ReadFrom(io.LimitReader(file, limit+1))
	}
	if max(info.Size(), int64(text.Len())) > limit {
		return nil, fmt.Errorf("%s is over the limit of %d bytes: check that it is the right file", name, limit)
	}
	return text.Bytes(), err
}

// checkSize refuses a text that is too long or too deep for any file of this program, before it is decoded.
func checkSize(text []byte) error {
	if len(text) > maxBytes {
		return fmt.Errorf("the file has %d bytes, over the limit of %d", len(text), maxBytes)
	}

	// open counts the unclosed brackets, and parts the dots of the current dotted key. Comments and strings are skipped.
	line := 1
	open := 0
	parts := 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; c {
		case '\n':
			line++
			parts = 0
		case '#':
			for i+1 < len(text) && text[i+1] != '\n' {
				i++
			}
		case '"', '\'':
			end := endOfString(text, i)
			for _, c := range text[i:end] {
				if c == '\n' {
					line++
				}
			}
			i = end - 1
		case '[', '{':
			open++
			parts = 0
		case ']', '}':
			open = max(open-1, 0)
			parts = 0
		case '=', ',':
			parts = 0
		case '.':
			parts++
		}
		if open > maxDepth || parts > maxDepth {
			return fmt.Errorf("line %d: values are nested more than %d deep, which is the limit", line, maxDepth)
		}
	}
	return nil
}

// endOfString returns the index after the TOML string whose opening quote, single or triple, is at start.
func endOfString(text []byte, start int) int {
	quote := text[start]
	long := 1
	if start+2 < len(text) && text[start+1] == quote && text[start+2] == quote {
		long = 3
	}
	for i, same := start+long, 0; i < len(text); i++ {
		switch {
		case text[i] == quote:
			if same++; same == long {
				return i + 1
			}
			continue
		case text[i] == '\\' && quote == '"':
			i++
		case text[i] == '\n' && long == 1: // the decoder says what is wrong
			return i
		}
		same = 0
	}
	return len(text)
}

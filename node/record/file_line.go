package record

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
)

// A line is an event's JSON object, whose last member is the line's hash:
//
// hash = SHA-256(previous line's hash ‖ SHA-256(body))
//
// Both parts are in hexadecimal, and the body is the line up to hashKey. Because the body is hashed on its own, an export can prove
// that some lines belong to the record while it gives only the digests of the lines between them. Each body ends with a random salt, so
// that nobody confirms a guess of it from its digest, or from a head.
const (
	saltKey = `,"salt":"`
	saltLen = 26 // of rand.Text
	hashKey = `,"sha256":"`
	hashEnd = `"}`
	hashLen = 2 * sha256.Size // in hexadecimal
)

// encode makes an event's line, with its line break.
func (e Event) encode(previous string) (line []byte, hash string, err error) {
	if !slices.Contains(kinds, e.Kind) {
		return nil, "", fmt.Errorf("the record has no event %q", e.Kind)
	}

	object, err := json.Marshal(e.Clean())
	if err != nil {
		return nil, "", err
	}
	body := object[:len(object)-1] // without the closing brace, so that the salt and the hash can follow as members
	body = append(body, saltKey+newSalt()+`"`...)
	hash = chain(previous, digestOf(body))
	return slices.Concat(body, []byte(hashKey+hash+hashEnd+"\n")), hash, nil
}

// newSalt returns 130 random bits.
func newSalt() string { return rand.Text()[:saltLen] }

// chain returns the hash of a line.
func chain(previous, bodyDigest string) string { return digestOf([]byte(previous + bodyDigest)) }

// digestOf returns SHA-256 in hexadecimal.
func digestOf(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

// splitLine returns the body and the hash of a line without its line break. A damaged line may have no hash, and the next line is then
// chained to the empty string.
func splitLine(line []byte) (body []byte, hash string) {
	at := len(line) - len(hashKey) - hashLen - len(hashEnd)
	if at < 0 || !bytes.HasPrefix(line[at:], []byte(hashKey)) || !bytes.HasSuffix(line, []byte(hashEnd)) {
		return line, ""
	}
	return line[:at], string(line[at+len(hashKey) : len(line)-len(hashEnd)])
}

// trimSalt returns a body without its salt. The lines of early releases have none.
func trimSalt(body []byte) []byte {
	if at := len(body) - len(saltKey) - saltLen - len(`"`); at >= 0 && bytes.HasPrefix(body[at:], []byte(saltKey)) {
		return body[:at]
	}
	return body
}

// decodeLine reads the event of a line without its break, and does not check the hash. The line may be from a later version of the program.
// An error names the file and the line's number.
func decodeLine(file string, number int, line []byte) (e Event, err error) {
	if err := json.Unmarshal(line, &e); err != nil {
		return e, fmt.Errorf("%s: line %d was changed, and cannot be read: %w", file, number, err)
	}
	return e.Clean(), nil
}

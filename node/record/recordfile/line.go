package recordfile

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
// Both parts are in hexadecimal, and the body is the line up to HashKey. Because the body is hashed on its own, an export can prove
// that some lines belong to the record while it gives only the digests of the lines between them. Each body ends with a random salt, so
// that nobody confirms a guess of it from its digest, or from a head.
const (
	SaltKey = `,"salt":"`
	saltLen = 26 // of rand.Text
	HashKey = `,"sha256":"`
	HashEnd = `"}`
	HashLen = 2 * sha256.Size // in hexadecimal
)

// Encode makes an event's line, with its line break.
func (e Event) Encode(previous string) (line []byte, hash string, err error) {
	object, err := json.Marshal(e.Clean())
	if err != nil {
		return nil, "", err
	}
	body := object[:len(object)-1] // without the closing brace, so that the salt and the hash can follow as members
	body = append(body, SaltKey+newSalt()+`"`...)
	hash = Chain(previous, Digest(body))
	return slices.Concat(body, []byte(HashKey+hash+HashEnd+"\n")), hash, nil
}

// newSalt returns 130 random bits.
func newSalt() string { return rand.Text()[:saltLen] }

// Chain returns the hash of a line.
func Chain(previous, bodyDigest string) string { return Digest([]byte(previous + bodyDigest)) }

// Digest returns SHA-256 in hexadecimal.
func Digest(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

// Split returns the body and the hash of a line without its line break. A damaged line may have no hash, and the next line is then
// chained to the empty string.
func Split(line []byte) (body []byte, hash string) {
	at := len(line) - len(HashKey) - HashLen - len(HashEnd)
	if at < 0 || !bytes.HasPrefix(line[at:], []byte(HashKey)) || !bytes.HasSuffix(line, []byte(HashEnd)) {
		return line, ""
	}
	return line[:at], string(line[at+len(HashKey) : len(line)-len(HashEnd)])
}

// TrimSalt returns a body without its salt. The lines of early releases have none.
func TrimSalt(body []byte) []byte {
	if at := len(body) - len(SaltKey) - saltLen - len(`"`); at >= 0 && bytes.HasPrefix(body[at:], []byte(SaltKey)) {
		return body[:at]
	}
	return body
}

// Decode reads the event of a line without its break, and does not check the hash. The line may be from a later version of the program.
// An error names the file and the line's number.
func Decode(file string, number int, line []byte) (e Event, err error) {
	if err := json.Unmarshal(line, &e); err != nil {
		return e, fmt.Errorf("%s: line %d was changed, and cannot be read: %w", file, number, err)
	}
	return e.Clean(), nil
}

package protocol

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash"
)

// Hash is a SHA-256 digest.
type Hash [sha256.Size]byte

func (h Hash) String() string { return hex.EncodeToString(h[:]) }

// MarshalText writes h as String does.
func (h Hash) MarshalText() ([]byte, error) { return []byte(h.String()), nil }

// UnmarshalText is the inverse of MarshalText, and accepts nothing else.
func (h *Hash) UnmarshalText(text []byte) error {
	data, err := hex.DecodeString(string(text))
	if err != nil || len(data) != len(h) || string(text) != hex.EncodeToString(data) {
		return fmt.Errorf("%q is not a SHA-256 hash", text)
	}
	copy(h[:], data)
	return nil
}

// Short returns an abbreviation of h for logs and error messages.
func (h Hash) Short() string { return hex.EncodeToString(h[:6]) }

// Digest is a domain-separated hash of a list of fields. The domain and each field are prefixed with their length, which makes the
// encoding injective.
func Digest(domain string, fields ...[]byte) Hash {
	size := 4 + len(domain)
	for _, f := range fields {
		size += 4 + len(f)
	}

	// Every received message takes several short digests, which need no allocation.
	var short [256]byte
	b := append(binary.BigEndian.AppendUint32(short[:0], uint32(len(domain))), domain...)
	if size <= len(short) {
		for _, f := range fields {
			b = appendBytes(b, f)
		}
		return sha256.Sum256(b)
	}

	// Unlike a digester, a hash whose type the compiler knows does not make every caller's fields escape to the heap.
	d := sha256.New()
	d.Write(b)
	for _, f := range fields {
		d.Write(binary.BigEndian.AppendUint32(short[:0], uint32(len(f))))
		d.Write(f)
	}
	return Hash(d.Sum(short[:0]))
}

// digester computes a Digest incrementally.
type digester struct{ hash.Hash }

func newDigest(domain string) digester {
	d := digester{sha256.New()}
	d.field([]byte(domain))
	return d
}

// beginField writes the length prefix of a field whose bytes follow.
func (d digester) beginField(length int) {
	var b [4]byte
	binary.BigEndian.PutUint32(b[:], uint32(length))
	d.Write(b[:])
}

func (d digester) field(b []byte) {
	d.beginField(len(b))
	d.Write(b)
}

package protocol

import (
	"encoding/binary"
	"fmt"
	"slices"

	"golang.org/x/crypto/cryptobyte"
)

// The canonical encoding has big-endian integers of fixed width, and byte strings after a 32-bit length. Every value has one
// encoding, a decoder accepts nothing else, and no bytes may follow the last field.

func appendBytes(dst, b []byte) []byte {
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(b)))
	return append(dst, b...)
}

// reader decodes the fields of a message. Its error is sticky: after the first failure it returns zeros, and end returns the error.
type reader struct {
	data cryptobyte.String
	err  error
}

func (r *reader) check(ok bool) {
	if !ok {
		r.fail("message ends early")
	}
}

func (r *reader) take(n int) (b []byte) {
	if r.err == nil && n != 0 {
		r.check(r.data.ReadBytes(&b, n))
	}
	return slices.Clip(b)
}

func (r *reader) uint8() (v uint8)   { r.check(r.data.ReadUint8(&v)); return v }
func (r *reader) uint16() (v uint16) { r.check(r.data.ReadUint16(&v)); return v }
func (r *reader) uint32() (v uint32) { r.check(r.data.ReadUint32(&v)); return v }
func (r *reader) uint64() (v uint64) { r.check(r.data.ReadUint64(&v)); return v }

func appendBool(dst []byte, b bool) []byte {
	if b {
		return append(dst, 1)
	}
	return append(dst, 0)
}

func (r *reader) bool() bool {
	b := r.uint8()
	if b > 1 {
		r.fail("a truth value of %d", b)
	}
	return b == 1
}

// count reads a 16-bit list length of at most limit.
func (r *reader) count(limit int) int {
	n := int(r.uint16())
	if n > limit {
		r.fail("list of %d entries, at most %d", n, limit)
		return 0
	}
	return n
}

func (r *reader) party() Party {
	p := Party(r.uint16())
	if r.err == nil && p > MaxParties {
		r.fail("party %d is above %d", p, MaxParties)
	}
	return p
}

func (r *reader) hash() (h Hash) {
	copy(h[:], r.take(len(h)))
	return h
}

// bytes reads a byte string of at most limit bytes.
func (r *reader) bytes(limit int) []byte {
	n := r.uint32()
	if r.err == nil && uint64(n) > uint64(limit) {
		r.fail("field of %d bytes, at most %d", n, limit)
	}
	return r.take(int(n))
}

func (r *reader) fail(format string, args ...any) {
	if r.err == nil {
		r.data = nil
		r.err = fmt.Errorf(format, args...)
	}
}

// end returns the first error, or an error if input remains.
func (r *reader) end() error {
	if r.err == nil && len(r.data) > 0 {
		r.fail("%d bytes after the last field", len(r.data))
	}
	return r.err
}

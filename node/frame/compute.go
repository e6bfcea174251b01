package frame

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"unicode/utf8"

	"consilium/protocol"
)

// This file has the wire format of the links of package programs, which carry interactive multi-party computations: a Hello, a
// Welcome in reply, and then Items. node/mpc/link.go explains the acknowledgements and retransmission.

const (
	// MaxBody is the longest body of one message of a computation, in bytes.
	MaxBody = 64 << 20
	// MaxName is the longest name of a computation, in bytes.
	MaxName = 128
	// MaxDepth is the largest encoded depth, the length of a message's causal chain. A larger one is sent as MaxDepth.
	MaxDepth = 1<<31 - 1

	maxNumber       = 1<<62 - 1 // of a run's ID and its count; an ID shares a uint64 with the two bits of Kind
	firstBodyBuffer = 256 << 10 // bytes allocated for a body at first; the buffer doubles as more arrives
)

// Hello opens a stream of computations. It names the federation, and the sender's incarnation: a random number that a process draws
// when it starts, by which peers detect a restart.
type Hello struct {
	Roster      protocol.Hash
	Incarnation uint64
}

// Encode returns the canonical encoding of h.
func (h Hello) Encode() []byte {
	return binary.BigEndian.AppendUint64(append([]byte{}, h.Roster[:]...), h.Incarnation)
}

// DecodeHello is the inverse of Encode, and accepts nothing else.
func DecodeHello(data []byte) (h Hello, err error) {
	if len(data) != len(h.Roster)+8 {
		return h, fmt.Errorf("decode hello: it has %d bytes instead of %d", len(data), len(h.Roster)+8)
	}
	copy(h.Roster[:], data)
	if h.Incarnation = binary.BigEndian.Uint64(data[len(h.Roster):]); h.Incarnation == 0 {
		return h, fmt.Errorf("decode hello: the incarnation must not be 0")
	}
	return h, nil
}

// Welcome answers a Hello. It has the receiver's incarnation, and the number of the first item that the receiver lacks from the
// sender's incarnation, where the sender resumes.
type Welcome struct {
	Incarnation uint64
	Next        uint64
}

// Encode returns the canonical encoding of w.
func (w Welcome) Encode() []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, w.Incarnation), w.Next)
}

// DecodeWelcome is the inverse of Encode, and accepts nothing else.
func DecodeWelcome(data []byte) (w Welcome, err error) {
	if len(data) != 16 {
		return w, fmt.Errorf("decode welcome: it has %d bytes instead of 16", len(data))
	}
	w.Incarnation = binary.BigEndian.Uint64(data)
	w.Next = binary.BigEndian.Uint64(data[8:])
	if w.Incarnation == 0 {
		return w, fmt.Errorf("decode welcome: the incarnation must not be 0")
	}
	return w, nil
}

// Kind says what an item of a computation's stream is.
type Kind uint8

// The kinds of items.
const (
	Begin   Kind = iota // a run of a computation gets a number on this link
	Message             // from the sender's program to the receiver's
	End                 // the sender's part is over
	kinds
)

// Item is one element of a stream of computations. Its sequence number is not sent: it is its position on the link, from 0.
type Item struct {
	Kind Kind
	ID   uint64 // of the run on this link, from 1

	Name         string  // Begin: of the computation, 1…MaxName bytes of UTF-8
	Run          uint64  // Begin: which run of that name, from 1
	Incarnations [8]byte // Begin: a digest of all parties' incarnations

	Depth int    // Message: 0…MaxDepth
	Body  []byte // Message: at most MaxBody bytes

	Ending uint64 // End: 0 finished, 1 gave up, 1+p party p restarted
}

// AppendHead appends the encoding of the item without its body, which follows.
func (i Item) AppendHead(b []byte) []byte {
	// The first varint has the kind in its two lowest bits, and the ID above them.
	b = binary.AppendUvarint(b, i.ID<<2|uint64(i.Kind))
	switch i.Kind {
	case Begin:
		b = binary.AppendUvarint(b, i.Run)
		b = append(b, i.Incarnations[:]...)
		b = binary.AppendUvarint(b, uint64(len(i.Name)))
		b = append(b, i.Name...)
	case Message:
		b = binary.AppendUvarint(b, uint64(min(i.Depth, MaxDepth)))
		b = binary.AppendUvarint(b, uint64(len(i.Body)))
	case End:
		b = binary.AppendUvarint(b, i.Ending)
	}
	return b
}

// ReadItem reads one item. A body's buffer grows with the bytes that arrive, so that a peer cannot exhaust memory by announcing a
// length. The error is that of r, io.EOF between two items, or a *FormError.
func ReadItem(r *bufio.Reader) (i Item, err error) {
	head, err := readNumber(r, maxNumber<<2|3)
	if err != nil {
		return i, err
	}
	i.Kind = Kind(head & 3)
	i.ID = head >> 2
	if i.Kind >= kinds || i.ID == 0 {
		return i, &FormError{fmt.Sprintf("an item has the kind %d and the ID %d, and needs a kind below 3 and an ID from 1", i.Kind, i.ID)}
	}

	switch i.Kind {
	case Begin:
		err = i.readBegin(r)
	case Message:
		err = i.readMessage(r)
	case End:
		i.Ending, err = readNumber(r, protocol.MaxParties+1)
	}
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return i, err
}

func (i *Item) readBegin(r *bufio.Reader) (err error) {
	if i.Run, err = readNumber(r, maxNumber); err != nil {
		return err
	}
	if _, err := io.ReadFull(r, i.Incarnations[:]); err != nil {
		return err
	}

	length, err := readNumber(r, MaxName)
	if err != nil {
		return err
	}
	name := make([]byte, length)
	if _, err := io.ReadFull(r, name); err != nil {
		return err
	}
	if i.Name = string(name); i.Run == 0 || CheckName(i.Name) != nil {
		return &FormError{fmt.Sprintf("run %d begins, and needs a number from 1 and a name of 1 to %d bytes of UTF-8", i.Run, MaxName)}
	}
	return nil
}

func (i *Item) readMessage(r *bufio.Reader) error {
	depth, err := readNumber(r, MaxDepth)
	if err != nil {
		return err
	}
	length, err := readNumber(r, MaxBody)
	if err != nil {
		return err
	}

	i.Depth = int(depth)
	i.Body = make([]byte, min(length, firstBodyBuffer))
	for at := 0; ; {
		n, err := io.ReadFull(r, i.Body[at:])
		if err != nil {
			return err
		}
		if at += n; uint64(at) == length {
			return nil
		}
		longer := make([]byte, min(length, 2*uint64(at)))
		copy(longer, i.Body)
		i.Body = longer
	}
}

// CheckName validates the name of a computation.
func CheckName(name string) error {
	if name == "" || len(name) > MaxName || !utf8.ValidString(name) {
		return fmt.Errorf("computation %q: a name must be 1 to %d bytes of UTF-8", name, MaxName)
	}
	return nil
}

// FormError reports a malformed item, as opposed to a broken stream.
type FormError struct{ Why string }

func (e *FormError) Error() string { return "decode: " + e.Why }

// readNumber reads an unsigned varint of at most limit. Unlike binary.ReadUvarint, it accepts only the shortest encoding.
func readNumber(r io.ByteReader, limit uint64) (uint64, error) {
	var v uint64
	for shift := 0; ; shift += 7 {
		b, err := r.ReadByte()
		if err != nil {
			if shift > 0 && err == io.EOF {
				err = io.ErrUnexpectedEOF
			}
			return 0, err
		}

		// The tenth byte has room for only one bit of a uint64, and a final zero byte would be padding.
		if shift == 63 && b > 1 || b == 0 && shift > 0 {
			return 0, &FormError{"a number is padded, or has more than 64 bits"}
		}
		v |= uint64(b&0x7f) << shift
		if b < 0x80 {
			break
		}
	}
	if v > limit {
		return 0, &FormError{fmt.Sprintf("a number is %d where at most %d is allowed", v, limit)}
	}
	return v, nil
}

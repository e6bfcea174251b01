package protocol

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

// MaxMessage limits an encoded message, so that it fits into a gossip message.
const MaxMessage = 224 << 10

// Message is a payload that a hospital has signed for one slot of one round.
type Message struct {
	Round       uint64
	Description Hash // of the round, as the sender describes it
	Slot        Slot
	From        Party
	Payload     []byte
	Signature   []byte

	hash     *Hash     // of Payload, computed once: payloads never change
	outline  *outline  // sent instead of Payload
	original *original // nil unless it was signed in this process
}

// For returns the single recipient of a private message, or 0 for a broadcast. Only the first transmission of a box is private. A
// retransmitted box is broadcast so that others can relay it, since the direct link may be broken or the dealer may soon drop out.
func (m Message) For() Party {
	if s := m.Slot; s.Phase == Deal && s.Step == stepBox && s.View == 0 {
		return s.Subject
	}
	return 0
}

func (m *Message) payloadHash() Hash {
	if m.outline != nil {
		return m.outline.payload
	}
	if m.hash == nil {
		h := Digest("consilium/payload/1", m.Payload)
		m.hash = &h
	}
	return *m.hash
}

// signedBytes returns what a signature covers: domain, federation, epoch, round, description, slot, sender and payload hash.
func (m *Message) signedBytes(federation string, epoch uint64) []byte {
	if o := m.original; m.isOriginal() && o.federation == federation && o.epoch == epoch {
		return o.signed[:]
	}

	payload := m.payloadHash()
	position := make([]byte, 0, 32)
	position = binary.BigEndian.AppendUint64(position, epoch)
	position = binary.BigEndian.AppendUint64(position, m.Round)
	position = appendSlot(position, m.Slot)
	position = m.From.Append(position)
	signed := Digest("consilium/message/1", []byte(federation), position, m.Description[:], payload[:])
	return signed[:]
}

func appendSlot(dst []byte, s Slot) []byte {
	dst = append(dst, uint8(s.Phase))
	dst = binary.BigEndian.AppendUint32(dst, s.View)
	dst = append(dst, s.Step)
	return s.Subject.Append(dst)
}

// envelopeSize is the size of an encoded message without its payload.
// The terms are round, description, slot (phase, view, step, subject), sender, length of the payload, and signature.
const envelopeSize = 8 + 32 + (1 + 4 + 1 + 2) + 2 + 4 + SignatureSize

// Size returns the length of the encoding of m.
func (m Message) Size() int {
	if m.outline != nil {
		return envelopeSize + len(m.outline.encode())
	}
	return envelopeSize + len(m.Payload)
}

// outlineFlag is set in the length field of a message that carries an outline instead of a payload.
const outlineFlag = 1 << 31

// Encode returns the canonical encoding of m.
func (m Message) Encode() []byte { return m.Append(make([]byte, 0, m.Size())) }

// Append appends the canonical encoding of m to b.
func (m Message) Append(b []byte) []byte {
	b = binary.BigEndian.AppendUint64(b, m.Round)
	b = append(b, m.Description[:]...)
	b = appendSlot(b, m.Slot)
	b = m.From.Append(b)

	if m.outline != nil {
		content := m.outline.encode()
		b = binary.BigEndian.AppendUint32(b, outlineFlag|uint32(len(content)))
		b = append(b, content...)
	} else {
		b = appendBytes(b, m.Payload)
	}
	return append(b, m.Signature...)
}

// DecodeMessage is the inverse of Encode, and accepts nothing else. It does not verify the signature.
func DecodeMessage(data []byte) (Message, error) {
	if len(data) > MaxMessage {
		return Message{}, fmt.Errorf("decode message: %d bytes, at most %d", len(data), MaxMessage)
	}

	r := reader{data: data}
	m := Message{
		Round:       r.uint64(),
		Description: r.hash(),
		Slot: Slot{
			Phase:   Phase(r.uint8()),
			View:    r.uint32(),
			Step:    r.uint8(),
			Subject: r.party(),
		},
		From: r.party(),
	}

	length := r.uint32()
	m.Payload = r.take(int(length &^ outlineFlag))
	if length&outlineFlag != 0 {
		m.outline = r.outline(m.Slot, m.Payload)
		m.Payload = nil
	}
	m.Signature = r.take(SignatureSize)

	if err := r.end(); err != nil {
		return Message{}, fmt.Errorf("decode message: %w", err)
	}
	return m, nil
}

// isSame reports whether two messages have the same ID, without computing it.
func (m *Message) isSame(other *Message) bool {
	return m.From == other.From && m.Slot == other.Slot && bytes.Equal(m.Signature, other.Signature) &&
		m.payloadHash() == other.payloadHash()
}

// id returns the identifier by which anti-entropy refers to a message. It is the same for a message and its outline.
func (m *Message) id() (id messageID) {
	if m.isOriginal() {
		return m.original.id
	}

	payload := m.payloadHash()
	full := Digest("consilium/id/1", m.From.Append(appendSlot(nil, m.Slot)), payload[:], m.Signature)
	copy(id[:], full[:])
	return id
}

package protocol

import "bytes"

// original is a message as its sender has signed it, with what the sender has computed from it. A simulator passes messages in memory,
// so their recipients need not each hash and decode them again; they still verify the signature and validate the content. A copy that a
// fault has altered no longer matches its original ([Resigned] drops the payload's hash), and a message from a network has none.
//
// Nothing in an original may be modified, since all recipients share it.
type original struct {
	post
	federation string
	epoch      uint64
	signed     Hash // see Message.signedBytes
	content    any
}

// isOriginal reports whether m has an original, and equals it or is its outline.
func (m *Message) isOriginal() bool {
	if m.original == nil {
		return false
	}
	sent := &m.original.message
	return m.Round == sent.Round && m.Description == sent.Description && m.isSame(sent)
}

// decode returns the content of the payload, which the caller must not modify.
func (m *Message) decode() (any, error) {
	if o := m.original; o != nil && m.Slot == o.message.Slot && bytes.Equal(m.Payload, o.message.Payload) {
		return o.content, nil
	}
	return decodePayload(m.Slot, m.Payload)
}

package roster

import (
	"encoding/base64"
	"errors"
	"fmt"

	"golang.org/x/crypto/cryptobyte"
)

const linePrefix = "hna1-"

var errAltered = errors.New("this announcement was cut off or altered on its way: copy the whole line again, from " + linePrefix +
	" to its end")

// MoveLine returns a verified move as a line that people can send, for members that no connection reaches.
func MoveLine(m *Move) (string, error) {
	key, errKey := base64.StdEncoding.DecodeString(m.Key)
	signature, errSignature := base64.StdEncoding.DecodeString(m.Signature)

	var b cryptobyte.Builder
	b.AddUint64(m.Number)
	for _, field := range [][]byte{[]byte(m.Federation), key, signature} {
		b.AddUint8LengthPrefixed(func(b *cryptobyte.Builder) { b.AddBytes(field) })
	}
	for _, addresses := range [][]string{m.Instead, m.Addresses} {
		b.AddUint16LengthPrefixed(func(b *cryptobyte.Builder) {
			for _, a := range addresses {
				b.AddUint16LengthPrefixed(func(b *cryptobyte.Builder) { b.AddBytes([]byte(a)) })
			}
		})
	}

	data, err := b.Bytes()
	if err = errors.Join(errKey, errSignature, err); err != nil {
		return "", fmt.Errorf("encode the announcement: %w", err)
	}
	return EncodeArmor(linePrefix, data), nil
}

// ParseMoveLine reads a Line as people paste it. The caller must verify the move.
func ParseMoveLine(text string) (*Move, error) {
	data, err := DecodeArmor(linePrefix, text)
	if errors.Is(err, ErrNoPrefix) {
		return nil, errors.New("this is not an announcement of an address: that is one line that begins with " + linePrefix +
			", which `hospital-node address` prints at the hospital that has moved")
	}
	if err != nil {
		return nil, errAltered
	}

	m := &Move{}
	s := cryptobyte.String(data)
	var federation, key, signature cryptobyte.String
	ok := s.ReadUint64(&m.Number) && s.ReadUint8LengthPrefixed(&federation) && s.ReadUint8LengthPrefixed(&key) &&
		s.ReadUint8LengthPrefixed(&signature) && readAddresses(&s, &m.Instead) && readAddresses(&s, &m.Addresses)
	if !ok || !s.Empty() {
		return nil, errAltered
	}

	m.Federation = string(federation)
	m.Key = base64.StdEncoding.EncodeToString(key)
	m.Signature = base64.StdEncoding.EncodeToString(signature)
	return m, nil
}

func readAddresses(s *cryptobyte.String, addresses *[]string) bool {
	var list, address cryptobyte.String
	if !s.ReadUint16LengthPrefixed(&list) {
		return false
	}

	*addresses = []string{}
	for !list.Empty() {
		if !list.ReadUint16LengthPrefixed(&address) {
			return false
		}
		*addresses = append(*addresses, string(address))
	}
	return true
}

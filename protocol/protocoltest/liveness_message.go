package protocoltest

import (
	"bytes"

	"golang.org/x/crypto/cryptobyte"

	"consilium/protocol"
)

// This file reads what the oracle needs of a message. A malformed payload, which only a Byzantine hospital sends, yields a partial set.

func isAgreement(m protocol.Message, step uint8) bool {
	return (m.Slot.Phase == protocol.Agree || m.Slot.Phase == protocol.Mask) && m.Slot.Step == step
}

func isPrevoteForSet(m protocol.Message) bool {
	if !isAgreement(m, stepPrevote) {
		return false
	}

	var none protocol.Hash
	empty := protocol.Digest("consilium/set/1", m.Description[:], make([]byte, 4)) // no holders and no deals
	return !bytes.Equal(m.Payload, none[:]) && !bytes.Equal(m.Payload, empty[:])
}

func attestedDealers(m protocol.Message) protocol.Set {
	if len(m.Payload) == 0 {
		return outlinedDealers(m)
	}

	payload := cryptobyte.String(m.Payload)
	return readParties(&payload, len(protocol.Hash{}))
}

// outlinedDealers reads an attestation as nodes broadcast it. In place of a payload, its encoding has a hash and a bitmap of the dealers.
func outlinedDealers(m protocol.Message) (dealers protocol.Set) {
	header := protocol.Message{Slot: m.Slot}.Encode()
	encoded := cryptobyte.String(m.Encode())
	var bitmap cryptobyte.String
	if !encoded.Skip(len(header)+len(protocol.Hash{})) || !encoded.ReadUint8LengthPrefixed(&bitmap) {
		return dealers
	}

	for p := 1; p < 8*len(bitmap) && p <= protocol.MaxParties; p++ {
		if bitmap[p/8]>>(p%8)&1 == 1 {
			dealers.Add(protocol.Party(p))
		}
	}
	return dealers
}

func proposedSet(m protocol.Message) protocol.Set {
	payload := cryptobyte.String(m.Payload)
	payload.Skip(8)          // the valid view, and the length of the choice
	readParties(&payload, 0) // its holders
	return readParties(&payload, len(protocol.Hash{}))
}

// readParties reads a list of hospitals, each of which is followed by that many bytes.
func readParties(s *cryptobyte.String, skip int) (set protocol.Set) {
	var count, party uint16
	s.ReadUint16(&count)
	for ; count > 0 && s.ReadUint16(&party) && s.Skip(skip) && 1 <= party && party <= protocol.MaxParties; count-- {
		set.Add(protocol.Party(party))
	}
	return set
}

package ratchet

import (
	"bytes"
	"encoding/binary"
	"slices"

	"consilium/protocol"
)

// A KEM's key is extended by a table with an entry for each party, the table's length in two bytes, and extensionMark. The entries of a
// public key are tags, and those of a private key are round keys. The entry of a party without a chain is zero.
const extensionMark = "ratchet1"

// extend appends a table to a key.
func extend(key, table []byte) []byte {
	return slices.Concat(key, table, binary.BigEndian.AppendUint16(nil, uint16(len(table))), []byte(extensionMark))
}

// split undoes extend. The table is empty if the key has no well-formed extension.
func split(extended []byte) (key, table []byte) {
	rest, marked := bytes.CutSuffix(extended, []byte(extensionMark))
	end := len(rest) - 2
	if !marked || end < 0 {
		return extended, nil
	}

	start := end - int(binary.BigEndian.Uint16(rest[end:]))
	if start < 0 {
		return extended, nil
	}
	return rest[:start], rest[start:end]
}

// entry returns a party's entry of the given size, or nil if the table has none.
func entry(table []byte, p protocol.Party, size int) []byte {
	end := int(p) * size
	if p == 0 || end > len(table) {
		return nil
	}
	return table[end-size : end]
}

// KEMKey returns a key without its extension.
func KEMKey(extended []byte) []byte {
	key, _ := split(extended)
	return key
}

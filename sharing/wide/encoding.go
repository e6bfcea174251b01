package wide

import (
	"encoding/binary"
	"fmt"
)

// Size is the length of an encoded element in bytes.
const Size = 16

// Append appends the canonical encoding of v to dst: 16 little-endian bytes for each element.
func Append(dst []byte, v []Element) []byte {
	for _, e := range v {
		dst = binary.LittleEndian.AppendUint64(dst, e.Lo)
		dst = binary.LittleEndian.AppendUint64(dst, e.Hi)
	}
	return dst
}

// Decode fills dst from its canonical encoding. It rejects any other length, and any number that is not below p.
func Decode(dst []Element, data []byte) error {
	if len(data) != Size*len(dst) {
		return fmt.Errorf("decode shares: %d bytes are not %d elements of %d bytes", len(data), len(dst), Size)
	}

	for i := range dst {
		e := Element{binary.LittleEndian.Uint64(data[Size*i:]), binary.LittleEndian.Uint64(data[Size*i+8:])}
		if e.Hi > primeHi || e.Hi == primeHi && e.Lo == 1<<64-1 {
			return fmt.Errorf("decode shares: element %d is not below 2^127-1", i)
		}
		dst[i] = e
	}
	return nil
}

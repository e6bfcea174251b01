package identity

import (
	"bytes"
	"encoding/hex"
	"testing"

	"consilium/internal/test/require"
)

// A key that CheckKey accepts and the library rejects would stop every honest dealer, and the reverse would blame an honest owner.
func TestCheckKeyAgreesWithTheLibrary(t *testing.T) {
	_, public, err := Sealer{}.NewKey()
	require.NoError(t, err)

	compare := func(offset int, patch []byte) (rejected bool) {
		key := bytes.Clone(public)
		copy(key[offset:], patch)
		checked := Sealer{}.CheckKey(key)
		if _, _, sealed := (Sealer{}).Seal(key, nil); (checked == nil) != (sealed == nil) {
			t.Errorf("%x at byte %d: CheckKey says %v, and the library %v", patch, offset, checked, sealed)
		}
		return checked != nil
	}

	// 3328 and 3329 as each coefficient of a pair, at both ends of the vector and in the seed
	for _, offset := range []int{0, vectorSize - 3, vectorSize} {
		for _, pair := range [][]byte{{0x00, 0x0d, 0xd0}, {0x01, 0x0d, 0x00}, {0x00, 0x10, 0xd0}} {
			compare(offset, pair)
		}
	}

	const pointOffset = publicKeySize - pointSize
	for text := range lowOrderPoints {
		for _, topBit := range []byte{0, 0x80} {
			point, _ := hex.DecodeString(text)
			point[pointSize-1] |= topBit
			if !compare(pointOffset, point) {
				t.Errorf("%x is accepted, want a rejection", point)
			}
		}
	}

	// The 19 encodings that are not reduced, and their neighbours
	for low := byte(0xeb); low != 0; low++ {
		compare(pointOffset, append([]byte{low}, bytes.Repeat([]byte{0xff}, pointSize-1)...))
	}
}

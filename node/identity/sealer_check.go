package identity

import (
	"crypto/mlkem"
	"encoding/hex"
	"errors"
	"fmt"

	"consilium/node/driver/ratchet"
)

// A hybrid public key is an encapsulation key of ML-KEM, which is a vector and a seed, followed by a point of X25519.
const (
	pointSize     = 32
	vectorSize    = mlkem.EncapsulationKeySize768 - 32
	publicKeySize = mlkem.EncapsulationKeySize768 + pointSize

	mlkemModulus = 3329
)

// lowOrderPoints has the encodings, without the ignored top bit, of the points whose shared secret is zero (RFC 9180, section 7.1.4):
// 0, 1, the two of order 8, p−1, and p and p+1, which are reduced to 0 and 1.
var lowOrderPoints = map[string]bool{
	"0000000000000000000000000000000000000000000000000000000000000000": true,
	"0100000000000000000000000000000000000000000000000000000000000000": true,
	"e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800": true,
	"5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157": true,
	"ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f": true,
	"edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f": true,
	"eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f": true,
}

// CheckKey returns an error for a public key that Seal would reject. It examines the encoding, because every hospital checks every key
// in every round, and a trial exchange would cost a third of a real one.
func (Sealer) CheckKey(public []byte) error {
	public = ratchet.KEMKey(public)
	if len(public) != publicKeySize {
		return fmt.Errorf("a public key has %d bytes instead of %d", len(public), publicKeySize)
	}

	// The modulus check of FIPS 203, section 7.2. Three bytes hold two coefficients.
	for b := public[:vectorSize]; len(b) > 0; b = b[3:] {
		pair := uint32(b[0]) | uint32(b[1])<<8 | uint32(b[2])<<16
		if pair&0xfff >= mlkemModulus || pair>>12 >= mlkemModulus {
			return errors.New("a coefficient of the ML-KEM key is not reduced")
		}
	}

	point := [pointSize]byte(public[publicKeySize-pointSize:])
	point[pointSize-1] &= 0x7f
	if lowOrderPoints[hex.EncodeToString(point[:])] {
		return errors.New("the X25519 key is a point of low order")
	}
	return nil
}

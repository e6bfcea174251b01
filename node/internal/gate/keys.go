package gate

import (
	"crypto/ecdh"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/binary"
	"errors"
	"fmt"
	"math/big"
	"slices"
)

// Keys holds the secret that one hospital shares with each of the others.
type Keys struct {
	self   int
	shared [][]byte // by the other's number, less one
}

// NewKeys derives pairwise secrets by X25519 from the hospitals' identities, which are converted as in RFC 7748, section 4.1.
// members has the public keys in the order of the roster, and context names the study.
func NewKeys(identity ed25519.PrivateKey, members []ed25519.PublicKey, context []byte) (*Keys, error) {
	k := &Keys{self: 1 + slices.IndexFunc(members, func(m ed25519.PublicKey) bool { return m.Equal(identity.Public()) })}
	if k.self == 0 {
		return nil, errors.New("this hospital's key is not in the roster")
	}

	scalar := sha512.Sum512(identity.Seed())
	private, err := ecdh.X25519().NewPrivateKey(scalar[:32])
	if err != nil {
		return nil, err
	}

	for i, member := range members {
		public, err := ecdh.X25519().NewPublicKey(montgomery(member))
		var point []byte
		if err == nil {
			point, err = private.ECDH(public)
		}
		if err != nil {
			return nil, fmt.Errorf("agree on a key with hospital %d: %w", i+1, err)
		}

		mac := hmac.New(sha256.New, point)
		mac.Write(slices.Concat([]byte("consilium/gate/1"), context))
		k.shared = append(k.shared, mac.Sum(nil))
	}
	return k, nil
}

// PublicPads returns the keys of a hospital that has no identity. Its pads are public, so a gate then hides nothing from somebody
// who sees the sum.
func PublicPads(self, parties int) *Keys { return &Keys{self: self, shared: make([][]byte, parties)} }

// montgomery maps a public Ed25519 key to Curve25519: u = (1+y)/(1−y).
func montgomery(key ed25519.PublicKey) []byte {
	one := big.NewInt(1)
	prime := new(big.Int).Sub(new(big.Int).Lsh(one, 255), big.NewInt(19))

	encoded := slices.Clone(key)
	slices.Reverse(encoded)
	y := new(big.Int).SetBytes(encoded)
	y.SetBit(y, 255, 0) // the sign of x

	u := new(big.Int).Sub(one, y)
	u.Exp(u.Mod(u, prime), new(big.Int).Sub(prime, big.NewInt(2)), prime)
	u.Mul(u, y.Add(y, one)).Mod(u, prime)

	out := u.FillBytes(make([]byte, 32))
	slices.Reverse(out)
	return out
}

// pad returns the pad of the dealer's share for the holder. One of the two is this hospital.
func (k *Keys) pad(label string, dealer, holder int) (pad [len(seed{})]uint64) {
	mac := hmac.New(sha256.New, k.shared[dealer+holder-k.self-1])
	fmt.Fprintf(mac, "%d %d %s", dealer, holder, label)

	stream := mac.Sum(nil)
	for i := range pad {
		pad[i] = binary.LittleEndian.Uint64(stream[8*i:])
	}
	return pad
}

package protocoltest

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"consilium/protocol"
)

// standInSigner is a fast, deterministic fake whose signatures are unkeyed hashes of the real length. It detects corruption but not
// forgery, which no simulated hospital attempts.
type standInSigner struct{ self protocol.Party }

func (s standInSigner) Sign(message []byte) []byte { return standInSignature(s.self, message) }

func (s standInSigner) Verify(from protocol.Party, message, signature []byte) bool {
	return string(signature) == string(standInSignature(from, message))
}

func standInSignature(p protocol.Party, message []byte) []byte {
	d := sha256.New()
	d.Write(binary.BigEndian.AppendUint16([]byte("stand-in signature"), uint16(p)))
	d.Write(message)
	// Zeros pad the hash at the front. The simulator identifies a message by the last 32 bytes of its signature.
	return d.Sum(append(make([]byte, 0, protocol.SignatureSize), make([]byte, protocol.SignatureSize-sha256.Size)...))
}

// echoSigner is the fake of rehearsals, which hashes nothing. A round signs only digests, so the signer's number and the digest itself fit
// into a signature.
type echoSigner struct{ self protocol.Party }

func (s echoSigner) Sign(digest []byte) []byte {
	signature := echoSignature(s.self, digest)
	return signature[:]
}

func (echoSigner) Verify(from protocol.Party, digest, signature []byte) bool {
	want := echoSignature(from, digest)
	return string(signature) == string(want[:])
}

func echoSignature(p protocol.Party, digest []byte) (signature [protocol.SignatureSize]byte) {
	binary.BigEndian.PutUint16(signature[:], uint16(p))
	copy(signature[len(signature)-sha256.Size:], digest)
	return signature
}

// Sizes of X25519+ML-KEM-768 keys and encapsulations (crypto/hpke).
const (
	publicKeySize     = 1216
	encapsulationSize = 1120
)

// standInSealer is a fast, deterministic fake KEM with the sizes of the real one. It provides no secrecy.
type standInSealer struct{ random *random }

func (s standInSealer) NewKey() (private, public []byte, err error) {
	private = make([]byte, 32)
	s.random.Read(private)
	public = make([]byte, publicKeySize)
	copy(public, standInPublic(private))
	return private, public, nil
}

// standInPublic returns the beginning of a public key. The rest is zeros.
func standInPublic(private []byte) []byte {
	h := sha256.Sum256(append([]byte("stand-in public key"), private...))
	return h[:]
}

func (s standInSealer) CheckKey(public []byte) error {
	if len(public) != publicKeySize {
		return fmt.Errorf("public key of %d bytes", len(public))
	}
	return nil
}

func (s standInSealer) Seal(public, info []byte) (encapsulation, key []byte, err error) {
	if err := s.CheckKey(public); err != nil {
		return nil, nil, err
	}
	encapsulation = make([]byte, encapsulationSize)
	s.random.Read(encapsulation[:32])
	return encapsulation, standInKey(public, encapsulation, info), nil
}

func (s standInSealer) Open(private, encapsulation, info []byte) ([]byte, error) {
	if len(encapsulation) != encapsulationSize {
		return nil, fmt.Errorf("encapsulation of %d bytes", len(encapsulation))
	}
	return standInKey(standInPublic(private), encapsulation, info), nil
}

func standInKey(public, encapsulation, info []byte) []byte {
	d := sha256.New()
	d.Write(public[:32])
	d.Write(encapsulation[:32])
	d.Write(info)
	return d.Sum(nil)
}

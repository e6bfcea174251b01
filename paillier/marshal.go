package paillier

import (
	"encoding/json"
	"errors"
	"fmt"
)

// This file implements the standard library's marshalling interfaces for public values. PrivateKey, KeyShare and Witness have none,
// because loggers use these interfaces too.

// MarshalBinary returns the output of [PublicKey.Encode].
func (k PublicKey) MarshalBinary() ([]byte, error) {
	if k.n == nil {
		return nil, errEmptyKey
	}
	return k.Encode(), nil
}

// UnmarshalBinary decodes the output of [PublicKey.Encode], and checks N as [NewPublicKey] does with [MinBits].
// Ciphertexts, encryptors and other keys that were made with k keep the former key. It refuses to replace the PublicKey within a
// [ThresholdKey], whose other parts would no longer fit.
func (k *PublicKey) UnmarshalBinary(data []byte) error {
	decoded, rest, err := decodePublicKey(data, MinBits)
	if err != nil {
		return err
	}
	if len(rest) > 0 {
		return fmt.Errorf("open public key: %d bytes follow N; a threshold key must be decoded as a ThresholdKey", len(rest))
	}

	switch {
	case k.pinned != k:
		*k = *decoded
	case !k.Equal(decoded):
		return errors.New("open public key: the receiver is part of another threshold key; decode into a new PublicKey")
	}
	return nil
}

// MarshalJSON returns the output of [PublicKey.Encode] as a string in base64.
func (k PublicKey) MarshalJSON() ([]byte, error) {
	if k.n == nil {
		return []byte(emptyObject), nil
	}
	return json.Marshal(k.Encode())
}

// UnmarshalJSON decodes the output of [PublicKey.MarshalJSON], with the checks of [PublicKey.UnmarshalBinary].
func (k *PublicKey) UnmarshalJSON(text []byte) error { return unmarshalJSON(text, k.UnmarshalBinary) }

// MarshalBinary returns the output of [ThresholdKey.Encode].
func (k ThresholdKey) MarshalBinary() ([]byte, error) {
	if k.holders == 0 {
		return nil, errEmptyKey
	}
	return k.Encode(), nil
}

// UnmarshalBinary is [DecodeThresholdKey] with [MinBits].
func (k *ThresholdKey) UnmarshalBinary(data []byte) error {
	decoded, err := DecodeThresholdKey(data, MinBits)
	if err != nil {
		return err
	}

	*k = *decoded
	return nil
}

// MarshalJSON returns the output of [ThresholdKey.Encode] as a string in base64.
func (k ThresholdKey) MarshalJSON() ([]byte, error) {
	if k.holders == 0 {
		return []byte(emptyObject), nil
	}
	return json.Marshal(k.Encode())
}

// UnmarshalJSON decodes the output of [ThresholdKey.MarshalJSON], with the checks of [ThresholdKey.UnmarshalBinary].
func (k *ThresholdKey) UnmarshalJSON(text []byte) error {
	return unmarshalJSON(text, k.UnmarshalBinary)
}

// MarshalJSON returns the output of [Ciphertexts.Encode] as a string in base64. It does not include the key.
func (c Ciphertexts) MarshalJSON() ([]byte, error) {
	if c.key == nil {
		return []byte(emptyObject), nil
	}
	return json.Marshal(c.Encode())
}

// UnmarshalJSON replaces c by the output of [Ciphertexts.MarshalJSON]. Ciphertexts can only be checked against their key, so c must
// have one already, as the result of key.DecodeCiphertexts(nil) does. Alternatively, unmarshal into a []byte and pass that to
// [PublicKey.DecodeCiphertexts].
//
// After {} or null, c acts as the zero value, and can read further ciphertexts.
func (c *Ciphertexts) UnmarshalJSON(text []byte) error {
	key := c.decodingKey()
	if isEmptyJSON(text) {
		*c = Ciphertexts{formerKey: key}
		return nil
	}

	return unmarshalJSON(text, func(data []byte) error {
		if key == nil {
			return errNoKey
		}
		decoded, err := key.DecodeCiphertexts(data)
		if err != nil {
			return err
		}

		*c = *decoded
		return nil
	})
}

// emptyObject is the JSON of a zero value. Releases before 0.9.0 wrote it for every value, and documents with it must still open.
const emptyObject = "{}"

var (
	errEmptyKey = errors.New("the key is empty: generate or decode it first")
	errNoKey    = errors.New("open ciphertexts: their key is needed; read them as []byte, and pass those to PublicKey.DecodeCiphertexts")
)

// These errors are for the types that marshal as {}, and thus arrive empty.
var (
	errEmptyPartials = errors.New("the partial decryptions are empty; JSON does not carry them, so send them by Partials.Encode and " +
		"ThresholdKey.DecodePartials")
	errEmptyDecryptionProof = errors.New("the proof is empty; JSON does not carry it, so send it by ThresholdKey.EncodeDecryptionProof " +
		"and DecodeDecryptionProof")
	errEmptyPlaintextProof = errors.New("the proof is empty; JSON does not carry it, so send it by Encryptor.EncodePlaintextProof and " +
		"DecodePlaintextProof")
	errEmptyPacking = errors.New("the Packing is empty; JSON does not carry it, so send the arguments of NewPacking")
)

func (p *Partials) isEmpty() bool        { return p == nil || p.key == nil }
func (p *DecryptionProof) isEmpty() bool { return p == nil || p.response == nil }
func (p *PlaintextProof) isEmpty() bool  { return p == nil || p.message == nil }
func (p *Packing) isEmpty() bool         { return p == nil || p.lanes == 0 }

// isEmptyJSON reports whether a text is null or an object without fields.
func isEmptyJSON(text []byte) bool {
	var fields map[string]json.RawMessage
	return json.Unmarshal(text, &fields) == nil && len(fields) == 0
}

// unmarshalJSON hands the bytes of a string in base64 to decode. It does nothing for null and for an empty object.
func unmarshalJSON(text []byte, decode func([]byte) error) error {
	if isEmptyJSON(text) {
		return nil
	}

	var data []byte
	if err := json.Unmarshal(text, &data); err != nil {
		return fmt.Errorf("a Paillier key or ciphertext must be a string in base64: %w", err)
	}
	return decode(data)
}

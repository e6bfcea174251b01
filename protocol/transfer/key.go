package transfer

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"

	"consilium/sharing/wide"
)

// This file has the 128-bit strings of the OTs, and the hashes and the pseudorandom generator that are built from fixed-key AES.

// KeySize is the length of a key in bytes.
const KeySize = 16

// Key is a 128-bit string, such as an output of an OT.
type Key struct{ Lo, Hi uint64 }

func (k Key) xor(other Key) Key { return Key{k.Lo ^ other.Lo, k.Hi ^ other.Hi} }

// and returns k if mask is all ones, and zero if it is zero. Callers negate a bit to get such a mask, and so select without a branch.
func (k Key) and(mask uint64) Key { return Key{k.Lo & mask, k.Hi & mask} }

// AppendKeys appends keys to dst, KeySize bytes each.
func AppendKeys(dst []byte, keys ...Key) []byte {
	for _, k := range keys {
		dst = binary.LittleEndian.AppendUint64(dst, k.Lo)
		dst = binary.LittleEndian.AppendUint64(dst, k.Hi)
	}
	return dst
}

func keyAt(data []byte) Key {
	return Key{binary.LittleEndian.Uint64(data), binary.LittleEndian.Uint64(data[8:])}
}

// permutation is fixed-key AES, modelled as a random permutation π (Guo, Katz, Wang and Yu, "Efficient and secure multiparty
// computation from fixed-key block ciphers", S&P 2020). An adversary that evaluates it 2ᵗ times hits one of N keys with probability
// N·2^(t−128).
var permutation = func() cipher.Block {
	b, err := aes.NewCipher([]byte("consilium/move/1"))
	if err != nil {
		panic(err) // the length is right
	}
	return b
}()

// fixedKeyHash computes the correlation-robust hashes of that paper. It holds their buffers, which would otherwise be allocated for
// every hash.
type fixedKeyHash struct {
	block [KeySize]byte
	batch [batchSize * KeySize]byte
}

// batchSize is the maximum number of blocks in one call of encryptBatch.
const batchSize = 64

func (m *fixedKeyHash) permuted(k Key) Key {
	binary.LittleEndian.PutUint64(m.block[:], k.Lo)
	binary.LittleEndian.PutUint64(m.block[8:], k.Hi)
	permutation.Encrypt(m.block[:], m.block[:])
	return keyAt(m.block[:])
}

// hash returns π(π(x)⊕i)⊕π(x), the paper's tweakable circular correlation-robust hash (TMMO). Its outputs look independent even if
// an adversary chooses inputs that differ by an unknown offset, provided that no tweak i is reused.
func (m *fixedKeyHash) hash(x Key, i uint64) Key {
	x = m.permuted(x)
	return m.permuted(x.xor(Key{Lo: i})).xor(x)
}

// expand returns output i of the pseudorandom generator with seed k: π(k⊕i)⊕k⊕i, the correlation-robust hash MMO.
func (m *fixedKeyHash) expand(k Key, i uint64) Key {
	k = k.xor(Key{Lo: i})
	return m.permuted(k).xor(k)
}

// encryptBatch returns π(k⊕j) for count consecutive j from i, which the caller completes to outputs of expand. Separate buffers for
// the blocks let the processor pipeline the encryptions.
func (m *fixedKeyHash) encryptBatch(k Key, i uint64, count int) []byte {
	batch := m.batch[:count*KeySize]
	for at := 0; at < len(batch); at += KeySize {
		binary.LittleEndian.PutUint64(batch[at:], k.Lo^i)
		binary.LittleEndian.PutUint64(batch[at+8:], k.Hi)
		i++
	}

	for at := 0; at < len(batch); at += KeySize {
		permutation.Encrypt(batch[at:at+KeySize], batch[at:at+KeySize])
	}
	return batch
}

// element maps a key to a field element.
func (k Key) element() wide.Element { return wide.FromUint(k.Lo, k.Hi) }

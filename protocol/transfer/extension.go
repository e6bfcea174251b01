package transfer

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"fmt"
)

// This file implements IKNP OT extension (Ishai, Kilian, Nissim and Petrank, "Extending oblivious transfers efficiently", Crypto
// 2003). The extension's sender was the receiver of 128 base OTs, with choice bits s. For each base OT, the extension's receiver
// expands its two keys to columns t and t', and sends u = t ⊕ t' ⊕ x, where x is its vector of choices. The sender derives a matrix
// whose row i is qᵢ = tᵢ ⊕ xᵢ·s. Its keys are the hashes of qᵢ and qᵢ ⊕ s, and the receiver's is the hash of tᵢ.
//
// A receiver that used different choices in different columns could learn s. As a consistency check it sends R(x), and R(t) for
// every column, under a linear hash R that is derived from its message (Roy, "SoftSpokenOT", Crypto 2022, for the repetition code;
// figure 10 in the revised version of Keller, Orsini and Scholl, "Actively secure OT extension with optimal overhead", whose
// version of 2015 hashed rows and had a flawed proof). Each inconsistent column passes only if the receiver guesses a bit of s, so
// it learns k bits with probability 2⁻ᵏ and still lacks 128−k. An extra block of 128 random choices hides x in R(x).

// blockBits is the number of OTs in one block of the linear hash.
const blockBits = 128

// ErrTransfers is returned for a receiver's message that fails the consistency check.
var ErrTransfers = errors.New("transfers whose choices do not agree")

// Chooser is the receiver of an OT extension.
type Chooser struct {
	session []byte
	streams [baseTransfers][2]cipher.Stream
	hasher  fixedKeyHash
	count   uint64 // of transfers so far
}

// Offerer is the sender of an OT extension.
type Offerer struct {
	session []byte
	choices Key // s
	streams [baseTransfers]cipher.Stream
	hasher  fixedKeyHash
	count   uint64
}

// NewChooser returns a receiver, given both keys of 128 base OTs in which this party was the sender.
func NewChooser(pairs [][2]Key, session []byte) *Chooser {
	c := &Chooser{session: session}
	for i, pair := range pairs {
		c.streams[i] = [2]cipher.Stream{newStream(pair[0]), newStream(pair[1])}
	}
	return c
}

// NewOfferer returns a sender, given the choices and keys of 128 base OTs in which this party was the receiver.
func NewOfferer(choices Key, keys []Key, session []byte) *Offerer {
	o := &Offerer{session: session, choices: choices}
	for i, k := range keys {
		o.streams[i] = newStream(k)
	}
	return o
}

func newStream(k Key) cipher.Stream {
	b, err := aes.NewCipher(AppendKeys(nil, k))
	if err != nil {
		panic(err) // the length is right
	}
	return cipher.NewCTR(b, make([]byte, aes.BlockSize))
}

// blocks returns the length of a column for count OTs, in blocks, including the random one.
func blocks(count int) int { return (count+blockBits-1)/blockBits + 1 }

// ChoiceSize returns the length in bytes of the receiver's message for count OTs.
func ChoiceSize(count int) int {
	// The columns u, the hash R(x), and a hash R(t) for each column.
	return KeySize * (baseTransfers*blocks(count) + 1 + baseTransfers)
}

// Choose runs count OTs, whose choice bits are packed 128 to a Key, lowest bit first. hiding is 128 random bits. It returns the
// message for the sender and the chosen keys.
func (c *Chooser) Choose(choices []Key, count int, hiding Key) (message []byte, keys []Key) {
	rows, message := c.choose(choices, count, hiding)
	for i := range rows {
		rows[i] = c.hasher.hash(rows[i], c.count)
		c.count++
	}
	return message, rows
}

// choose returns the unhashed rows t, and the message: the columns u, then R(x) and each R(t).
func (c *Chooser) choose(choices []Key, count int, hiding Key) (rows []Key, message []byte) {
	x := AppendKeys(AppendKeys(nil, choices[:blocks(count)-1]...), hiding)
	columns := make([]byte, baseTransfers*len(x))
	message = make([]byte, baseTransfers*len(x), ChoiceSize(count))
	for i := range c.streams {
		column := columns[i*len(x) : (i+1)*len(x)]
		u := message[i*len(x) : (i+1)*len(x)]
		c.streams[i][0].XORKeyStream(column, column)
		c.streams[i][1].XORKeyStream(u, x)
		subtle.XORBytes(u, u, column)
	}

	h := newLinearHash(c.session, c.count, message, len(x))
	message = AppendKeys(message, h.sum(x))
	for i := range c.streams {
		message = AppendKeys(message, h.sum(columns[i*len(x):(i+1)*len(x)]))
	}

	return transposed(columns, len(x), count), message
}

// Offer processes the receiver's message and returns both keys of each OT, or ErrTransfers.
func (o *Offerer) Offer(message []byte, count int) ([][2]Key, error) {
	rows, err := o.offer(message, count)
	if err != nil {
		return nil, err
	}

	pairs := make([][2]Key, count)
	for i, q := range rows {
		pairs[i] = [2]Key{o.hasher.hash(q, o.count), o.hasher.hash(q.xor(o.choices), o.count)}
		o.count++
	}
	return pairs, nil
}

// offer runs the consistency check, in constant time with respect to s, and returns the unhashed rows q.
func (o *Offerer) offer(message []byte, count int) ([]Key, error) {
	if len(message) != ChoiceSize(count) {
		return nil, fmt.Errorf("decode transfers: %d bytes for %d, not %d", len(message), count, ChoiceSize(count))
	}

	size := KeySize * blocks(count)
	check := message[baseTransfers*size:]
	h := newLinearHash(o.session, o.count, message[:baseTransfers*size], size)
	choices := keyAt(check)
	columns := make([]byte, baseTransfers*size)

	var wrong Key
	masked := make([]byte, size)
	for i := range o.streams {
		column := columns[i*size : (i+1)*size]
		u := message[i*size : (i+1)*size]
		o.streams[i].XORKeyStream(column, column)
		clear(masked)
		subtle.ConstantTimeCopy(o.choices.bit(i), masked, u)
		subtle.XORBytes(column, column, masked)
		// The hash is linear, so an honest receiver's column satisfies R(q) = R(t) ⊕ sᵢ·R(x). The variable choices holds R(x).
		difference := h.sum(column).xor(keyAt(check[KeySize*(i+1):])).xor(choices.and(-uint64(o.choices.bit(i))))
		wrong.Lo |= difference.Lo
		wrong.Hi |= difference.Hi
	}

	if wrong != (Key{}) {
		return nil, ErrTransfers
	}
	return transposed(columns, size, count), nil
}

// linearHash is the universal hash R: the polynomial over GF(2¹²⁸) whose coefficients are a column's blocks, evaluated at a point
// that is derived from the receiver's columns (Fiat–Shamir). It is GHASH (NIST SP 800-38D, section 6.4), obtained as the AES-GCM
// tag of the column minus the tag of zeros. Two different columns of L blocks collide at no more than L+1 of the 2¹²⁸ points, and a
// random last block makes the hash uniform.
type linearHash struct {
	gcm   cipher.AEAD
	zeros Key
}

func newLinearHash(session []byte, at uint64, sent []byte, size int) *linearHash {
	h := sha256.New()
	h.Write([]byte("consilium/transfer/1 check"))
	h.Write(binary.BigEndian.AppendUint64(nil, uint64(len(session))))
	h.Write(session)
	h.Write(binary.BigEndian.AppendUint64(nil, at))
	h.Write(sent)

	b, err := aes.NewCipher(h.Sum(nil)[:16])
	if err != nil {
		panic(err) // the length is right
	}

	l := &linearHash{}
	if l.gcm, err = cipher.NewGCM(b); err != nil {
		panic(err) // AES has blocks of 16 bytes
	}

	l.zeros = l.sum(make([]byte, size))
	return l
}

func (l *linearHash) sum(column []byte) Key {
	var nonce [12]byte
	return keyAt(l.gcm.Seal(nil, nonce[:], nil, column)).xor(l.zeros)
}

// transposed returns the first count rows of a bit matrix that is stored as 128 columns of size bytes.
func transposed(columns []byte, size, count int) []Key {
	rows := make([]Key, (count+63)/64*64)
	for at := 0; at < len(rows); at += 64 {
		var low, high [64]uint64
		for i := range 64 {
			low[i] = binary.LittleEndian.Uint64(columns[i*size+at/8:])
			high[i] = binary.LittleEndian.Uint64(columns[(i+64)*size+at/8:])
		}
		transpose(&low)
		transpose(&high)

		for i := range 64 {
			rows[at+i] = Key{low[i], high[i]}
		}
	}
	return rows[:count]
}

// transpose transposes a 64×64 bit matrix by recursive block swaps (Warren, "Hacker's Delight", 7-3).
func transpose(m *[64]uint64) {
	mask := uint64(1<<32 - 1)
	for width := 32; width > 0; width >>= 1 {
		for i := 0; i < 64; i = (i + width + 1) &^ width {
			t := (m[i]>>width ^ m[i+width]) & mask
			m[i] ^= t << width
			m[i+width] ^= t
		}
		mask ^= mask << (width >> 1)
	}
}

package paillier

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/big"
	"slices"

	"consilium/internal/base/cores"
)

// Partials are one holder's partial decryptions c^(2·n!·f(i)) of a list of ciphertexts.
type Partials struct {
	key    *ThresholdKey
	holder int
	values batch
}

// PartialDecrypt returns a holder's partial decryptions of c, with one proof for all of them. The proof is bound to round and set,
// the hashes of the round's description and of the agreed set of contributors. A holder must decrypt only one set per round.
//
// It reads 32 bytes from random for the proof.
func (k *ThresholdKey) PartialDecrypt(random io.Reader, s *KeyShare, c *Ciphertexts, round, set []byte) (*Partials, *DecryptionProof,
	error) {
	return k.PartialDecryptContext(context.Background(), random, s, c, round, set)
}

// PartialDecryptContext is like [ThresholdKey.PartialDecrypt], but gives up within a few exponentiations when ctx ends.
func (k *ThresholdKey) PartialDecryptContext(ctx context.Context, random io.Reader, s *KeyShare, c *Ciphertexts,
	round, set []byte) (*Partials, *DecryptionProof, error) {
	if err := k.checkOwner(s); err != nil {
		return nil, nil, fmt.Errorf("decrypt partially: %w", err)
	}
	if !k.PublicKey.Equal(c.key) || c.Len() == 0 {
		return nil, nil, errors.New("decrypt partially: the ciphertexts are under another key, or there are none")
	}

	seed, err := read(random, 32)
	if err != nil {
		return nil, nil, fmt.Errorf("decrypt partially: %w", err)
	}
	p := k.partials(ctx, s, c)
	if err := ctx.Err(); err != nil {
		return nil, nil, fmt.Errorf("decrypt partially: %w", err)
	}
	return p, k.prove(seed, s, c, p, round, set), nil
}

// partials returns c^(2·n!·f(i)) for each ciphertext, in constant time. The result is incomplete if ctx has ended.
func (k *ThresholdKey) partials(ctx context.Context, s *KeyShare, c *Ciphertexts) *Partials {
	m := k.modulus
	exponent := mulSmall(s.value, 2*factorial(k.holders))

	out := m.newBatch(c.Len())
	from := c.values.split(lanes)
	to := out.split(lanes)
	cores.Each(len(to), func(i int) {
		if ctx.Err() == nil {
			m.kernel.Exp(to[i], from[i], [][]byte{exponent})
		}
	})
	return &Partials{k.clone(), s.holder, m.declassify(secretBatch(out))}
}

// DecodePartials decodes a holder's partial decryptions, with the checks of DecodeCiphertexts.
func (k *ThresholdKey) DecodePartials(holder int, data []byte) (*Partials, error) {
	if holder < 1 || holder > k.holders {
		return nil, fmt.Errorf("open partial decryptions: holder %d is not in 1…%d", holder, k.holders)
	}
	p := &Partials{key: k.clone(), holder: holder}
	if err := p.Extend(data); err != nil {
		return nil, err
	}
	return p, nil
}

// Extend decodes a chunk of whole partial decryptions and appends it. After an error p is unchanged.
func (p *Partials) Extend(chunk []byte) error {
	if p.isEmpty() {
		return fmt.Errorf("open partial decryptions: %w", errEmptyPartials)
	}

	values, err := p.key.modulus.decode(chunk)
	if err != nil {
		return fmt.Errorf("open partial decryptions from number %d on: %w", p.Len(), err)
	}
	p.values = p.key.modulus.join(p.values, values)
	return nil
}

// Holder returns the number of the holder, 1…n.
func (p *Partials) Holder() int { return p.holder }

// Len returns the number of partial decryptions.
func (p *Partials) Len() int { return p.values.len() }

// Append appends the canonical encoding of the partial decryptions [from, to) to dst, as big-endian numbers of CiphertextSize bytes
// each.
func (p *Partials) Append(dst []byte, from, to int) []byte {
	if p.isEmpty() {
		return dst
	}
	return p.key.modulus.appendTo(dst, p.values, from, to)
}

// Encode returns the canonical encoding of all partial decryptions, without the holder's number or the proof.
func (p *Partials) Encode() []byte { return p.Append(nil, 0, p.Len()) }

// Combine recovers the plaintexts from the partial decryptions of k distinct holders; if there are more, it uses the first k. The
// caller must first verify each with VerifyPartials. A wrong one causes wrong plaintexts, or an error that does not identify its
// holder.
//
// With the integers λ_i = n!·∏_(j≠i) j/(j−i), ∏ c_i^(2λ_i) = c^(4·n!²·f(0)) = 1 + 4·n!²·θ·m·N (Damgård, Jurik 2001, section 4.1).
func (k *ThresholdKey) Combine(partials []*Partials) ([]*big.Int, error) {
	if len(partials) < k.threshold {
		return nil, fmt.Errorf("combine: %d partial decryptions; %d are needed", len(partials), k.threshold)
	}

	partials = partials[:k.threshold]
	positive, negative, err := k.sortBySign(partials)
	if err != nil {
		return nil, fmt.Errorf("combine: %w", err)
	}

	m := k.modulus
	opened := m.powersVarTime(positive.bases, positive.exponents)
	if len(negative.bases) > 0 {
		opened = m.mulVarTime(opened, m.inverseVarTime(m.powersVarTime(negative.bases, negative.exponents)))
	}
	messages, err := m.logarithmsVarTime(opened)
	if err != nil {
		return nil, errors.New("combine: the partial decryptions do not fit together; verify each")
	}

	// Each logarithm is the plaintext times 4·(n!)²·θ, for n holders. Divide that factor out, modulo N.
	scale := new(big.Int).SetUint64(factorial(k.holders))
	scale.Mul(scale, scale)
	scale.Mul(scale.Lsh(scale, 2), k.theta)
	scale.ModInverse(scale.Mod(scale, k.n), k.n)
	for _, message := range messages {
		message.Mod(message.Mul(message, scale), k.n)
	}
	return messages, nil
}

// powers is the input of a multi-exponentiation: batches of bases, with one exponent per batch.
type powers struct {
	bases     []batch
	exponents []*big.Int
}

// sortBySign checks that the partial decryptions belong together, and separates them by the sign of their coefficient 2λ_i, so that
// one inversion suffices. The lowest holder's coefficient is always positive.
func (k *ThresholdKey) sortBySign(partials []*Partials) (positive, negative powers, err error) {
	holders := make([]int, len(partials))
	for i, p := range partials {
		switch {
		case p.isEmpty():
			return positive, negative, errEmptyPartials
		case p.key.digest != k.digest:
			return positive, negative, fmt.Errorf("holder %d decrypted under another key", p.holder)
		case p.Len() != partials[0].Len():
			return positive, negative, fmt.Errorf("holder %d decrypted %d ciphertexts, but holder %d decrypted %d",
				p.holder, p.Len(), partials[0].holder, partials[0].Len())
		}
		if slices.Contains(holders[:i], p.holder) {
			return positive, negative, fmt.Errorf("holder %d appears twice", p.holder)
		}
		holders[i] = p.holder
	}

	for i, p := range partials {
		exponent := lagrange(holders, i, k.holders)
		side := &positive
		if exponent.Sign() < 0 {
			side = &negative
		}
		side.bases = append(side.bases, p.values)
		side.exponents = append(side.exponents, exponent.Lsh(exponent.Abs(exponent), 1))
	}
	return positive, negative, nil
}

// lagrange returns λ_i = n!·∏_(j≠i) j/(j−i) for the i-th of the holders.
func lagrange(holders []int, i, n int) *big.Int {
	numerator := new(big.Int).SetUint64(factorial(n))
	denominator := big.NewInt(1)
	for j, holder := range holders {
		if j != i {
			numerator.Mul(numerator, big.NewInt(int64(holder)))
			denominator.Mul(denominator, big.NewInt(int64(holder-holders[i])))
		}
	}
	return numerator.Quo(numerator, denominator)
}

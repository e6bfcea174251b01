package paillier_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"testing"

	"consilium/internal/base/processor"
	"consilium/internal/test/require"
	"consilium/paillier"
	"consilium/paillier/internal/kernel"
)

// post is a hospital's message: ciphertexts or partial decryptions, and a proof.
type post struct{ numbers, proof []byte }

// BenchmarkRound runs all cryptography of one hospital in a round, in which a majority decrypts. The hospital encrypts and proves,
// checks the others, adds, decrypts partially and proves, checks the other openings, and combines. Encodings are included. As in
// package protocol, the ciphertexts are added up once for each of the last two steps.
//
// ms/round is the fastest round. ms/mean is the mean of all rounds with a fresh key, and includes building the table of V.
func BenchmarkRound(b *testing.B) {
	for _, shape := range []struct{ bits, holders, ciphertexts int }{
		{1024, 3, 1}, {2048, 3, 1}, {2048, 3, 64}, {3072, 3, 1}, {3072, 4, 5}, {3072, 10, 5},
	} {
		for _, name := range kernel.Kernels() {
			title := fmt.Sprintf("bits=%d/holders=%d/ciphertexts=%d/kernel=%s", shape.bits, shape.holders, shape.ciphertexts, name)
			b.Run(title, func(b *testing.B) {
				choose(b, name)
				h := &hospital{newSetting(b, shape.bits, shape.holders, shape.holders/2+1, shape.ciphertexts), b}
				h.measure()
			})
		}
	}
}

// hospital is holder 1.
type hospital struct {
	*setting
	b *testing.B
}

func (h *hospital) measure() {
	var deals, openings []post
	for range h.key.Holders() {
		deals = append(deals, h.deal())
	}
	for share := 1; share < h.key.Threshold(); share++ {
		openings = append(openings, h.open(h.sum(deals), share))
	}

	var err error
	h.key, err = paillier.DecodeThresholdKey(h.key.Encode(), paillier.InsecureTestBits)
	require.NoError(h.b, err)

	start := processor.Time()
	best := each(h.b, 1, func() error { h.round(deals, openings); return nil })
	h.b.ReportMetric(best/1e6, "ms/round")
	h.b.ReportMetric(float64(processor.Time()-start)/1e6/float64(h.b.N), "ms/mean")
}

// round makes a deal, and continues with those to which the openings belong.
func (h *hospital) round(deals, openings []post) {
	h.deal()
	for _, d := range deals[1:] {
		proof, err := h.encryptor.DecodePlaintextProof(d.proof)
		require.NoError(h.b, err)
		require.NoError(h.b, h.encryptor.VerifyPlaintexts(h.ciphertexts(d), proof, nil))
	}
	own, _, err := h.key.PartialDecrypt(rand.Reader, h.shares[0], h.sum(deals), nil, nil)
	require.NoError(h.b, err)

	others := make([]*paillier.Partials, len(openings))
	proofs := make([]*paillier.DecryptionProof, len(openings))
	for i, opening := range openings {
		others[i], err = h.key.DecodePartials(i+2, opening.numbers)
		require.NoError(h.b, err)
		proofs[i], err = h.key.DecodeDecryptionProof(opening.proof)
		require.NoError(h.b, err)
	}
	require.NoError(h.b, errors.Join(h.key.VerifyAllPartials(h.sum(deals), others, proofs, nil, nil)...))
	require.NoError(h.b, last(h.key.Combine(append(others, own))))
}

func (h *hospital) deal() post {
	c, w, err := h.encryptor.Encrypt(rand.Reader, h.messages)
	require.NoError(h.b, err)
	proof, err := h.encryptor.ProvePlaintexts(rand.Reader, c, w, nil)
	require.NoError(h.b, err)
	return post{c.Encode(), h.encryptor.EncodePlaintextProof(proof)}
}

func (h *hospital) open(sum *paillier.Ciphertexts, share int) post {
	p, proof, err := h.key.PartialDecrypt(rand.Reader, h.shares[share], sum, nil, nil)
	require.NoError(h.b, err)
	return post{p.Encode(), h.key.EncodeDecryptionProof(proof)}
}

func (h *hospital) ciphertexts(d post) *paillier.Ciphertexts {
	c, err := h.key.DecodeCiphertexts(d.numbers)
	require.NoError(h.b, err)
	return c
}

func (h *hospital) sum(deals []post) *paillier.Ciphertexts {
	sum := h.ciphertexts(deals[0])
	for _, d := range deals[1:] {
		require.NoError(h.b, sum.AddTo(h.ciphertexts(d)))
	}
	return sum
}

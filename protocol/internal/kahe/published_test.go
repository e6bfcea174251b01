package kahe_test

import (
	"bytes"
	"crypto/sha256"
	"crypto/sha3"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"path/filepath"
	"slices"
	"testing"

	"consilium/internal/test/golden"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/paillier"
	"consilium/paillier/testkey"
	"consilium/protocol"
	"consilium/protocol/internal/kahe"
	"consilium/protocol/scheme"
	"consilium/sharing"
)

// This file pins the test vectors of docs/design/hybrid-format.md, which must never change. The deals are those of package scheme. Where
// it keeps an intermediate value to itself, the test derives that value, and checks that it leads to the bytes of the deal.

const (
	publishedBits = 2048
	modulusSize   = publishedBits / 8
)

type object = map[string]any

func TestPublishedConstants(t *testing.T) {
	p, q := must(testkey.Private(publishedBits)).Factors()
	secret, noise := kahe.Tables()
	compareWithFile(t, "constants", object{
		"p":            p.Text(16),
		"q":            q.Text(16),
		"roots":        summariseWords(kahe.Roots()),
		"secret_table": summarise(secret),
		"noise_table":  summarise(noise),
	})
}

func TestPublishedShortDeal(t *testing.T) {
	compareWithFile(t, "short", publishDeal(t, 15_000, 1<<29, 0))
}

func TestPublishedLongDeal(t *testing.T) {
	long.SkipIfShort(t)
	compareWithFile(t, "long", publishDeal(t, 3*kahe.PerSecret*kahe.Degree+100, 1<<57, 1, kahe.PerSecret))
}

func compareWithFile(t *testing.T, name string, vector object) {
	golden.Compare(t, filepath.Join("testdata", name+".json"), string(must(json.MarshalIndent(vector, "", "  ")))+"\n")
}

// publishDeal returns the test vector of a deal, with the terms of some of its polynomials.
func publishDeal(t *testing.T, length int, limit int64, polynomials ...int) object {
	const dealer, parties = 2, 3
	public, _, err := testkey.Deal(publishedBits, parties, 2)
	require.NoError(t, err)
	paillierKey := must(scheme.NewPaillierKey(public, nil))

	d := newDealing(length, uint64(limit))
	d.description.Key = paillierKey.Digest()
	for i := range d.seed {
		d.seed[i] = byte(i)
	}
	pattern := []int64{1, -2, limit, -limit, 0, 123456789, -limit / 3, limit / 7}
	for i := range d.update {
		d.update[i] = pattern[i%len(pattern)]
	}

	deal := must(must(scheme.New(dealer, d.description, paillierKey)).Deal(d.update, d.seed))
	chunks := must(protocol.ReadAll(deal.Parts[0]))
	layout := must(kahe.NewLayout(uint64(limit), parties, uint64(length)))
	split := len(chunks) - layout.Chunks()
	encryptedKey := bytes.Join(chunks[:split], nil)

	round := d.description.Hash()
	context := protocol.Party(dealer).Append(round[:])
	updateHash := hashUpdate(d.update, limit)
	publicSeed := protocol.Digest("consilium/hybrid/1/public", round[:])
	cipherSeed := protocol.Digest("consilium/hybrid/1/cipher", d.seed[:], context, updateHash)
	paillierSeed := protocol.Digest("consilium/hybrid/1/paillier", d.seed[:], context, updateHash)

	cipher := kahe.New(layout, kahe.Seed(publicSeed))
	key := layout.DrawKey(dealer, kahe.Seed(cipherSeed))
	packing := must(paillier.NewPacking(publishedBits, kahe.KeyLimit, parties, len(key)))
	plaintexts := must(packing.Pack(key))
	again, _, err := paillierKey.Encryptor.Encrypt(sharing.NewExpander(paillierSeed, 0), plaintexts)
	if err != nil || !bytes.Equal(again.Encode(), encryptedKey) {
		t.Fatalf("the seeds and the key do not lead to the deal's encrypted key (error %v)", err)
	}

	var terms []object
	for _, j := range polynomials {
		terms = append(terms, publishPolynomial(cipher, dealer, key, j, chunks[split:]))
	}
	width, lanes := layout.Lanes()
	return object{
		"input": object{
			"description": hex.EncodeToString(d.description.Encode()),
			"parties":     parties,
			"dealer":      dealer,
			"length":      length,
			"limit":       fmt.Sprint(limit),
			"pattern":     decimals(pattern),
			"seed":        hex.EncodeToString(d.seed[:]),
		},
		"layout": object{
			"width":         width,
			"lanes":         lanes,
			"key_width":     packing.Width(),
			"key_lanes":     packing.Lanes(),
			"key_chunks":    split,
			"update_chunks": layout.Chunks(),
		},
		"seeds": object{
			"round":         round.String(),
			"update_hash":   hex.EncodeToString(updateHash),
			"public_seed":   publicSeed.String(),
			"cipher_seed":   cipherSeed.String(),
			"paillier_seed": paillierSeed.String(),
			"pad_seed":      protocol.Hash(cipher.PadSeed(key, dealer)).String(),
		},
		"key": object{
			"values":     summariseWords(key),
			"plaintexts": summarise(bigEndian(modulusSize, plaintexts...)),
			"encrypted":  summarise(encryptedKey),
		},
		"polynomials": terms,
		"proof":       publishProof(t, public.N(), context, encryptedKey, deal.Public),
		"part":        summarise(chunks...),
	}
}

func hashUpdate(update []int64, limit int64) []byte {
	var words []byte
	hash := sha256.New()
	for values := range slices.Chunk(update, 1024) {
		words = words[:0]
		for _, v := range values {
			if limit <= math.MaxInt32 {
				words = binary.LittleEndian.AppendUint32(words, uint32(v))
			} else {
				words = binary.LittleEndian.AppendUint64(words, uint64(v))
			}
		}
		hash.Write(words)
	}
	return hash.Sum(nil)
}

func publishPolynomial(cipher *kahe.Cipher, dealer int, key kahe.Key, j int, chunks [][]byte) object {
	const perPolynomial = 32 * kahe.Degree / kahe.ChunkSize
	encrypted := bytes.Join(chunks[j*perPolynomial:min((j+1)*perPolynomial, len(chunks))], nil)
	terms := cipher.Terms(dealer, key, j, encrypted)
	return object{
		"index":     j,
		"a_values":  summariseWords(terms.PublicValues),
		"product":   summariseWords(terms.Product),
		"pad":       summariseWords(terms.Pad),
		"noise":     summariseWords(terms.Noise),
		"encrypted": summarise(encrypted),
	}
}

// publishProof verifies a proof of plaintext knowledge with math/big, and returns the values on the way.
func publishProof(t *testing.T, n *big.Int, context, ciphertexts, proof []byte) object {
	square := new(big.Int).Mul(n, n)
	number := func(data []byte) *big.Int { return new(big.Int).SetBytes(data) }
	power := func(x, exponent *big.Int) *big.Int { return new(big.Int).Exp(x, exponent, square) }
	times := func(x, y *big.Int) *big.Int { return new(big.Int).Mod(new(big.Int).Mul(x, y), square) }

	purpose := []byte("consilium/paillier/1")
	y := number(shake(modulusSize+16, "encryption base", n.Bytes(), purpose))
	base := power(times(y, new(big.Int).Neg(y)), n)
	encodedBase := bigEndian(2*modulusSize, base)
	exponentBits := binary.BigEndian.AppendUint64(nil, publishedBits/2)
	statement := shake(32, "plaintext proof", n.Bytes(), purpose, context, exponentBits, encodedBase, ciphertexts)

	each := slices.Collect(slices.Chunk(ciphertexts, 2*modulusSize))
	weights := shake(16*len(each), "plaintext proof weights", statement)
	batched := big.NewInt(1)
	for i, c := range each {
		batched = times(batched, power(number(c), number(weights[16*i:][:16])))
	}

	challenge, z1, z2 := number(proof[:16]), number(proof[16:][:modulusSize]), number(proof[16+modulusSize:])
	opened := times(new(big.Int).Add(big.NewInt(1), times(z1, n)), power(base, z2))
	commitment := bigEndian(2*modulusSize, times(opened, power(batched, challenge.Neg(challenge))))
	if !bytes.Equal(shake(16, "plaintext proof challenge", statement, commitment), proof[:16]) {
		t.Fatal("the statement and the commitment do not lead to the deal's challenge")
	}

	return object{
		"base":       summarise(encodedBase),
		"statement":  hex.EncodeToString(statement),
		"weights":    summarise(weights),
		"commitment": summarise(commitment),
		"encoded":    hex.EncodeToString(proof),
	}
}

func shake(length int, name string, fields ...[]byte) []byte {
	var input []byte
	for _, field := range slices.Insert(fields, 0, []byte("consilium/paillier/1/"+name)) {
		input = append(binary.BigEndian.AppendUint64(input, uint64(len(field))), field...)
	}
	return sha3.SumSHAKE256(input, length)
}

// summarise stands for the concatenation of some pieces, of which the first has at least 32 bytes.
func summarise(pieces ...[]byte) object {
	size := 0
	hash := sha256.New()
	for _, piece := range pieces {
		size += len(piece)
		hash.Write(piece)
	}
	return object{"bytes": size, "head": hex.EncodeToString(pieces[0][:32]), "sha256": hex.EncodeToString(hash.Sum(nil))}
}

func summariseWords[T int64 | uint64](words []T) object {
	return summarise(must(binary.Append(nil, binary.LittleEndian, words)))
}

func bigEndian(size int, numbers ...*big.Int) (data []byte) {
	for _, x := range numbers {
		data = append(data, x.FillBytes(make([]byte, size))...)
	}
	return data
}

func decimals(values []int64) (texts []string) {
	for _, v := range values {
		texts = append(texts, fmt.Sprint(v))
	}
	return texts
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

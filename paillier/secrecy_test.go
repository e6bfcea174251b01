package paillier

import (
	"bytes"
	"fmt"
	"io"
	"math/big"
	"slices"
	"testing"

	"consilium/internal/test/require"
	"consilium/internal/test/secrecy"
)

// statistical is the number of bits by which a mask must exceed what it hides. It repeats hidingBits, which is under test.
const statistical = 128

// A ciphertext modulo N depends on its randomness alone.
func TestEveryCiphertextHasRandomnessOfItsOwn(t *testing.T) {
	key := testPrivateKey(t).Public()
	e := testEncryptor(t, key)
	for _, c := range []struct {
		name    string
		bytes   int // of randomness for a ciphertext
		encrypt func(io.Reader, []*big.Int) (*Ciphertexts, error)
	}{
		{"textbook encryption", key.Bits() / 8, key.Encrypt},
		{"encryption with a table", key.Bits() / 16, func(random io.Reader, messages []*big.Int) (*Ciphertexts, error) {
			c, _, err := e.Encrypt(random, messages)
			return c, err
		}},
	} {
		var pool secrecy.Pool
		list, err := c.encrypt(secrecy.Random(), bigs(make([]int64, 70)...))
		require.NoError(t, err)
		for i, x := range list.ints() {
			pool.AddNumber(t, fmt.Sprintf("%s: the randomness of ciphertext %d", c.name, i), x.Mod(x, key.n), key.Bits())
		}

		secrecy.DependsOnRandom(t, c.name, 2*c.bytes, func(random io.Reader) []byte {
			list, err := c.encrypt(random, bigs(0, 0))
			require.NoError(t, err)
			return list.Append(nil, 0, 2)
		})
	}
}

// The nonces are recovered from the responses with the witness. They must hide it, and change with the seed, the statement and the
// witness, so that they are secret and fresh even if the seed is not.
func TestPlaintextProofsHaveLongAndFreshNonces(t *testing.T) {
	key := testPrivateKey(t).Public()
	e := testEncryptor(t, key)
	encryptWith := func(label string) (*Ciphertexts, *Witness) {
		c, w, err := e.Encrypt(secrecy.Random(label), bigs(1, 2, 3))
		require.NoError(t, err)
		return c, w
	}
	c, w := encryptWith("first")
	otherC, otherW := encryptWith("second")

	var pool secrecy.Pool
	add := func(name, seed string, c *Ciphertexts, w *Witness, context string) {
		proof, err := e.ProvePlaintexts(secrecy.Random(seed), c, w, []byte(context))
		require.NoError(t, err)

		weights := plaintextWeights(e.statement(c, []byte(context)), c.Len())
		message, exponent := new(big.Int), new(big.Int)
		for i, weight := range slices.Collect(slices.Chunk(weights, weightSize)) {
			factor := new(big.Int).Mul(number(weight), number(proof.challenge))
			message.Add(message, new(big.Int).Mul(factor, number(w.messages[i])))
			exponent.Add(exponent, new(big.Int).Mul(factor, number(w.exponents[i])))
		}

		s := new(big.Int).Sub(proof.message, message)
		pool.AddNumber(t, "s "+name, s.Mod(s, key.n), key.Bits())
		pool.AddNumber(t, "t "+name, new(big.Int).Sub(proof.exponent, exponent), exponent.BitLen()+statistical+countBits)
	}
	add("of a proof", "", c, w, "")
	add("with another seed", "other", c, w, "")
	add("with another context", "", c, w, "other")
	add("with other ciphertexts", "", otherC, w, "")
	add("with another witness", "", c, otherW, "")
}

// As for plaintexts. A holder that has dealt nothing proves with a seed of zeros.
func TestDecryptionProofsHaveLongAndFreshNonces(t *testing.T) {
	key, shares := testDeal(t, 3, 2)
	c := ciphertextsOf(key.PublicKey, bigs(5, 7)...)
	partials := key.partials(t.Context(), shares[0], c)

	var pool secrecy.Pool
	add := func(name, seed string, share *KeyShare, c *Ciphertexts, round, set string) {
		proof := key.prove([]byte(seed), share, c, partials, []byte(round), []byte(set))
		hidden := new(big.Int).Mul(number(proof.challenge), number(mulSmall(share.value, factorial(3))))
		pool.AddNumber(t, "the nonce "+name, new(big.Int).Sub(proof.response, hidden), hidden.BitLen()+statistical)
	}
	add("of a proof", "", shares[0], c, "", "")
	add("with another seed", "other", shares[0], c, "", "")
	add("with another share", "", &KeyShare{holder: 1, value: shares[1].value}, c, "", "")
	add("with other ciphertexts", "", shares[0], ciphertextsOf(key.PublicKey, bigs(5, 11)...), "", "")
	add("with another round", "", shares[0], c, "other", "")
	add("with another set", "", shares[0], c, "", "other")
}

// A prover who could predict a weight or a challenge could make two errors cancel, or choose the commitment last.
func TestWeightsAndChallengesChangeWithTheStatement(t *testing.T) {
	key, _ := testDeal(t, 3, 2)
	e := testEncryptor(t, key.PublicKey)
	m := key.modulus

	secrecy.DependsOnSeed(t, "the weights and challenges", func(statement [32]byte) (all []byte) {
		all = slices.Concat(plaintextWeights(statement[:], 3), e.challenge(statement[:], m.fromInts(two)),
			key.challenge(statement[:], m.fromInts(two, four)))

		// Raising 1+N to a weight shows that weight.
		for i := range 3 {
			bases := []*big.Int{one, one, one}
			bases[i] = new(big.Int).Add(key.n, one)
			power := m.ints(key.combination(statement[:], m.fromInts(bases...)))[0]
			all = append(all, power.Div(power, key.n).FillBytes(make([]byte, 16))...)
		}
		if want := 8 * 16; len(all) != want {
			t.Fatalf("six weights and two challenges have %d bytes, want %d", len(all), want)
		}
		return all
	})
}

// The polynomial is recovered from k shares. Its coefficients must be fresh and hide the secret, which itself must hide φ(N).
func TestOneKeyShareTooFewFitsAnyKey(t *testing.T) {
	private := testPrivateKey(t)
	p, q := private.Factors()
	phi := new(big.Int).Mul(new(big.Int).Sub(p, one), new(big.Int).Sub(q, one))

	var pool secrecy.Pool
	for _, c := range []struct{ n, k int }{{3, 2}, {4, 3}, {7, 4}} {
		_, shares, err := Deal(secrecy.Random(c), private, c.n, c.k)
		require.NoError(t, err)
		coefficients := interpolateIntegers(shares[:c.k])

		scale := new(big.Int).SetUint64(factorial(c.n))
		beta := new(big.Int).Div(coefficients[0], new(big.Int).Mul(phi, scale))
		pool.AddNumber(t, fmt.Sprintf("%+v: β", c), beta, private.Public().Bits())
		for j := 1; j < c.k; j++ {
			length := coefficients[0].BitLen() + 2*scale.BitLen() + statistical
			pool.AddNumber(t, fmt.Sprintf("%+v: coefficient %d", c, j), coefficients[j], length)
		}
	}

	secrecy.DependsOnRandom(t, "a key share", 3*private.Public().Bits()/8, func(random io.Reader) []byte {
		_, shares, err := Deal(random, private, 2, 2)
		require.NoError(t, err)
		return shares[0].value
	})
}

// interpolateIntegers returns the coefficients of the polynomial through the shares of holders 1, 2, …, the lowest first.
func interpolateIntegers(shares []*KeyShare) (coefficients []*big.Int) {
	values := make([]*big.Int, len(shares))
	for i, s := range shares {
		values[i] = number(s.value)
	}

	// f(0) = Σ (−1)^(i+1)·C(k, i)·f(i) is the lowest coefficient, and (f(x) − f(0))/x has the others.
	for ; len(values) > 0; values = values[:len(values)-1] {
		constant := new(big.Int)
		for i, v := range slices.Backward(values) {
			binomial := new(big.Int).Binomial(int64(len(values)), int64(i+1))
			constant.Sub(binomial.Mul(binomial, v), constant)
		}
		for i, v := range values {
			v.Quo(v.Sub(v, constant), big.NewInt(int64(i+1)))
		}
		coefficients = append(coefficients, constant)
	}
	return coefficients
}

func TestJointMasksAreLongerThanWhatTheyHide(t *testing.T) {
	for n := 3; n <= MaxHolders; n++ {
		sizes, err := NewJointSizes(MinBits, n, n/2+1)
		require.NoError(t, err)

		// R hides β·φ(N)/N < n·N, and a coefficient hides n!² times the sum of n secrets n!·R.
		count := big.NewInt(int64(n))
		scale := new(big.Int).MulRange(1, int64(n))
		scale.Mul(scale.Exp(scale, big.NewInt(3), nil), count)
		if want := MinBits + count.BitLen() + statistical; sizes.Mask < want {
			t.Errorf("n = %d: R has %d bits, want at least %d", n, sizes.Mask, want)
		}
		if want := sizes.Mask + scale.BitLen() + statistical; sizes.Coefficient < want {
			t.Errorf("n = %d: a coefficient has %d bits, want at least %d", n, sizes.Coefficient, want)
		}
	}
}

func TestFactorsAreFullAndFresh(t *testing.T) {
	var pool secrecy.Pool
	for i := range 2 {
		var read bytes.Buffer
		key, err := GenerateKey(io.TeeReader(secrecy.Random(i), &read), InsecureTestBits, InsecureTestBits)
		require.NoError(t, err)

		p, q := key.Factors()
		pool.AddNumber(t, fmt.Sprint("p of key ", i), p, InsecureTestBits/2)
		pool.AddNumber(t, fmt.Sprint("q of key ", i), q, InsecureTestBits/2)
		if read.Len() < InsecureTestBits/8 {
			t.Errorf("key %d takes %d random bytes, want at least %d", i, read.Len(), InsecureTestBits/8)
		}
	}
}

func number(bigEndian []byte) *big.Int { return new(big.Int).SetBytes(bigEndian) }

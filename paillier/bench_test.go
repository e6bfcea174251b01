package paillier_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"math/big"
	"runtime"
	"testing"
	"time"

	"consilium/internal/base/processor"
	"consilium/internal/test/require"
	"consilium/paillier"
	"consilium/paillier/internal/kernel"
	"consilium/paillier/testkey"
)

// Benchmarks work on batches of eight on one thread. ns/op is the processor time of one ciphertext in the fastest batch, since a
// busy machine can only add time. kernel=big is math/big in the same run, which is not constant-time. Compare only figures of one
// run.
//
// The kernels run one after another, so a virtual core whose speed changes in between distorts their ratio. To compare kernels, use
// others/run.sh, which alternates between them.

const benchmarkBatch = 8

// setting is a dealt key of 3 among 5 holders, and ciphertexts.
type setting struct {
	key       *paillier.ThresholdKey
	shares    []*paillier.KeyShare
	encryptor *paillier.Encryptor
	messages  []*big.Int
	c         *paillier.Ciphertexts
}

func newSetting(b *testing.B, bits, holders, threshold, ciphertexts int) *setting {
	b.Helper()
	s := &setting{}
	var err error
	s.key, s.shares, err = testkey.Deal(bits, holders, threshold)
	require.NoError(b, err)
	s.encryptor, err = paillier.NewEncryptor(s.key.PublicKey, nil, paillier.DefaultExponentBits(s.key.PublicKey))
	require.NoError(b, err)
	for range ciphertexts {
		s.messages = append(s.messages, random(b, bits-1))
	}
	s.c, _, err = s.encryptor.Encrypt(rand.Reader, s.messages)
	require.NoError(b, err)
	return s
}

// onEveryKernel runs work with a key on each kernel of this machine.
func onEveryKernel(b *testing.B, work func(b *testing.B, s *setting)) {
	for _, bits := range []int{2048, 3072} {
		for _, name := range kernel.Kernels() {
			b.Run(fmt.Sprintf("bits=%d/kernel=%s", bits, name), func(b *testing.B) {
				choose(b, name)
				work(b, newSetting(b, bits, 5, 3, benchmarkBatch))
			})
		}
	}
}

// choose makes the keys of this benchmark use a kernel.
func choose(b *testing.B, name string) {
	b.Helper()
	b.Setenv("CONSILIUM_KERNEL", name)
	if got := kernel.Kernels()[0]; got != name {
		b.Fatalf("kernel %s would run instead of %s", got, name)
	}
}

// onBig runs work on two numbers mod N² with math/big.
func onBig(b *testing.B, work func(b *testing.B, n, square, x, y *big.Int)) {
	for _, bits := range []int{2048, 3072} {
		b.Run(fmt.Sprintf("bits=%d/kernel=big", bits), func(b *testing.B) {
			key, err := testkey.Private(bits)
			require.NoError(b, err)
			n := key.Public().N()
			work(b, n, new(big.Int).Mul(n, n), random(b, 2*bits-1), random(b, 2*bits-1))
		})
	}
}

// each measures work on count items, and reports the time of one. It returns nanoseconds of the fastest run of work.
func each(b *testing.B, count int, work func() error) float64 {
	b.Helper()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	best := time.Hour
	for b.Loop() {
		start := processor.Time()
		require.NoError(b, work())
		best = min(best, processor.Time()-start)
	}
	b.ReportMetric(float64(best.Nanoseconds())/float64(count), "ns/op")
	return float64(best.Nanoseconds())
}

// random returns a number of exactly this many bits.
func random(b *testing.B, bits int) *big.Int {
	b.Helper()
	v, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), uint(bits-1)))
	require.NoError(b, err)
	return v.SetBit(v, bits-1, 1)
}

// power measures math/big's x^exponent mod N².
func power(b *testing.B, exponent func(n *big.Int) *big.Int) {
	onBig(b, func(b *testing.B, n, square, x, _ *big.Int) {
		e := exponent(n)
		z := new(big.Int)
		each(b, 1, func() error { z.Exp(x, e, square); return nil })
	})
}

// BenchmarkEncrypt measures the textbook's r^N.
func BenchmarkEncrypt(b *testing.B) {
	onEveryKernel(b, func(b *testing.B, s *setting) {
		each(b, benchmarkBatch, func() error { return last(s.key.Encrypt(rand.Reader, s.messages)) })
	})
	power(b, func(n *big.Int) *big.Int { return n })
}

// BenchmarkEncryptPacked uses a fixed base and packing: 28-bit values of 8 hospitals, in lanes of 32 bits.
func BenchmarkEncryptPacked(b *testing.B) {
	for _, exponentBits := range []int{512, 1024, 1536} {
		b.Run(fmt.Sprintf("exponent=%d", exponentBits), func(b *testing.B) {
			onEveryKernel(b, func(b *testing.B, s *setting) { encryptPacked(b, s, exponentBits) })
		})
	}
}

func encryptPacked(b *testing.B, s *setting, exponentBits int) {
	e, err := paillier.NewEncryptor(s.key.PublicKey, nil, exponentBits)
	require.NoError(b, err)
	p, err := paillier.NewPacking(s.key.Bits(), 1<<27-1, 8, 1)
	require.NoError(b, err)
	values := make([]int64, 8*benchmarkBatch*p.Lanes())
	p, err = paillier.NewPacking(s.key.Bits(), 1<<27-1, 8, len(values))
	require.NoError(b, err)
	best := each(b, 8*benchmarkBatch, func() error {
		plaintexts, err := p.Pack(values)
		require.NoError(b, err)
		_, _, err = e.Encrypt(rand.Reader, plaintexts)
		return err
	})
	b.ReportMetric(best/float64(len(values)), "ns/value")
}

// BenchmarkPartialDecrypt measures the constant-time exponentiation. The exponent is a little longer than N².
func BenchmarkPartialDecrypt(b *testing.B) {
	bits := map[int]int{}
	onEveryKernel(b, func(b *testing.B, s *setting) {
		bits[s.key.Bits()] = s.key.PartialExponentBits()
		each(b, benchmarkBatch, func() error { s.key.Partials(s.shares[0], s.c); return nil })
	})
	power(b, func(n *big.Int) *big.Int { return random(b, bits[n.BitLen()]) })
}

// BenchmarkDecryptionProof makes a proof of eight partial decryptions. It verifies one, and several together; ns/op is the time
// of one proof.
func BenchmarkDecryptionProof(b *testing.B) {
	onEveryKernel(b, func(b *testing.B, s *setting) {
		partials := make([]*paillier.Partials, 4)
		proofs := make([]*paillier.DecryptionProof, 4)
		for i := range partials {
			var err error
			partials[i], proofs[i], err = s.key.PartialDecrypt(rand.Reader, s.shares[i], s.c, nil, nil)
			require.NoError(b, err)
		}
		b.Run("prove", func(b *testing.B) {
			each(b, 1, func() error { s.key.Prove(s.shares[0], s.c, partials[0]); return nil })
		})
		for _, count := range []int{1, 2, 4} {
			b.Run(fmt.Sprintf("verify=%d", count), func(b *testing.B) {
				each(b, count, func() error {
					return errors.Join(s.key.VerifyAllPartials(s.c, partials[:count], proofs[:count], nil, nil)...)
				})
			})
		}
	})
}

// BenchmarkAdd adds a hundred at once, since a single addition is too short for the clock.
func BenchmarkAdd(b *testing.B) {
	const times = 100
	onEveryKernel(b, func(b *testing.B, s *setting) {
		each(b, times*benchmarkBatch, func() error {
			for range times {
				require.NoError(b, last(s.c.Add(s.c)))
			}
			return nil
		})
	})
	onBig(b, func(b *testing.B, _, square, x, y *big.Int) {
		z := new(big.Int)
		each(b, times, func() error {
			for range times {
				z.Mod(z.Mul(x, y), square)
			}
			return nil
		})
	})
}

func BenchmarkMulSmall(b *testing.B) {
	const weight = 0x9e3779b97f4a7c15
	onEveryKernel(b, func(b *testing.B, s *setting) {
		each(b, benchmarkBatch, func() error { return last(s.c.MulSmallVarTime(weight)) })
	})
	power(b, func(*big.Int) *big.Int { return new(big.Int).SetUint64(weight) })
}

func BenchmarkCombine(b *testing.B) {
	onEveryKernel(b, func(b *testing.B, s *setting) {
		var partials []*paillier.Partials
		for _, share := range s.shares[:3] {
			p, _, err := s.key.PartialDecrypt(rand.Reader, share, s.c, nil, nil)
			require.NoError(b, err)
			partials = append(partials, p)
		}
		each(b, benchmarkBatch, func() error { return last(s.key.Combine(partials)) })
	})
}

// BenchmarkNewEncryptor makes the table of an Encryptor, which serves all rounds.
func BenchmarkNewEncryptor(b *testing.B) {
	onEveryKernel(b, func(b *testing.B, s *setting) {
		each(b, 1, func() error { return last(paillier.NewEncryptor(s.key.PublicKey, nil, s.key.Bits()/2)) })
	})
}

func last[T any](_ T, err error) error { return err }

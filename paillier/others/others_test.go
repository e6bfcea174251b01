//go:build others && cgo

package others

import (
	"bytes"
	"fmt"
	"math/big"
	"runtime"
	"slices"
	"testing"
	"time"

	"consilium/internal/base/processor"
	"consilium/internal/test/require"
	"consilium/paillier/internal/kernel"
	"consilium/paillier/testkey"
)

// batch is how many numbers a kernel gets at once.
const batch = 8

// program computes count powers of bases that are concatenated.
type program struct {
	name  string
	count int
	run   func(bases, exponent []byte) []byte
}

// programs returns all kernels of this machine and the libraries, modulo N².
func programs(t testing.TB, n *big.Int) []program {
	t.Helper()
	var all []program
	for _, name := range kernel.Kernels() {
		m, err := kernel.NewModulusOn(name, n)
		require.NoError(t, err)
		all = append(all, program{name, batch, func(bases, exponent []byte) []byte {
			b := m.NewBatch(batch)
			require.NoError(t, b.SetBytes(bases))
			m.Exp(b, b, [][]byte{exponent})
			return b.Bytes()
		}})
	}
	square := new(big.Int).Mul(n, n)
	return append(all,
		program{"openssl-consttime", 1, openSSL(square)},
		program{"gmp-sec", 1, gmp(square, true)},
		program{"gmp", 1, gmp(square, false)})
}

// exponentiation is an N and an exponent.
type exponentiation struct {
	name        string
	n, exponent *big.Int
}

// decryptionBits is how much longer than N² the exponent of a partial decryption is, with five holders.
const decryptionBits = 168

// exponentiations returns those of an encryption, r^N, and of a partial decryption, at two lengths of N.
func exponentiations(t testing.TB) []exponentiation {
	t.Helper()
	var all []exponentiation
	for _, bits := range []int{2048, 3072} {
		key, err := testkey.Private(bits)
		require.NoError(t, err)
		n := key.Public().N()
		long := new(big.Int).Exp(big.NewInt(3), big.NewInt(int64(2*bits)), nil)
		long.Rsh(long, uint(long.BitLen()-2*bits-decryptionBits))
		all = append(all, exponentiation{fmt.Sprintf("bits=%d/encrypt", bits), n, n},
			exponentiation{fmt.Sprintf("bits=%d/decrypt", bits), n, long})
	}
	return all
}

// bases returns batch numbers below N², big-endian.
func bases(n *big.Int) []byte {
	square := new(big.Int).Mul(n, n)
	size := 2 * len(n.Bytes())
	data := make([]byte, batch*size)
	for i := range batch {
		x := new(big.Int).Exp(big.NewInt(int64(i+3)), n, square)
		x.FillBytes(data[i*size : (i+1)*size])
	}
	return data
}

// All programs compute the same numbers.
func TestPowers(t *testing.T) {
	for _, e := range exponentiations(t) {
		data := bases(e.n)
		var want []byte
		for _, p := range programs(t, e.n) {
			size := len(data) / batch * p.count
			got := p.run(data[:size], e.exponent.Bytes())
			if want == nil {
				want = got
			}
			if !bytes.Equal(got, want[:size]) {
				t.Errorf("%s: %s and %s differ", e.name, p.name, programs(t, e.n)[0].name)
			}
		}
	}
}

// BenchmarkPowers runs the programs in turn, on one thread. It reports the median processor time of a power by each, including
// conversions from and to bytes. A busy machine disturbs all of them alike.
func BenchmarkPowers(b *testing.B) {
	for _, e := range exponentiations(b) {
		b.Run(e.name, func(b *testing.B) {
			runtime.LockOSThread() // whose time it is
			defer runtime.UnlockOSThread()
			all, data, exponent := programs(b, e.n), bases(e.n), e.exponent.Bytes()
			times := make([][]time.Duration, len(all))
			for b.Loop() {
				for i, p := range all {
					start := processor.Time()
					p.run(data[:len(data)/batch*p.count], exponent)
					times[i] = append(times[i], (processor.Time()-start)/time.Duration(p.count))
				}
			}
			b.ReportMetric(0, "ns/op")
			for i, p := range all {
				slices.Sort(times[i])
				b.ReportMetric(float64(times[i][len(times[i])/2].Microseconds())/1000, "ms/"+p.name)
			}
		})
	}
}

package secrecy

import (
	"bytes"
	"crypto/sha256"
	"crypto/sha3"
	"fmt"
	"io"
	"testing"
)

// Seed returns a seed that looks random, and is the same for the same labels.
func Seed(labels ...any) [32]byte { return sha256.Sum256(fmt.Appendln(nil, labels...)) }

// Random returns an endless source that looks random, and is the same for the same labels.
func Random(labels ...any) io.Reader {
	shake := sha3.NewSHAKE256()
	fmt.Fprintln(shake, labels...)
	return shake
}

// DependsOnSeed fails the test unless a change of any one byte of the seed changes every word that derive returns.
func DependsOnSeed(t testing.TB, name string, derive func(seed [32]byte) []byte) {
	t.Helper()
	var pool Pool
	original := Seed(name)
	pool.Add(t, name, derive(original))

	for i := range original {
		seed := original
		seed[i] ^= 1 << (i % 8)
		pool.Add(t, fmt.Sprintf("%s after a change of byte %d of the seed", name, i), derive(seed))
	}
}

// DependsOnRandom fails the test unless draw reads at least minBytes, and its result changes with each of the bytes that it reads. If
// there are more than 32, it tries the last one and 32 that are evenly spaced.
func DependsOnRandom(t testing.TB, name string, minBytes int, draw func(random io.Reader) []byte) {
	t.Helper()
	var read bytes.Buffer
	original := draw(io.TeeReader(Random(name), &read))
	if read.Len() < minBytes {
		t.Fatalf("%s takes %d random bytes, want at least %d", name, read.Len(), minBytes)
	}

	for i := range 33 {
		at := min(i*read.Len()/32, read.Len()-1)
		changed := bytes.Clone(read.Bytes())
		changed[at] ^= 1 << (i % 8)
		if bytes.Equal(draw(bytes.NewReader(changed)), original) {
			t.Fatalf("%s does not depend on byte %d of its %d random bytes", name, at, read.Len())
		}
	}
}

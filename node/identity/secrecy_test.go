package identity

import (
	"bytes"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"slices"
	"testing"

	"consilium/internal/base/gaussian"
	"consilium/internal/test/require"
	"consilium/internal/test/secrecy"
	"consilium/protocol"
)

// withSeed returns an identity whose public half is always the same, so that only a secret can change what it derives.
func withSeed(seed [32]byte) *Identity {
	public := secrecy.Seed("public")
	return &Identity{private: slices.Concat(seed[:], public[:])}
}

func TestNoiseSamplesAndFileKeysDependOnThePrivateKey(t *testing.T) {
	secrecy.DependsOnSeed(t, "the noise", func(seed [32]byte) (words []byte) {
		noise := make(protocol.Vector, 8)
		require.NoError(t, withSeed(seed).AddNoise(protocol.Hash{}, nil, noise))
		for _, z := range noise {
			words = binary.LittleEndian.AppendUint16(words, uint16(z))
		}
		return words
	})

	secrecy.DependsOnSeed(t, "the seed of a sample", func(seed [32]byte) []byte {
		sample, err := withSeed(seed).SampleSeed(protocol.Hash{}, nil)
		require.NoError(t, err)
		return sample[:]
	})

	secrecy.DependsOnSeed(t, "the keystream of a file", func(seed [32]byte) []byte {
		aead, err := withSeed(seed).atRest()
		require.NoError(t, err)
		return aead.Seal(nil, make([]byte, aead.NonceSize()), make([]byte, 16), nil)
	})
}

func TestASampleChangesWithItsPurposeAndState(t *testing.T) {
	id := withSeed(secrecy.Seed())
	sampleSeed := func(purpose protocol.Hash, state []byte) []byte {
		seed, err := id.SampleSeed(purpose, state)
		require.NoError(t, err)
		return seed[:]
	}
	secrecy.DependsOnSeed(t, "by purpose", func(purpose [32]byte) []byte { return sampleSeed(purpose, nil) })
	secrecy.DependsOnSeed(t, "by state", func(state [32]byte) []byte { return sampleSeed(protocol.Hash{}, state[:]) })
}

// Every value gets noise of the full variance, and a change of any value changes the noise of all.
func TestEveryValueGetsFreshNoiseOfFullVariance(t *testing.T) {
	const length = 2500
	id := withSeed(secrecy.Seed())
	var earlier []protocol.Vector
	for _, changed := range []int{0, 1, 1023, 1024, length - 1} {
		noise := make(protocol.Vector, length)
		noise[changed] = 1
		require.NoError(t, id.AddNoise(protocol.Hash{}, nil, noise))
		noise[changed]--

		squares := 0.0
		for i, z := range noise {
			squares += float64(z * z)
			if z == 0 || slices.ContainsFunc(earlier, func(other protocol.Vector) bool { return other[i] == z }) {
				t.Fatalf("with value %d changed, the noise of value %d is zero or as before", changed, i)
			}
		}
		// The standard error of the ratio is 0.014.
		if ratio := math.Sqrt(squares/length) / gaussian.Width; !(math.Abs(ratio-1) <= 0.06) {
			t.Errorf("the noise has %.3f of its standard deviation, want 1", ratio)
		}
		earlier = append(earlier, noise)
	}
}

// The name goes into the ledger. If it were a part of the seed, the names of all noise would help to search for the rest.
func TestTheNameOfNoiseIsAHashOfItsSeed(t *testing.T) {
	id := withSeed(secrecy.Seed())
	noise := make(protocol.Vector, 8)
	name, err := id.DrawNoise(protocol.Hash{}, nil, noise)
	require.NoError(t, err)
	decoded, err := hex.DecodeString(name)
	require.NoError(t, err)

	// The seed is derived as DrawNoise documents it, and confirmed by the noise that it gives.
	key, err := hkdf.Key(sha256.New, id.private.Seed(), nil, noiseDomain, 32)
	require.NoError(t, err)
	state, part := sha256.Sum256(nil), sha256.Sum256(make([]byte, 8*len(noise)))
	mac := hmac.New(sha256.New, key)
	mac.Write(slices.Concat(make([]byte, 32), state[:], part[:]))
	seed := [32]byte(mac.Sum(nil))
	again := make(protocol.Vector, len(noise))
	if gaussian.AddNoise(again, seed); !slices.Equal(again, noise) {
		t.Fatal("the noise has another seed than this test derives")
	}

	var secrets secrecy.Pool
	secrets.Add(t, "the key", key)
	secrets.Add(t, "the seed", seed[:])
	secrets.CheckHidden(t, "the name", decoded)
}

func TestKeysAndNoncesOfAHomeAreFresh(t *testing.T) {
	var pool secrecy.Pool
	for i := range 2 {
		id, err := Generate(t.TempDir())
		require.NoError(t, err)
		pool.Add(t, fmt.Sprint("identity ", i), id.private.Seed())
		private, public, err := NewSealer().NewKey()
		require.NoError(t, err)
		pool.Add(t, fmt.Sprint("the private key of round ", i), private)

		for j := range 2 {
			encapsulation, key, err := NewSealer().Seal(public, nil)
			require.NoError(t, err)
			pool.Add(t, fmt.Sprintf("the key of box %d in round %d", j, i), key)
			pool.Add(t, fmt.Sprintf("the encapsulation of box %d in round %d", j, i), encapsulation)

			file, err := id.Encrypt("file", make([]byte, 16))
			require.NoError(t, err)
			pool.Add(t, fmt.Sprintf("file %d of identity %d", j, i), file)
		}
	}
}

func TestASealerErasesItsCopyOfTheKey(t *testing.T) {
	s := NewSealer()
	private, _, err := s.NewKey()
	require.NoError(t, err)
	_, err = s.read(private)
	require.NoError(t, err)
	cached := s.own.bytes

	s.Forget()
	if !bytes.Equal(cached, make([]byte, len(private))) || s.own.key != nil {
		t.Error("the private key is still in the sealer's memory")
	}
}

package kahe_test

import (
	"bytes"
	"fmt"
	"math"
	"math/big"
	"slices"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/paillier"
	"consilium/paillier/testkey"
	"consilium/protocol"
	"consilium/protocol/internal/kahe"
	"consilium/protocol/scheme"
)

// Sums come out right without noise, with a zero key, and with a seed that is used twice. The tests in this file therefore take real
// deals of the scheme apart, with the private Paillier key.

const keyBits = 512

// dealing has the arguments of a deal.
type dealing struct {
	description protocol.Description
	dealer      protocol.Party
	update      protocol.Vector
	seed        protocol.Seed
}

func newDealing(length int, limit uint64) dealing {
	return dealing{
		description: protocol.Description{
			Scheme:     protocol.SchemePaillier,
			Hybrid:     true,
			Thresholds: protocol.Thresholds{Parties: 3},
			Length:     uint64(length),
			Limit:      limit,
		},
		dealer: 1,
		update: make(protocol.Vector, length),
		seed:   protocol.Seed{1},
	}
}

// secrets is all that is random in a deal.
type secrets struct {
	secret   []int64
	padSeed  []int64
	noise    []int64
	pad      []uint64
	paillier *big.Int // the first ciphertext modulo N, which does not depend on its plaintext
}

// dissect deals, and recovers the secrets from the bytes of the deal.
func (d dealing) dissect(t *testing.T) secrets {
	t.Helper()
	public, _, err := testkey.Deal(keyBits, 3, 2)
	require.NoError(t, err)
	key, err := scheme.NewPaillierKey(public, nil)
	require.NoError(t, err)
	d.description.Key = key.Digest()

	s, err := scheme.New(d.dealer, d.description, key)
	require.NoError(t, err)
	deal, err := s.Deal(d.update, d.seed)
	require.NoError(t, err)
	chunks, err := protocol.ReadAll(deal.Parts[0])
	require.NoError(t, err)

	layout, err := kahe.NewLayout(d.description.Limit, 3, d.description.Length)
	require.NoError(t, err)
	split := len(chunks) - layout.Chunks()
	encryptedKey := bytes.Join(chunks[:split], nil)
	values := decryptKey(t, encryptedKey, layout.KeyLength())

	hash := d.description.Hash()
	cipher := kahe.New(layout, kahe.Seed(protocol.Digest("consilium/hybrid/1/public", hash[:])))
	found := secrets{
		secret:   values[:kahe.Degree],
		padSeed:  values[kahe.Degree+int(d.dealer-1)*kahe.SeedDigits:][:kahe.SeedDigits],
		paillier: new(big.Int).SetBytes(encryptedKey[:public.CiphertextSize()]),
	}
	found.paillier.Mod(found.paillier, public.N())
	found.noise, found.pad = cipher.Dissect(int(d.dealer), values, chunks[split:])

	if low, high := slices.Min(found.noise), slices.Max(found.noise); low < -90 || high > 90 {
		t.Fatalf("the noise ranges from %d to %d, so the update is not encrypted under its key and the description", low, high)
	}
	return found
}

// decryptKey returns the key in the Paillier ciphertexts of one deal.
func decryptKey(t *testing.T, data []byte, length int) kahe.Key {
	t.Helper()
	private, err := testkey.Private(keyBits)
	require.NoError(t, err)
	ciphertexts, err := private.Public().DecodeCiphertexts(data)
	require.NoError(t, err)
	plaintexts, err := private.Decrypt(ciphertexts)
	require.NoError(t, err)

	packing, err := paillier.NewPacking(keyBits, kahe.KeyLimit, 3, length)
	require.NoError(t, err)
	key, err := packing.Unpack(plaintexts, 1)
	require.NoError(t, err)
	return key
}

// checkGaussian tests samples against the discrete Gaussian by χ², and neighbours for correlation. A true sample fails either with a
// probability below 10⁻⁴.
func checkGaussian(t *testing.T, name string, samples []int64, sigma float64) {
	t.Helper()
	edge := int64(3 * sigma) // the outermost cells also take the tails
	cell := func(x int64) int64 { return max(-edge, min(x, edge)) }

	n := float64(len(samples))
	observed := map[int64]float64{}
	for _, x := range samples {
		observed[cell(x)]++
	}
	expected := map[int64]float64{}
	for x := -5 * edge; x <= 5*edge; x++ {
		expected[cell(x)] += n * math.Exp(-float64(x*x)/(2*sigma*sigma)) / (sigma * math.Sqrt(2*math.Pi))
	}

	chiSquare := 0.0
	for x, want := range expected {
		chiSquare += (observed[x] - want) * (observed[x] - want) / want
	}
	freedom := float64(2 * edge)
	if limit := freedom + 6*math.Sqrt(2*freedom); !(chiSquare <= limit) {
		t.Errorf("%s: χ² is %.0f against σ = %.2f, want at most %.0f", name, chiSquare, sigma, limit)
	}

	// The longer lags are a batch of the sampler, a chunk and a polynomial.
	for _, lag := range []int{1, 240, 2048, kahe.Degree} {
		product := 0.0
		for i := lag; i < len(samples); i++ {
			product += float64(samples[i] * samples[i-lag])
		}
		if z := product / (sigma * sigma * math.Sqrt(n)); !(math.Abs(z) <= 5) {
			t.Errorf("%s: samples at a distance of %d are correlated, with z = %.1f", name, lag, z)
		}
	}
}

func TestSecretAndNoiseOfADealAreGaussian(t *testing.T) {
	found := newDealing(4*7*kahe.Degree, 1<<29).dissect(t)
	checkGaussian(t, "the secret", found.secret, 4.5)
	checkGaussian(t, "the noise", found.noise, 4.5*math.Sqrt2)

	if distinct := len(slices.Compact(slices.Sorted(slices.Values(found.padSeed)))); distinct < 20 || slices.Max(found.padSeed) < 48 {
		t.Errorf("the seed of the pad is %v, want digits from all of 0…63", found.padSeed)
	}
	if shared := agreement(found.secret, found.noise[:kahe.Degree]); !(shared <= 0.1) {
		t.Errorf("the secret and the noise agree in %.2f of their places", shared)
	}
}

// TestMasksAreProductsInTheRing shows that each of these secrets is used.
func TestEverySecretOfALongKeyIsGaussianAndFresh(t *testing.T) {
	const count, lanes = 3, 7
	layout, err := kahe.NewLayout(1<<29, 3, count*kahe.PerSecret*kahe.Degree*lanes)
	require.NoError(t, err)
	key := layout.DrawKey(1, kahe.Seed{1})

	all := slices.Collect(slices.Chunk(key[:count*kahe.Degree], kahe.Degree))
	for i, secret := range all {
		checkGaussian(t, fmt.Sprint("secret ", i), secret, 4.5)
		for j, earlier := range all[:i] {
			if shared := agreement(secret, earlier); !(shared <= 0.1) {
				t.Errorf("secrets %d and %d agree in %.2f of their places, want about 0.06", j, i, shared)
			}
		}
	}
}

// agreement returns the share of places in which two lists are equal.
func agreement[T comparable](a, b []T) float64 {
	equal := 0
	for i := range a {
		if a[i] == b[i] {
			equal++
		}
	}
	return float64(equal) / float64(len(a))
}

func TestEverySecretOfADealDependsOnAllItsArguments(t *testing.T) {
	long.SkipIfShort(t)

	const length = 3000
	for _, limit := range []uint64{math.MaxInt32, 1 << 40} {
		original := newDealing(length, limit).dissect(t)
		for name, change := range map[string]func(*dealing){
			"seed":        func(d *dealing) { d.seed[31]++ },
			"description": func(d *dealing) { d.description.Deadlines.Stall++ },
			"dealer":      func(d *dealing) { d.dealer++ },
			"update":      func(d *dealing) { d.update[length-1] = int64(limit+1) / 2 },
		} {
			d := newDealing(length, limit)
			change(&d)
			other := d.dissect(t)

			// Independent samples agree in at most one place in 16.
			for what, shared := range map[string]float64{
				"secret":          agreement(original.secret, other.secret),
				"noise":           agreement(original.noise, other.noise),
				"seed of the pad": agreement(original.padSeed, other.padSeed),
				"pad":             agreement(original.pad, other.pad),
			} {
				if !(shared <= 0.25) {
					t.Errorf("limit %d: with another %s, %.2f of the %s stays the same", limit, name, shared, what)
				}
			}
			if original.paillier.Cmp(other.paillier) == 0 {
				t.Errorf("limit %d: with another %s, Paillier's randomness stays the same", limit, name)
			}
		}
	}
}

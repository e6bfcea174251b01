package paillier

import (
	"bytes"
	"errors"
	"math/big"
	"slices"
	"sync"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// afterRequests returns a copy of a key that has no table yet, and has asked for one so many times.
func afterRequests(key *ThresholdKey, requests int64) *ThresholdKey {
	key = key.clone()
	key.baseTable = new(baseTable)
	key.baseTable.requests.Store(requests)
	return key
}

// openWithoutTable returns every holder's partial decryptions and proof.
func openWithoutTable(t *testing.T, key *ThresholdKey, shares []*KeyShare, c *Ciphertexts) (all []*Partials, proofs []*DecryptionProof) {
	t.Helper()
	for _, s := range shares {
		p, proof, err := afterRequests(key, 0).PartialDecrypt(seeded("open"), s, c, nil, nil)
		require.NoError(t, err)
		all = append(all, p)
		proofs = append(proofs, proof)
	}
	return all, proofs
}

func TestBaseTableChangesNoProof(t *testing.T) {
	key, shares := testDeal(t, 5, 3)
	c, _ := encrypt(t, testEncryptor(t, key.PublicKey), 1, 2)
	_, want := openWithoutTable(t, key, shares, c)

	key = afterRequests(key, requestsWithoutTable)
	var holders sync.WaitGroup // which all need the table at once
	for i, s := range shares {
		holders.Go(func() {
			_, got, err := key.PartialDecrypt(seeded("open"), s, c, nil, nil)
			if err != nil || !bytes.Equal(key.EncodeDecryptionProof(got), key.EncodeDecryptionProof(want[i])) {
				t.Errorf("holder %d makes another proof with the table (%v)", i+1, err)
			}
		})
	}
	holders.Wait()
}

func TestBaseTableChangesNoVerdict(t *testing.T) {
	key, shares := testDeal(t, 9, 5)
	c, _ := encrypt(t, testEncryptor(t, key.PublicKey), 1, 2)
	partials, honest := openWithoutTable(t, key, shares, c)
	withTable := afterRequests(key, requestsWithoutTable)

	for _, count := range []int{1, 2, 3, 5, 9} {
		wrong := count / 2
		e := honest[wrong].challenge
		z := honest[wrong].response

		for name, proof := range map[string]*DecryptionProof{
			"honest":     {e, z},
			"missing":    nil,
			"zero":       {e, new(big.Int)},
			"off by one": {e, new(big.Int).Add(z, one)},
			"too long":   {e, new(big.Int).Lsh(z, 100)},
		} {
			proofs := slices.Clone(honest)
			proofs[wrong] = proof
			for i, err := range withTable.VerifyAllPartials(c, partials[:count], proofs, nil, nil) {
				if want := i != wrong || name == "honest"; (err == nil) != want {
					t.Errorf("proof %d of %d is %s: proof %d gets %v, want it accepted: %v", wrong, count, name, i, err, want)
				}
			}
		}
	}
}

func TestBaseTableIsBuiltOnlyForMoreThanAFewSums(t *testing.T) {
	key, shares := testDeal(t, 6, 6)
	c, _ := encrypt(t, testEncryptor(t, key.PublicKey), 1)
	partials, proofs := openWithoutTable(t, key, shares[1:], c)

	for sum := 1; sum <= 9; sum++ {
		_, _, err := key.PartialDecrypt(seeded("open"), shares[0], c, nil, nil)
		require.NoError(t, err)
		require.NoError(t, errors.Join(key.VerifyAllPartials(c, partials, proofs, nil, nil)...))
		if sum <= 4 && key.baseTable.powers != nil {
			t.Fatalf("sum %d has paid for the table", sum)
		}
	}
	if key.baseTable.powers == nil {
		t.Error("there is no table after nine sums")
	}
}

func TestBaseTableOfTheLargestKeyHasAtMost64MB(t *testing.T) {
	long.SkipIfShort(t)

	// Only the lengths matter, so N need not be a biprime.
	n := new(big.Int).SetBit(one, MaxBits-1, 1)
	public := &PublicKey{n: n, size: MaxBits / 8, modulus: newModulus(n)}
	key := &ThresholdKey{PublicKey: public, holders: MaxHolders, shareBits: maxShareBits(public, MaxHolders, MaxHolders)}

	// The size is linear in the exponent's length, and the whole table would take seconds.
	const parts = 16
	part := key.modulus.newComb(verificationBase(public), 8*key.responseSize()/parts+1)
	size := parts * part.table.TableBytes()
	t.Logf("%d MB", size/1e6)
	if size > 64e6 {
		t.Errorf("the table has %d bytes, want at most 64 MB", size)
	}
}

package paillier_test

import (
	"bytes"
	"crypto/rand"
	"encoding"
	"encoding/gob"
	"encoding/json"
	"math/big"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/paillier"
	"consilium/paillier/testkey"
)

func wantError(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Errorf("got the error %v, want one with %q", err, part)
	}
}

func TestKeysAndCiphertextsAreSavedAndLoaded(t *testing.T) {
	private := must(testkey.Private(2048))
	key, _, err := paillier.Deal(rand.Reader, private, 3, 2)
	require.NoError(t, err)
	c := must(key.Encrypt(rand.Reader, []*big.Int{big.NewInt(7), big.NewInt(8)}))

	// Fields that are values, and thus not addressable here, must marshal as pointers do.
	type keys struct {
		Public    paillier.PublicKey
		Threshold paillier.ThresholdKey
		Pointer   *paillier.ThresholdKey
	}
	saved := keys{*private.Public(), *key, key}
	var fromJSON, fromGob keys
	require.NoError(t, json.Unmarshal(must(json.Marshal(saved)), &fromJSON))
	var buffer bytes.Buffer
	require.NoError(t, gob.NewEncoder(&buffer).Encode(saved))
	require.NoError(t, gob.NewDecoder(&buffer).Decode(&fromGob))
	for _, loaded := range []keys{fromJSON, fromGob} {
		if !loaded.Public.Equal(private.Public()) || loaded.Threshold.Digest() != key.Digest() || loaded.Pointer.Digest() != key.Digest() {
			t.Error("a loaded key differs from the saved one")
		}
	}

	text := must(json.Marshal(*c))
	loaded := must(fromJSON.Public.DecodeCiphertexts(nil))
	for range 2 { // the second time replaces the first
		require.NoError(t, json.Unmarshal(text, loaded))
	}
	if !bytes.Equal(loaded.Encode(), c.Encode()) {
		t.Error("the loaded ciphertexts differ from the saved ones")
	}

	wantError(t, json.Unmarshal(text, new(paillier.Ciphertexts)), "PublicKey.DecodeCiphertexts")
	wantError(t, json.Unmarshal(must(json.Marshal(make([]byte, key.CiphertextSize()))), loaded), "open ciphertexts")
	wantError(t, new(paillier.PublicKey).UnmarshalBinary(key.Encode()), "as a ThresholdKey")
	wantError(t, new(paillier.ThresholdKey).UnmarshalBinary(private.Public().Encode()), "cut short")
	wantError(t, json.Unmarshal([]byte(`{"n": 15}`), new(paillier.PublicKey)), "a string in base64")
}

func TestAShortKeyIsNotLoaded(t *testing.T) {
	private := must(testkey.Private(1024))
	key, _, err := paillier.Deal(rand.Reader, private, 3, 2)
	require.NoError(t, err)

	wantError(t, json.Unmarshal(must(json.Marshal(private.Public())), new(paillier.PublicKey)), "from 2048")
	wantError(t, json.Unmarshal(must(json.Marshal(key)), new(paillier.ThresholdKey)), "from 2048")
}

func TestSecretsAreNotMarshalled(t *testing.T) {
	private := must(testkey.Private(1024))
	key, shares, err := paillier.Deal(rand.Reader, private, 3, 2)
	require.NoError(t, err)
	encryptor := must(paillier.NewEncryptor(key.PublicKey, nil, paillier.DefaultExponentBits(key.PublicKey)))
	_, witness, err := encryptor.Encrypt(rand.Reader, []*big.Int{big.NewInt(7)})
	require.NoError(t, err)

	for _, secret := range []any{private, shares[0], witness} {
		if _, isText := secret.(encoding.TextMarshaler); isText || string(must(json.Marshal(secret))) != "{}" {
			t.Errorf("a logger could print a %T", secret)
		}
	}
}

// Earlier releases wrote {} for every type.
func TestAnEmptyObjectStillLoads(t *testing.T) {
	for _, value := range []any{
		new(paillier.PrivateKey), new(paillier.KeyShare), new(paillier.Witness),
		new(paillier.PublicKey), new(paillier.ThresholdKey), new(paillier.Ciphertexts),
	} {
		require.NoError(t, json.Unmarshal([]byte("{ }"), value))
		if text := must(json.Marshal(value)); string(text) != "{}" {
			t.Errorf("an empty %T is marshalled as %s, want {}", value, text)
		}
	}

	_, err := new(paillier.PublicKey).Encrypt(rand.Reader, []*big.Int{big.NewInt(7)})
	wantError(t, err, "the key is empty")
	_, err = new(paillier.ThresholdKey).DecodeCiphertexts(nil)
	wantError(t, err, "the key is empty")
}

func TestASumStartsFromTheZeroValue(t *testing.T) {
	private := must(testkey.Private(1024))
	c := must(private.Public().Encrypt(rand.Reader, []*big.Int{big.NewInt(7)}))

	var sum, zero paillier.Ciphertexts
	for _, summand := range []*paillier.Ciphertexts{&zero, c, &zero, c} {
		require.NoError(t, sum.AddTo(summand))
	}
	if got, summand := must(private.Decrypt(&sum))[0], must(private.Decrypt(c))[0]; got.Int64() != 14 || summand.Int64() != 7 {
		t.Errorf("the sum is %v and its summand %v, want 14 and 7", got, summand)
	}

	wantError(t, sum.AddTo(nil), "nil")
	wantError(t, zero.Extend(c.Encode()), "their key is needed")
	_, err := private.Decrypt(&zero)
	wantError(t, err, "decrypt")
	if len(zero.Encode()) != 0 {
		t.Error("the zero value has ciphertexts")
	}
}

func TestANegativeMessagePointsToPacking(t *testing.T) {
	_, err := must(testkey.Private(1024)).Public().Encrypt(rand.Reader, []*big.Int{big.NewInt(-5)})
	wantError(t, err, "a Packing encodes negative numbers")
}

func TestLoadingAKeyChangesOnlyItsReceiver(t *testing.T) {
	other, _, err := testkey.Deal(2048, 3, 2)
	require.NoError(t, err)
	private := must(testkey.Private(1024))
	key, shares, err := paillier.Deal(rand.Reader, private, 3, 2)
	require.NoError(t, err)

	public := private.Public()
	seven := []*big.Int{big.NewInt(7)}
	c := must(public.Encrypt(rand.Reader, seven))
	made := []*paillier.Ciphertexts{c, must(public.Constants(seven)), must(public.DecodeCiphertexts(c.Encode()))}
	encryptor := must(paillier.NewEncryptor(public, nil, paillier.DefaultExponentBits(public)))

	require.NoError(t, public.UnmarshalBinary(other.PublicKey.Encode()))
	if !public.Equal(other.PublicKey) {
		t.Error("the receiver does not have the loaded key")
	}
	later, _, err := encryptor.Encrypt(rand.Reader, seven)
	require.NoError(t, err)
	for i, c := range append(made, later) {
		if got := must(private.Decrypt(c))[0]; got.Cmp(seven[0]) != 0 {
			t.Errorf("ciphertext %d decrypts to %v, want 7", i, got)
		}
	}

	wantError(t, key.PublicKey.UnmarshalBinary(public.Encode()), "into a new PublicKey")
	require.NoError(t, other.PublicKey.UnmarshalBinary(public.Encode()))
	require.NoError(t, new(*key.PublicKey).UnmarshalBinary(public.Encode()))

	sent := must(key.PartialDecryptUnproved(shares[1], c)).Encode()
	partials := []*paillier.Partials{must(key.PartialDecryptUnproved(shares[0], c)), must(key.DecodePartials(2, sent))}
	former := *key
	require.NoError(t, key.UnmarshalBinary(other.Encode()))
	if got := must(former.Combine(partials))[0]; got.Cmp(seven[0]) != 0 {
		t.Errorf("the partial decryptions combine to %v, want 7", got)
	}
}

func TestAnEmptySubtotalAddsNothing(t *testing.T) {
	private := must(testkey.Private(1024))
	c := must(private.Public().Encrypt(rand.Reader, []*big.Int{big.NewInt(7)}))

	var total paillier.Ciphertexts
	received := must(private.Public().DecodeCiphertexts(nil))
	for _, subtotal := range []*paillier.Ciphertexts{{}, c, {}, {}, c, nil} {
		require.NoError(t, json.Unmarshal(must(json.Marshal(subtotal)), received))
		require.NoError(t, total.AddTo(received))
	}
	if got := must(private.Decrypt(&total))[0]; got.Int64() != 14 {
		t.Errorf("the total is %v, want 14", got)
	}
}

func throughJSON[T any](t *testing.T, sent *T) (received *T) {
	require.NoError(t, json.Unmarshal(must(json.Marshal(sent)), &received))
	return received
}

func TestWhatJSONDoesNotCarrySaysHowToSendIt(t *testing.T) {
	key, shares, err := testkey.Deal(1024, 3, 2)
	require.NoError(t, err)
	encryptor := must(paillier.NewEncryptor(key.PublicKey, nil, paillier.DefaultExponentBits(key.PublicKey)))
	c, witness, err := encryptor.Encrypt(rand.Reader, []*big.Int{big.NewInt(7)})
	require.NoError(t, err)
	partials, proof, err := key.PartialDecrypt(rand.Reader, shares[0], c, nil, nil)
	require.NoError(t, err)

	lostPartials := throughJSON(t, partials)
	wantError(t, key.VerifyPartials(c, lostPartials, proof, nil, nil), "DecodePartials")
	wantError(t, last(key.Combine([]*paillier.Partials{partials, lostPartials})), "DecodePartials")
	wantError(t, lostPartials.Extend(partials.Encode()), "DecodePartials")

	lostProof := throughJSON(t, proof)
	wantError(t, key.VerifyPartials(c, partials, lostProof, nil, nil), "DecodeDecryptionProof")
	lostKnowledge := throughJSON(t, must(encryptor.ProvePlaintexts(rand.Reader, c, witness, nil)))
	wantError(t, encryptor.VerifyPlaintexts(c, lostKnowledge, nil), "DecodePlaintextProof")

	packing := throughJSON(t, must(paillier.NewPacking(1024, 100, 3, 1)))
	wantError(t, last(packing.Pack(nil)), "NewPacking")
	wantError(t, last(packing.PackFloats([]float64{1}, 2)), "NewPacking")
	wantError(t, last(packing.UnpackFloats(nil, 1, 2)), "NewPacking")

	if packing.Plaintexts() != 0 || lostPartials.Encode() != nil || key.EncodeDecryptionProof(lostProof) != nil ||
		encryptor.EncodePlaintextProof(lostKnowledge) != nil {
		t.Error("an empty value has content")
	}
}

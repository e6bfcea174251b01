package transfer

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/sharing/wide"
)

// proved are both ends of count bits; spoil changes the verifier's numbers.
func proved(t testing.TB, bits []Key, count int, spoil func([]wide.Element)) (*Bits, *BitKeys) {
	t.Helper()
	keys := randomKeys(9, 2*baseTransfers+1)
	pairs := make([][2]Key, baseTransfers)
	chosen := make([]Key, baseTransfers)
	choices := keys[2*baseTransfers]
	for i := range pairs {
		pairs[i] = [2]Key{keys[2*i], keys[2*i+1]}
		chosen[i] = pairs[i][choices.bit(i)]
	}
	b, message := NewBits(pairs, nil, bits, count, Key{1, 2})
	k, answers, err := NewBitKeys(choices, chosen, nil, message, count, random(8).Element())
	require.NoError(t, err)
	if spoil != nil {
		told := make([]wide.Element, count)
		require.NoError(t, wide.Decode(told, answers))
		spoil(told)
		answers = wide.Append(nil, told)
	}
	require.NoError(t, b.Answer(answers))
	return b, k
}

func TestTagsOfBits(t *testing.T) {
	bits := randomKeys(3, 3)
	b, k := proved(t, bits, 300, nil)
	for i, tag := range b.Tags {
		want := k.Keys[i]
		if bits[i/128].bit(i%128) == 1 {
			want = wide.Add(want, k.Delta)
		}
		if tag != want {
			t.Fatalf("the tag of bit %d is wrong", i)
		}
	}
	require.NoError(t, b.Check(k.Show()))
}

// Whatever the bit is, a verifier that tells another number is caught, before the prover
// says anything that depends on it; and so is one that shows other choices.
func TestAVerifierCannotAskForABit(t *testing.T) {
	for value := range uint64(2) {
		b, k := proved(t, []Key{{Lo: value}}, 1, func(told []wide.Element) { told[0] = wide.Add(told[0], wide.FromInt(1)) })
		if b.Check(k.Show()) == nil {
			t.Errorf("bit %d: a wrong number was not noticed", value)
		}
		b, k = proved(t, []Key{{Lo: value}}, 1, nil)
		shown := k.Show()
		shown[100] ^= 1
		if b.Check(shown) == nil {
			t.Errorf("bit %d: a key that was not chosen was taken", value)
		}
	}
}

func FuzzBits(f *testing.F) {
	b, k := proved(f, randomKeys(3, 1), 100, nil)
	f.Add(k.Show())
	f.Fuzz(func(t *testing.T, data []byte) {
		_ = b.Check(data)
		other := *b
		_ = other.Answer(data)
		_, _, _ = NewBitKeys(Key{}, make([]Key, baseTransfers), nil, data, 100, wide.Element{})
	})
}

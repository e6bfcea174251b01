package transfer

import (
	"errors"
	"testing"

	"consilium/internal/test/require"
	"consilium/sharing/wide"
)

func random(seed byte) *wide.Expander { return wide.NewExpander([32]byte{seed}, 0) }

// ends are both ends of an extension.
func ends(t testing.TB) (*Chooser, *Offerer) {
	t.Helper()
	offer := NewBaseOffer(random(1), []byte("test"))
	choice := NewBaseChoice(random(2), []byte("test"))
	chooser, err := offer.Chooser(choice.Message())
	require.NoError(t, err)
	offerer, err := choice.Offerer(offer.Message())
	require.NoError(t, err)
	return chooser, offerer
}

func randomKeys(seed byte, count int) []Key {
	bytes := make([]byte, count*KeySize)
	random(seed).Bytes(bytes)

	keys := make([]Key, count)
	for i := range keys {
		keys[i] = keyAt(bytes[i*KeySize:])
	}
	return keys
}

func TestTheChooserHasTheKeysItChose(t *testing.T) {
	chooser, offerer := ends(t)
	seen := map[Key]bool{}
	for round, count := range []int{1, 128, 129, 1000} {
		choices := randomKeys(byte(10+round), blocks(count)-1)
		message, keys := chooser.Choose(choices, count, randomKeys(20, 1)[0])
		pairs, err := offerer.Offer(message, count)
		require.NoError(t, err)
		if len(keys) != count || len(pairs) != count {
			t.Fatalf("%d keys and %d pairs for %d transfers", len(keys), len(pairs), count)
		}
		for i, pair := range pairs {
			if keys[i] != pair[choices[i/128].bit(i%128)] {
				t.Fatalf("transfer %d of %d gives another key", i, count)
			}
			if pair[0] == pair[1] || seen[pair[0]] || seen[pair[1]] {
				t.Fatalf("transfer %d of %d repeats a key", i, count)
			}
			seen[pair[0]] = true
			seen[pair[1]] = true
		}
	}
}

// A chooser whose columns disagree is caught where the offerer's bit is 1, and else
// knows this bit: it reads k bits with probability 2⁻ᵏ.
func TestInconsistentChoicesAreCaughtOrMeetABitOfTheSecret(t *testing.T) {
	for column := range baseTransfers {
		chooser, offerer := endsOf(byte(column))
		// What an honest chooser sends, but with one choice turned over in one column.
		rows, message := chooser.choose(randomKeys(3, 2), 256, randomKeys(4, 1)[0])
		size := KeySize * blocks(256)
		message = lied(chooser, message, size, column)
		_, err := offerer.Offer(message, 256)
		if caught := errors.Is(err, ErrTransfers); caught != (offerer.choices.bit(column) == 1) {
			t.Errorf("column %d, bit %d: %v", column, offerer.choices.bit(column), err)
		}
		if len(rows) != 256 {
			t.Fatal("rows are missing")
		}
	}
}

// endsOf are both ends without base transfers.
func endsOf(seed byte) (*Chooser, *Offerer) {
	keys := randomKeys(seed, 2*baseTransfers+1)
	pairs := make([][2]Key, baseTransfers)
	chosen := make([]Key, baseTransfers)
	choices := keys[2*baseTransfers]
	for i := range pairs {
		pairs[i] = [2]Key{keys[2*i], keys[2*i+1]}
		chosen[i] = pairs[i][choices.bit(i)]
	}
	return NewChooser(pairs, nil), NewOfferer(choices, chosen, nil)
}

// lied turns one choice over in a column, and shows what fits unless the offerer's bit
// is 1: the hashes of the columns as they are, at the new point.
func lied(c *Chooser, message []byte, size, column int) []byte {
	again, _ := endsOf(byte(column))
	columns := make([]byte, baseTransfers*size)
	for i := range again.streams {
		again.streams[i][0].XORKeyStream(columns[i*size:(i+1)*size], columns[i*size:(i+1)*size])
	}
	message[column*size+5] ^= 8
	x := AppendKeys(AppendKeys(nil, randomKeys(3, 2)...), randomKeys(4, 1)...)
	h := newLinearHash(c.session, c.count, message[:baseTransfers*size], size)
	message = AppendKeys(message[:baseTransfers*size], h.sum(x))
	for i := range baseTransfers {
		message = AppendKeys(message, h.sum(columns[i*size:(i+1)*size]))
	}
	return message
}

func TestBaseTransfersHideTheOtherKey(t *testing.T) {
	offer := NewBaseOffer(random(1), []byte("test"))
	choice := NewBaseChoice(random(2), []byte("test"))
	chooser, err := offer.Chooser(choice.Message())
	require.NoError(t, err)
	other, err := NewBaseChoice(random(2), []byte("another session")).Offerer(offer.Message())
	require.NoError(t, err)
	message, _ := chooser.Choose(randomKeys(5, 1), 128, Key{})
	if _, err := other.Offer(message, 128); !errors.Is(err, ErrTransfers) {
		t.Errorf("transfers of another session were taken: %v", err)
	}
}

func FuzzBase(f *testing.F) {
	offer := NewBaseOffer(random(1), nil)
	choice := NewBaseChoice(random(2), nil)
	f.Add(offer.Message())
	f.Add(choice.Message())
	f.Fuzz(func(_ *testing.T, data []byte) {
		_, _ = offer.Chooser(data)
		_, _ = choice.Offerer(data)
	})
}

func FuzzChoices(f *testing.F) {
	chooser, offerer := endsOf(1)
	message, _ := chooser.Choose(randomKeys(3, 1), 100, Key{})
	f.Add(message)
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = offerer.Offer(data, 100)
	})
}

func BenchmarkExtension(b *testing.B) {
	chooser, offerer := endsOf(1)
	choices := randomKeys(3, 1<<9)
	for b.Loop() {
		message, _ := chooser.Choose(choices, 1<<16, Key{})
		if _, err := offerer.Offer(message, 1<<16); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/(1<<16), "ns/transfer")
}

func BenchmarkBase(b *testing.B) {
	for b.Loop() {
		ends(b)
	}
}

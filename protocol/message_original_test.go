package protocol

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"consilium/internal/test/require"
)

// checkAsOverANetwork fails unless a message in memory is hashed and decoded as its encoding would be.
func checkAsOverANetwork(t *testing.T, what string, m Message, d Description) {
	t.Helper()
	carried, err := DecodeMessage(m.Encode())
	require.NoError(t, err)

	if !bytes.Equal(m.signedBytes(d.Federation, d.Epoch), carried.signedBytes(d.Federation, d.Epoch)) || m.id() != carried.id() {
		t.Errorf("%s, slot %v: the hashes are those of another message", what, m.Slot)
	}
	got, gotErr := m.decode()
	want, wantErr := carried.decode()
	if !reflect.DeepEqual(got, want) || (gotErr == nil) != (wantErr == nil) {
		t.Errorf("%s, slot %v: the content is that of another message", what, m.Slot)
	}
}

func TestRecipientsShareAnOriginalWithoutChangingIt(t *testing.T) {
	masked := testDescription(4)
	masked.Scheme = SchemeMasked
	masked.Modulus = 64

	for _, w := range []*world{liarWorld(t), paillierWorld(t), newWorldOf(t, masked)} {
		w.run(Done)
		w.finished(AllOf(w.d.Thresholds.Parties))

		for _, m := range w.rounds[1].Posts() {
			checkAsOverANetwork(t, w.d.Scheme, m, w.d)
			if testing.AllocsPerRun(10, func() { _, _ = m.decode() }) > 0 {
				t.Errorf("%s, slot %v: a recipient decodes the message again", w.d.Scheme, m.Slot)
			}
		}
	}
}

func TestAnAlteredCopyIsTreatedAsIfFromANetwork(t *testing.T) {
	flipped := func(data []byte) []byte {
		data = slices.Clone(data)
		data[len(data)-1] ^= 1
		return data
	}

	w := newWorld(t, 4)
	w.run(Done)
	for what, alter := range map[string]func(*Message, *Description){
		"federation":  func(_ *Message, d *Description) { d.Federation = "other" },
		"epoch":       func(_ *Message, d *Description) { d.Epoch++ },
		"round":       func(m *Message, _ *Description) { m.Round++ },
		"description": func(m *Message, _ *Description) { m.Description[0] ^= 1 },
		"slot":        func(m *Message, _ *Description) { m.Slot.Step++ },
		"sender":      func(m *Message, _ *Description) { m.From++ },
		"signature":   func(m *Message, _ *Description) { m.Signature = flipped(m.Signature) },
		"payload":     func(m *Message, d *Description) { *m = Resigned(*m, flipped(m.Payload), *d, testSigner{m.From}) },
		"outline":     func(m *Message, d *Description) { *m = m.Outlined(d.Thresholds) },
	} {
		for _, m := range w.rounds[1].Posts() {
			d := w.d
			alter(&m, &d)
			checkAsOverANetwork(t, what, m, d)
		}
	}
}

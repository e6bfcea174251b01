package driver

import (
	"bytes"
	"reflect"
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

func TestAPositionCarriesAbsences(t *testing.T) {
	state := []byte("state")
	p := position{}.after(state, protocol.Set{}, 0)
	if released := append([]byte{0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0}, state...); !bytes.Equal(bytesOf(p), released) {
		t.Errorf("without absences it is encoded as %x", bytesOf(p))
	}

	p = p.after(state, protocol.NewSet(2), 1).again().after(state, protocol.NewSet(2, 3), 2)
	p = p.after(state, protocol.Set{}, 3).after(state, protocol.NewSet(2), 0).again()
	if want := []Absence{{2, 1, 3, 1, 2}, {3, 3, 3, 2, 2}, {2, 5, 5, 0, 0}}; !reflect.DeepEqual(p.absences, want) {
		t.Errorf("absences %v, want %v", p.absences, want)
	}

	encoded := bytesOf(p)
	decoded, err := decodePosition(encoded)
	require.NoError(t, err)
	if !reflect.DeepEqual(decoded, p) {
		t.Errorf("decoded %+v, want %+v", decoded, p)
	}
	for length := range len(encoded) - len(state) {
		if _, err := decodePosition(encoded[:length]); err == nil {
			t.Errorf("%d bytes are accepted", length)
		}
	}
}

func bytesOf(p position) []byte {
	s := p.encode()
	return append(s.Head, s.Body...)
}

func TestWitnessedAbsences(t *testing.T) {
	history := `{"round":0,"included":[1,2,3,4]}
{"round":1,"included":[1,2,3]}
{"round":1,"included":[1,2,3]}
{"round":2,"unopened":"too few"}
{"round":3,"included":[1,2,3]}
{"round":4,"incl
{"round":8,"included":[2,3,4]}
{"round":9,"included":[1,2,3,4]}
`
	want := []Absence{{Party: 4, From: 1, To: 3}, {Party: 1, From: 5, To: 8}}
	if got := witnessedAbsences([]byte(history), 1, 4); !reflect.DeepEqual(got, want) {
		t.Errorf("absences %v, want %v", got, want)
	}
}

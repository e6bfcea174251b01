package identity

import (
	"bytes"
	"testing"
)

// What a hospital posts as a key is looked at before anybody seals to it. Zeros
// are a point of low order, which the library refuses only when it is used.
func TestCheckKey(t *testing.T) {
	s := Sealer{}
	_, public, err := s.NewKey()
	if err != nil || s.CheckKey(public) != nil {
		t.Fatalf("a key is refused: %v, %v", err, s.CheckKey(public))
	}
	lowOrder := append([]byte(nil), public...)
	clear(lowOrder[len(public)-32:])
	outOfRange := append([]byte(nil), public...)
	// a coefficient above 3329
	outOfRange[0] = 0xff
	outOfRange[1] = 0xff
	for what, key := range map[string][]byte{
		"nothing": nil, "short": public[1:], "long": append(public[:len(public):len(public)], 0), "a point of low order": lowOrder,
		"a coefficient out of range": outOfRange,
	} {
		if s.CheckKey(key) == nil {
			t.Errorf("%s passes for a key", what)
		}
		if _, _, err := s.Seal(key, nil); err == nil {
			t.Errorf("%s is sealed to", what)
		}
	}
}

// A sealer that remembers its key opens what others open, also after another key, and after it was told to forget.
func TestSealerRemembersItsKey(t *testing.T) {
	s := NewSealer()
	info := []byte("box")
	var keys [2]struct{ private, encapsulation, key []byte }
	for i := range keys {
		private, public, err := s.NewKey()
		if err != nil {
			t.Fatal(err)
		}
		keys[i].private = private
		if keys[i].encapsulation, keys[i].key, err = s.Seal(public, info); err != nil {
			t.Fatal(err)
		}
	}
	for _, i := range []int{0, 0, 1, 0} {
		got, err := s.Open(keys[i].private, keys[i].encapsulation, info)
		if err != nil || !bytes.Equal(got, keys[i].key) {
			t.Errorf("box %d: %v", i, err)
		}
		if got, err := s.Open(keys[1-i].private, keys[i].encapsulation, info); err == nil && bytes.Equal(got, keys[i].key) {
			t.Errorf("box %d opens with the other key", i)
		}
		if i == 1 {
			s.Forget()
		}
	}
}

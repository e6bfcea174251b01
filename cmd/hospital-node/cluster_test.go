package main

import (
	"bytes"
	"encoding/base64"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/roster"
	"consilium/paillier/testkey"
)

// If there are more hospitals than holders of the key, the key says how many may combine their numbers: 9 of 18.
func TestThresholdOfKey(t *testing.T) {
	key, _, err := testkey.Deal(2048, 16, 9)
	require.NoError(t, err)
	r := &roster.Roster{Dropouts: 7, Members: make([]roster.Member, 18), Paillier: base64.StdEncoding.EncodeToString(key.Encode())}
	var out bytes.Buffer
	printTolerance(&app{stdout: &out}, r)
	if text, want := out.String(), "Nine hospitals that combine their numbers"; !strings.Contains(text, want) {
		t.Errorf("got %v, want it to contain %q", text, want)
	}
}

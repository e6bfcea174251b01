package membercmd

import (
	"bytes"
	"encoding/base64"
	"strings"
	"testing"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/test/require"
	"consilium/node/roster"
	"consilium/paillier/testkey"
)

func TestLostBoxesLowerTheColludersOfARoster(t *testing.T) {
	for dropouts, want := range map[int]int{0: 0, 1: 1} { // only the first roster admits scheme shamir
		if got := maxColluders(&roster.Roster{Liars: 1, Dropouts: dropouts, Members: make([]roster.Member, 7)}); got != want {
			t.Errorf("with %d dropouts, %d hospitals learn nothing, want %d", dropouts, got, want)
		}
	}
}

// If there are more hospitals than holders of the key, the key says how many may combine their numbers: 9 of 18. The text gives
// the smaller coalition that cheats.
func TestThresholdOfKey(t *testing.T) {
	key, _, err := testkey.Deal(2048, 16, 9)
	require.NoError(t, err)
	r := &roster.Roster{Dropouts: 7, Members: make([]roster.Member, 18), Paillier: base64.StdEncoding.EncodeToString(key.Encode())}
	if got := maxColluders(r); got != 8 {
		t.Errorf("%d hospitals that follow the protocol learn nothing, want 8", got)
	}

	var out bytes.Buffer
	printTolerance(&cli.App{Stdout: &out}, r)
	if text, want := out.String(), "Two hospitals are enough"; !strings.Contains(text, want) {
		t.Errorf("got %v, want it to contain %q", text, want)
	}
}

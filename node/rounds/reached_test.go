package rounds

import (
	"fmt"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/node/store"
	"consilium/protocol"
)

// A release that raises the computation of programs above 4 must still accept the entries of 0.5.0. Package trainer tests that their
// sums lead to the same states.
func TestEntryOfRelease050IsReplayed(t *testing.T) {
	const (
		checkpoint = "\x00\x00\x00\x00\x00\x00\x00\x01" + "\x00\x00\x00\x00" + "state" // round 1, no tries
		entry      = "entry\x04" +                                                     // of computation 4
			"\x4d\xcd\x4d\x09" + // CRC-32C of the next state
			"\x04" + "\x00\x00\x00\x00\x00\x00\x00\x02" + // two words of four bytes
			"\x00\x00\x00\x07" + "\xff\xff\xff\xfe" +
			"\x00\x00\x00\x00\x00\x00\x00\x02" + "\x00\x00\x00\x00" // round 2, no tries
	)

	dir := t.TempDir()
	files := []durable.File{store.State{Body: []byte(checkpoint)}.File(dir, 1), store.SumLog(dir).File(1, []byte(entry))}
	require.NoError(t, durable.WriteFiles(0o600, files...))

	r, _, err := Replay(dir, func(_ []byte, sum protocol.Vector) ([]byte, error) { return fmt.Append(nil, []int64(sum)), nil })
	require.NoError(t, err)
	if want := "[7 -2]"; r.Round != 2 || string(r.State) != want {
		t.Errorf("the log leads to round %d with the state %q, want round 2 with %q", r.Round, r.State, want)
	}
}

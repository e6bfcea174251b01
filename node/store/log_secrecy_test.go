package store

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/internal/test/secrecy"
	"consilium/protocol"
)

// A round's key is made when its log is opened, or together with the result of the round before.
func TestEveryLogHasAFreshKeyAndEveryRecordAFreshNonce(t *testing.T) {
	var pool secrecy.Pool
	for i, isPrepared := range []bool{false, false, true, true} {
		dir := t.TempDir()
		if isPrepared {
			files, err := RoundFiles(dir, 1)
			require.NoError(t, err)
			require.NoError(t, durable.WriteFiles(0o600, files...))
		}
		l, _ := open(t, dir)
		key, err := os.ReadFile(keyName(dir, 1))
		require.NoError(t, err)
		pool.Add(t, fmt.Sprint("the key of log ", i), key)

		for j := range 2 {
			record, err := l.encode(nil, protocol.Record{Secret: make([]byte, 32)})
			require.NoError(t, err)
			pool.Add(t, fmt.Sprintf("record %d of log %d", j, i), record[frameSize+1:])
		}

		// The nonces differ anyway, so the key needs a check of its own.
		pool.Add(t, fmt.Sprint("the keystream of log ", i), l.aead.Seal(nil, make([]byte, l.aead.NonceSize()), make([]byte, 16), nil))
	}
}

// A second link to the key's file shows what stays on the disk after its name is gone.
func TestTheKeyOfAFinishedRoundIsOverwritten(t *testing.T) {
	for name, end := range map[string]func(dir string) error{
		"EndRounds":   func(dir string) error { return EndRounds(dir, 2) },
		"ForgetRound": func(dir string) error { return ForgetRound(dir, 1) },
	} {
		dir := filled(t)
		link := filepath.Join(dir, "link")
		require.NoError(t, os.Link(keyName(dir, 1), link))
		require.NoError(t, end(dir))

		left, err := os.ReadFile(link)
		require.NoError(t, err)
		if !bytes.Equal(left, make([]byte, 32)) {
			t.Errorf("%s leaves the key on the disk", name)
		}
	}
}

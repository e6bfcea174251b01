package driver

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/store"
	"consilium/protocol"
)

// A log with another description normally restarts its round. One with a pledge must not, since that could reveal a second sum.
func TestARoundWithAPledgeIsNeitherFinishedNorBegunAnew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4, plan{Rounds: 2})
		f.Simulate()
		dir := node.StudyDir(f.Homes[0], f.study.Hash)
		require.NoError(t, os.MkdirAll(dir, 0o700))

		log, _, err := store.OpenLog(dir, 0, protocol.Hash{1})
		require.NoError(t, err)
		pledge := protocol.Message{
			From:        1,
			Description: protocol.Hash{1},
			Slot:        protocol.Slot{Phase: protocol.Attest, View: pledgeView},
			Signature:   make([]byte, 64),
		}
		require.NoError(t, log.Append([]protocol.Record{{Message: &pledge}}, true))
		require.NoError(t, log.Close())

		file := filepath.Join(dir, "round-000000.log")
		before, err := os.ReadFile(file)
		require.NoError(t, err)
		if _, err := f.run(t.Context(), f.config(0), 0); !errors.Is(err, ErrPledged) {
			t.Errorf("got %v, want %v", err, ErrPledged)
		}
		if after, _ := os.ReadFile(file); !bytes.Equal(after, before) {
			t.Error("the log has changed")
		}
	})
}

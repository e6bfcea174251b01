package store

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"consilium/internal/base/durable"
)

// restoredFile, in the home, says since when the home is one that was restored from a backup. It may have signed more than it
// remembers, so before it enters a round it asks the others for its own messages (package node/store).
const restoredFile = "restored"

// MarkRestored marks a home as restored.
func MarkRestored(home string, at time.Time) error {
	return durable.WriteFile(filepath.Join(home, restoredFile), []byte(at.UTC().Format(time.RFC3339Nano)+"\n"), 0o600)
}

// IsRestored reports whether the home is marked, as it is until one of its studies has completed that recall.
func IsRestored(home string) (bool, error) {
	_, err := os.Stat(filepath.Join(home, restoredFile))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// ForgetRestored removes the mark: the home knows again everything that it has signed.
func ForgetRestored(home string) error {
	err := os.Remove(filepath.Join(home, restoredFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

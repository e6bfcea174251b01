package backup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
)

// AuthorizedKeys lists the people who may ask over ssh. It is the only hidden file that a backup includes.
const AuthorizedKeys = ".ssh/authorized_keys"

// In these files a restored home keeps who had access to the page and over ssh. They admit nobody, and no backup includes them.
const (
	SuspendedPeople = ".suspended-people"
	SuspendedKeys   = ".ssh/suspended_keys"
)

// suspendAccess sets aside the files by which people have access to an unpacked home.
func suspendAccess(home string) error {
	err := os.Rename(filepath.Join(home, "page.json"), filepath.Join(home, SuspendedPeople))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	keys := filepath.Join(home, AuthorizedKeys)
	if err := os.Rename(keys, filepath.Join(home, SuspendedKeys)); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	// A key that root appends then goes into a file of the home's owner.
	return durable.WriteFile(keys, nil, 0o600)
}

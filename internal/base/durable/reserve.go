package durable

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
)

// A deletion is recorded before it frees any space, so it needs a little room itself. A folder's reserve holds that room. It consists
// of several files, so that it also holds inodes, and so that one operation leaves some of it to the next.
const (
	reserveFiles    = 4
	reserveFileSize = 64 << 10
)

func reserveFile(dir string, i int) string {
	return filepath.Join(dir, fmt.Sprint(".reserve-", i+1))
}

// FillReserve creates what is missing of a folder's reserve.
func FillReserve(dir string) error {
	for i := range reserveFiles {
		name := reserveFile(dir, i)
		if info, err := os.Lstat(name); err == nil && info.Size() >= reserveFileSize {
			continue
		}

		// A file system that compresses would store zeros in no space.
		filler := make([]byte, reserveFileSize)
		_, _ = rand.NewChaCha8([32]byte{byte(i)}).Read(filler) // it never fails
		if err := AppendFile(name, filler, 0); err != nil {
			return err
		}
	}
	return nil
}

// WithReserve calls try. For as long as that fails on a full disk, it gives up a part of the folder's reserve and calls it again.
func WithReserve(dir string, try func() error) error {
	err := try()
	for i := 0; i < reserveFiles && IsFull(err); i++ {
		if os.Remove(reserveFile(dir, i)) == nil {
			_ = SyncDir(dir) // some file systems reuse the blocks only after a commit
			err = try()
		}
	}
	return err
}

package backup

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"filippo.io/age"

	"consilium/internal/base/durable"
)

// Saved describes a backup that Save has written.
type Saved struct {
	Files    int // of the home
	Bytes    int64
	Previous string // where a file that this home did not write was moved; empty if there was none
	// Unrecorded says why the home could not note the backup as its own. The next Save then keeps this file, too.
	Unrecorded error
}

// Save writes a backup of a home into a file. An existing file is replaced only after the archive has passed the checks of
// Restore and the written bytes have been read back, and only if this home wrote it. Any other file is kept as FILE.previous.
func Save(file, home string, about About, recipients ...age.Recipient) (saved Saved, err error) {
	if file, err = durable.Target(file); err != nil {
		return saved, err
	}
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return saved, fmt.Errorf("%s is not a regular file, so a backup could not be read back from it", file)
	}
	folder, err := os.Stat(filepath.Dir(file))
	if err != nil {
		return saved, err
	}
	files, err := listHome(home, folder)
	if err != nil {
		return saved, fmt.Errorf("back up %s: %w", home, err)
	}

	temporary, err := os.CreateTemp(filepath.Dir(file), "."+filepath.Base(file)+".*")
	if err != nil {
		return saved, err
	}
	defer os.Remove(temporary.Name()) // unless it was renamed
	digest := sha256.New()
	saved.Files, err = encrypt(io.MultiWriter(temporary, digest), home, files, about, recipients)
	if err = errors.Join(err, temporary.Sync(), temporary.Close()); err != nil {
		return saved, err
	}

	hash, size, err := hashFile(temporary.Name())
	if err != nil {
		return saved, err
	}
	saved.Bytes = size
	if hash != hex.EncodeToString(digest.Sum(nil)) {
		return saved, fmt.Errorf("the backup read back from %s differs from what was written: check that disk. Nothing was replaced", filepath.Dir(file))
	}

	// The existing file counts as this home's own if its hash is on the home's list. Any other may be somebody's only backup.
	own := readOwn(home)
	replaced, _, err := hashFile(file)
	if !errors.Is(err, fs.ErrNotExist) && !slices.ContainsFunc(own, func(b ownBackup) bool { return b.SHA256 == replaced }) {
		if saved.Previous, err = setAside(file); err != nil {
			return saved, err
		}
	}
	if err := errors.Join(os.Rename(temporary.Name(), file), durable.SyncDir(filepath.Dir(file))); err != nil {
		return saved, err
	}

	saved.Unrecorded = writeOwn(home, append(own, ownBackup{Time: about.Time, SHA256: hash}))
	return saved, nil
}

func hashFile(name string) (hash string, size int64, err error) {
	f, err := os.Open(name)
	if err != nil {
		return "", 0, err
	}
	defer f.Close()

	digest := sha256.New()
	size, err = io.Copy(digest, f)
	return hex.EncodeToString(digest.Sum(nil)), size, err
}

// setAside renames a file to FILE.previous or, if that exists, to FILE.previous-2 and so on.
func setAside(file string) (string, error) {
	name := file + ".previous"
	for i := 2; ; i++ {
		if _, err := os.Lstat(name); err != nil {
			return name, os.Rename(file, name)
		}
		name = fmt.Sprintf("%s.previous-%d", file, i)
	}
}

// ownFile, in a home, lists the latest maxOwn backups that were made of it, the oldest first.
const (
	ownFile = "backups.json"
	maxOwn  = 1000
)

type ownBackup struct {
	Time   time.Time `json:"time"`
	SHA256 string    `json:"sha256"` // of the encrypted file
}

// readOwn returns no backups if the list cannot be read, with the effect that no file is replaced.
func readOwn(home string) (own []ownBackup) {
	if durable.ReadJSON(filepath.Join(home, ownFile), &own) != nil {
		return nil
	}
	return own
}

// writeOwn writes the list. If root writes it, it goes to the owner of the home.
func writeOwn(home string, own []ownBackup) error {
	data, err := json.Marshal(own[max(0, len(own)-maxOwn):])
	if err != nil {
		return err
	}
	file := filepath.Join(home, ownFile)
	if err := durable.WriteFile(file, data, 0o600); err != nil || os.Geteuid() != 0 {
		return err
	}

	info, err := os.Stat(home)
	if err != nil {
		return err
	}
	if owner, known := info.Sys().(*syscall.Stat_t); known {
		return os.Lchown(file, int(owner.Uid), int(owner.Gid))
	}
	return nil
}

// Latest returns the time of the latest backup that Save made of a home, or the zero time.
func Latest(home string) time.Time {
	if own := readOwn(home); len(own) > 0 {
		return own[len(own)-1].Time
	}
	return time.Time{}
}

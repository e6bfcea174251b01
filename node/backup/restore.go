package backup

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"filippo.io/age"

	"consilium/internal/base/durable"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/store"
)

// stagingFolder is the folder inside a home into which Restore unpacks, before it moves the files into place.
const stagingFolder = ".restoring"

// ErrNotEmpty says that the folder for a restored home has something in it.
var ErrNotEmpty = errors.New("is not empty")

// Restore puts a home back into a folder that is empty or missing, and returns when it is durable. A restore that was interrupted
// leaves no home. It can be repeated in the same folder, unless it had begun to move files into place.
//
// The home loses its invitations and removals that nobody has signed, since they may have been taken back after the backup. For the
// same reason, nobody has access to its page or over ssh: see [SuspendedPeople].
func Restore(from io.Reader, home string, identities ...age.Identity) (about About, files int, err error) {
	if err := prepare(home); err != nil {
		return about, 0, err
	}

	opened, err := age.Decrypt(dearmor(from), identities...)
	if wrong := (*age.NoIdentityMatchError)(nil); errors.As(err, &wrong) {
		return about, 0, errors.New("it is encrypted for another key or passphrase")
	}
	if err != nil {
		return about, 0, errors.New("it is not a backup: `hospital-node backup` writes one")
	}

	// The whole archive is unpacked and checked before any file reaches its place.
	half := filepath.Join(home, stagingFolder)
	defer func() { err = errors.Join(err, os.RemoveAll(half)) }()
	about, files, err = scan(opened, func(head *tar.Header, content io.Reader) error {
		return extract(content, filepath.Join(half, filepath.FromSlash(head.Name)), head)
	})
	if err != nil {
		return about, 0, err
	}

	lock, err := store.LockHome(home)
	if err != nil {
		return about, 0, err
	}
	defer func() { err = errors.Join(err, lock.Unlock()) }()
	if err := store.MarkRestored(half, time.Now()); err != nil {
		return about, 0, err
	}
	if err := invitation.DropUnsigned(half); err != nil {
		return about, 0, err
	}
	if err := suspendAccess(half); err != nil {
		return about, 0, err
	}
	return about, files, moveIntoHome(half, home)
}

// prepare creates the home and an empty stagingFolder in it. It refuses a home that has more than an interrupted restore leaves.
func prepare(home string) error {
	if err := makeFolder(home); err != nil {
		return err
	}
	there, err := os.ReadDir(home)
	if err != nil {
		return err
	}
	for _, entry := range there {
		if name := entry.Name(); name != stagingFolder && name != "lost+found" && name != "lock" {
			return fmt.Errorf("cannot restore the backup, because the folder %s %w: it contains %q", home, ErrNotEmpty, name)
		}
	}

	half := filepath.Join(home, stagingFolder)
	if err := os.RemoveAll(half); err != nil {
		return err
	}
	return os.Mkdir(half, 0o700)
}

// extract writes a file of the archive. Its content is durable on return, and its name is not.
func extract(from io.Reader, name string, head *tar.Header) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, privateMode(head.FileInfo().Mode()))
	if err != nil {
		return err
	}
	_, err = io.Copy(f, from)
	return errors.Join(err, os.Chtimes(name, head.ModTime, head.ModTime), durable.Sync(f), f.Close())
}

// moveIntoHome moves what was unpacked into the home, the key last: a folder without a key is no home. All other names are durable
// before the key's, so that no power cut leaves a home that starts without a part of its files.
func moveIntoHome(half, home string) error {
	if err := syncFolders(half); err != nil {
		return err
	}

	all, err := os.ReadDir(half)
	if err != nil {
		return err
	}
	for _, entry := range all {
		if entry.Name() == identity.KeyFile {
			continue
		}
		if err := os.Rename(filepath.Join(half, entry.Name()), filepath.Join(home, entry.Name())); err != nil {
			return err
		}
	}
	if err := durable.SyncDir(home); err != nil {
		return err
	}

	if err := os.Rename(filepath.Join(half, identity.KeyFile), filepath.Join(home, identity.KeyFile)); err != nil {
		return err
	}
	return durable.SyncDir(home)
}

// syncFolders makes all names below a folder durable.
func syncFolders(root string) error {
	return filepath.WalkDir(root, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		return durable.SyncDir(name)
	})
}

// makeFolder is os.MkdirAll for a private folder, whose name and those of its new parents are durable on return.
func makeFolder(dir string) error {
	parent := filepath.Dir(filepath.Clean(dir))
	if _, err := os.Stat(parent); errors.Is(err, fs.ErrNotExist) && parent != dir {
		if err := makeFolder(parent); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}

	// A home's account may be allowed to enter the folder above it, but not to open it.
	if err := durable.SyncDir(parent); !errors.Is(err, fs.ErrPermission) {
		return err
	}
	return nil
}

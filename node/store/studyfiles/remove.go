package studyfiles

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// RemoveAll removes a file or a tree, in which a program may have left read-only folders. It follows no symbolic link. Mount points stay
// untouched, together with the folders that lead to them, and that is no error.
func RemoveAll(path string) error {
	if isGone(os.Remove(path)) {
		return nil
	}

	parent, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer parent.Close()
	return removeEntry(parent, path, Mounts(path))
}

func isGone(err error) bool { return err == nil || errors.Is(err, fs.ErrNotExist) }

// removeEntry removes path, which is an entry of parent.
func removeEntry(parent *os.Root, path string, mounts []string) error {
	if slices.Contains(mounts, path) {
		return nil
	}

	// A folder is entered only after the kernel has called it "not empty". For a mount point it answers "busy", which also protects one
	// that has appeared since mounts was listed.
	name := filepath.Base(path)
	err := parent.Remove(name)
	if errors.Is(err, syscall.ENOTEMPTY) || errors.Is(err, syscall.EEXIST) {
		leadsToMount := slices.ContainsFunc(mounts, func(point string) bool { return strings.HasPrefix(point, path+"/") })
		if err := emptyFolder(parent, path, mounts); err != nil || leadsToMount {
			return err
		}
		err = parent.Remove(name)
	}
	return describeFailure(path, err)
}

// emptyFolder removes all that it can, and returns the first error.
func emptyFolder(parent *os.Root, path string, mounts []string) error {
	name := filepath.Base(path)
	_ = parent.Chmod(name, 0o700) // the next steps report a folder that stays closed
	folder, err := parent.OpenRoot(name)
	if err != nil {
		return describeFailure(path, err)
	}
	defer folder.Close()

	listing, err := folder.Open(".")
	if err != nil {
		return describeFailure(path, err)
	}
	defer listing.Close()

	entries, err := listing.Readdirnames(0)
	err = describeFailure(path, err)
	for _, entry := range entries {
		err = cmp.Or(err, removeEntry(folder, filepath.Join(path, entry), mounts))
	}
	return err
}

// describeFailure adds the whole path to an error of an os.Root. A file that is already gone is no failure, since the node and a command
// may erase at the same time.
func describeFailure(path string, err error) error {
	if isGone(err) {
		return nil
	}
	return fmt.Errorf("remove %s: %w", path, cmp.Or(errors.Unwrap(err), err))
}

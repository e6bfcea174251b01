package studyfiles

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"consilium/internal/base/durable"
)

// These files are marks in a study's folder.
const (
	overFile     = "over"    // the secrets of an unfinished round have been erased
	deletedFile  = "deleted" // a person has deleted the study; it holds a Scope
	completeFile = "deletion-complete"
)

// ErrErased reports an attempt to resume a study whose secrets are gone.
var ErrErased = errors.New("the study has ended at this hospital and its secrets were erased, so it cannot be resumed: start a new study")

// CheckResumable returns ErrErased if files that the study needs in order to resume have been erased. A hospital that resumed without
// a round's log would contradict what it has signed, and could contribute two updates to one round.
func CheckResumable(dir string) error {
	if hasMark(dir, overFile) || IsDeleted(dir) {
		return ErrErased
	}
	return nil
}

// Erase removes the files of the given classes from the folder of a study that is over. It continues after an error. It leaves
// the places that [ListSpared] returns, which the caller has to name.
func Erase(dir string, classes ...Class) (err error) {
	for _, class := range classes {
		err = errors.Join(err, eraseClass(dir, class))
	}
	return err
}

func eraseClass(dir string, class Class) error {
	paths, err := List(dir, class)
	if len(paths) == 0 || err != nil {
		return err
	}

	remove := RemoveAll
	if class == Secret {
		if err := setMark(dir, overFile, nil); err != nil {
			return err
		}
		remove = removeSecret
	}

	for _, path := range paths {
		if class == Working && isLink(path) { // it is the only trace of where the program's files are
			continue
		}
		err = errors.Join(err, remove(path))
	}
	_ = syscall.Rmdir(filepath.Join(dir, sharesFolder)) // succeeds only if it is an empty folder
	return errors.Join(err, durable.SyncDir(dir))
}

// removeSecret overwrites a file before it removes it. It never writes through a symbolic link, and it spares itself a round's log,
// which may be large and is unreadable without its key.
func removeSecret(path string) error {
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() || filepath.Ext(path) == ".log" {
		return RemoveAll(path)
	}
	if err := durable.Erase(path); !errors.Is(err, fs.ErrNotExist) { // the node and a command may erase at the same time
		return err
	}
	return nil
}

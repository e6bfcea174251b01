package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/account"
	"consilium/node/invitation"
	"consilium/node/store/studyfiles"
)

// homeFile is a file of a home.
type homeFile struct {
	name   string // relative to the home, with slashes
	linked bool   // it is reached through a symbolic link inside the home
}

// walker lists the files of a home. It follows symbolic links, so that a folder that was moved to another disk is included.
type walker struct {
	home        string
	destination fs.FileInfo // the folder that receives the backup; may be nil
	mounts      []string    // in the working folders of programs, where a hospital may have put its whole archive
	files       []homeFile
}

// listHome returns the files to back up. The record comes last, so that it has every event on which the other files rest.
func listHome(home string, destination fs.FileInfo) ([]homeFile, error) {
	info, err := os.Stat(home)
	if err != nil {
		return nil, err
	}
	w := &walker{home: home, destination: destination, mounts: studyfiles.WorkingMounts(home)}
	if err := w.folder(homeFile{name: "."}, info, nil); err != nil {
		return nil, err
	}

	if at := slices.IndexFunc(w.files, func(m homeFile) bool { return m.name == recordFile }); at >= 0 {
		record := w.files[at]
		w.files = append(slices.Delete(w.files, at, at+1), record)
	}
	return w.files, nil
}

func (w *walker) path(m homeFile) string { return filepath.Join(w.home, filepath.FromSlash(m.name)) }

func (w *walker) folder(dir homeFile, info fs.FileInfo, parents []fs.FileInfo) error {
	if w.destination != nil && os.SameFile(info, w.destination) {
		return fmt.Errorf("%s belongs to the home, and the backup would be lost with it: name a file on another disk", w.path(dir))
	}
	if slices.ContainsFunc(parents, func(parent fs.FileInfo) bool { return os.SameFile(parent, info) }) {
		return fmt.Errorf("%s leads back to a folder above it: remove the symbolic link", w.path(dir))
	}

	entries, err := os.ReadDir(w.path(dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // a running node removes folders
		return err
	}
	for _, entry := range entries {
		if err := w.entry(dir, entry, append(parents, info)); err != nil {
			return err
		}
	}
	return nil
}

func (w *walker) entry(dir homeFile, entry fs.DirEntry, parents []fs.FileInfo) error {
	isLink := entry.Type()&fs.ModeSymlink != 0
	m := homeFile{name: path.Join(dir.name, entry.Name()), linked: dir.linked || isLink}
	if isTransient(m.name) || isLink && inProgramFolder(m.name) || slices.Contains(w.mounts, w.path(m)) {
		return nil
	}

	info, err := os.Stat(w.path(m))
	switch {
	case err != nil && isLink:
		return fmt.Errorf("cannot follow the symbolic link %s (%v): mount its disk, or remove the link", w.path(m), errors.Unwrap(err))
	case errors.Is(err, fs.ErrNotExist): // gone since the folder was read
		return nil
	case err != nil:
		return err
	case info.IsDir():
		return w.folder(m, info, parents)
	case info.Mode().IsRegular():
		w.files = append(w.files, m)
	}
	return nil
}

// isTransient reports whether a home needs no copy of a file: locks, files that are being written, and the secrets of the round
// that a study is in. These secrets are erased when the round ends, and no copy may outlive them.
func isTransient(inside string) bool {
	switch inside {
	case path.Dir(AuthorizedKeys), AuthorizedKeys:
		return false
	case "lock", "joining.lock", "status.json", "doctor.tmp", "lost+found", aboutFile, invitation.WishesFile:
		return true
	}

	name := path.Base(inside)
	if strings.HasPrefix(name, ".") || strings.HasPrefix(inside, ".") || strings.HasSuffix(name, ".half") || name == "lost+found" {
		return true
	}
	ofStudy, _ := path.Match("studies/*/*", inside)
	return ofStudy && (name == "parts" || strings.HasPrefix(name, "round-"))
}

// inProgramFolder reports whether a file lies in the working folder of a training program. Links there are not followed, because
// another hospital's code may have made them.
func inProgramFolder(inside string) bool {
	parts := strings.Split(inside, "/")
	return len(parts) > 3 && parts[0] == "studies" && parts[2] == "program"
}

// open opens the file. One that was no link when the home was listed may not lead out of the home now.
func (m homeFile) open(home string) (*os.File, error) {
	if m.linked {
		return os.Open(filepath.Join(home, filepath.FromSlash(m.name)))
	}
	return os.OpenInRoot(home, filepath.FromSlash(m.name))
}

// readableByOwner reports whether the account that owns a home could read an open file, by its mode and those of the folders above
// it. Root runs nightly backups, and a link in the home must not make it copy a file that the service account may not see.
func readableByOwner(home fs.FileInfo, name string, file fs.FileInfo) bool {
	owner := account.OwnerOf(home)
	if owner.UID == 0 || os.Geteuid() != 0 || account.OwnerOf(file).UID == owner.UID {
		return true
	}

	// bit is a permission in the position of "others". Shifted by three, it is the same permission for the group.
	permits := func(info fs.FileInfo, bit fs.FileMode) bool {
		of := account.OwnerOf(info)
		mode := info.Mode()
		return of.UID == owner.UID || of.GID == owner.GID && mode&(bit<<3) != 0 || mode&bit != 0
	}

	target, err := filepath.EvalSymlinks(name)
	if err == nil {
		target, err = filepath.Abs(target)
	}
	if now, statErr := os.Lstat(target); err != nil || statErr != nil || !os.SameFile(now, file) { // the link has been changed
		return false
	}

	const read, search = 4, 1
	for folder := target; folder != filepath.Dir(folder); {
		folder = filepath.Dir(folder)
		if info, err := os.Lstat(folder); err != nil || !permits(info, search) {
			return false
		}
	}
	return permits(file, read)
}

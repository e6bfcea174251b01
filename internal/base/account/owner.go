package account

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// maxLinks ends the resolution of a loop of symbolic links, at Linux's own limit.
const maxLinks = 40

// Owner is the account and group to which a file belongs.
type Owner struct{ UID, GID int }

// OwnerOf returns the owner of a file.
func OwnerOf(info fs.FileInfo) Owner {
	s := info.Sys().(*syscall.Stat_t)
	return Owner{int(s.Uid), int(s.Gid)}
}

// step is a file that the kernel passes when it resolves a path.
type step struct {
	name string
	fs.FileInfo
}

func (s step) isLink() bool { return s.Mode()&fs.ModeSymlink != 0 }

// resolve returns every folder and symbolic link on the way to a file, and the file itself. If one of them cannot be examined, it
// returns those before it with the error.
func resolve(path string) (steps []step, err error) {
	if !filepath.IsAbs(path) { // filepath.Abs would cancel "link/..", which the kernel follows
		dir, err := syscall.Getwd()
		if err != nil {
			return nil, err
		}
		path = dir + "/" + path
	}

	at := "/"
	rest := strings.Split(path, "/")
	for links := 0; len(rest) > 0; {
		name := filepath.Join(at, rest[0])
		rest = rest[1:]
		info, err := os.Lstat(name)
		if err != nil {
			return steps, err
		}
		if steps = append(steps, step{name, info}); !steps[len(steps)-1].isLink() {
			at = name
			continue
		}

		target, err := os.Readlink(name)
		if links++; links > maxLinks {
			err = &fs.PathError{Op: "resolve", Path: path, Err: syscall.ELOOP}
		}
		if err != nil {
			return steps, err
		}
		rest = append(strings.Split(target, "/"), rest...)
		if filepath.IsAbs(target) {
			at = "/"
		}
	}
	return steps, nil
}

// Controls reports whether an account can decide where a path leads, because it owns a folder or a symbolic link on the way.
func Controls(uid int, path string) bool {
	steps, err := resolve(path)
	// Owning the file at the end gives no say over where the path leads.
	if last := len(steps) - 1; err == nil && !steps[last].IsDir() {
		steps = steps[:last]
	}
	return slices.ContainsFunc(steps, func(s step) bool { return OwnerOf(s).UID == uid })
}

// ForeignLinkError reports that one account's symbolic link leads to the folder of another.
type ForeignLinkError struct {
	Link, Folder           string
	LinkOwner, FolderOwner int
}

func (e *ForeignLinkError) Error() string {
	return fmt.Sprintf("the symbolic link %s belongs to user %d, and leads to %s of user %d. Its owner could choose whose rights this "+
		"command has: name the folder itself with --home", e.Link, e.LinkOwner, e.Folder, e.FolderOwner)
}

// HomeOwner returns the account as which root has to work in a home. That is the owner of the folder, which the account cannot
// change, whereas it can replace every file inside.
//
// A folder of root may still be another account's home, as volumes in containers are. It then belongs to the owner of key, its
// private key. If others may write to such a folder, each of the files in settings counts too, because they name commands.
func HomeOwner(home, key string, settings ...string) (Owner, error) {
	steps, err := resolve(home)
	if err != nil {
		return Owner{}, err
	}

	folder := steps[len(steps)-1]
	owner := OwnerOf(folder)
	if owner.UID == 0 {
		files := []string{key}
		if folder.Mode().Perm()&0o022 != 0 { // writable by its group or by others
			files = append(files, settings...)
		}
		owner = firstOwnerButRoot(folder.name, files)
	}

	for _, s := range steps {
		// The owner of a link on the way could point it at any account's folder, and so choose the account.
		if uid := OwnerOf(s).UID; s.isLink() && uid != 0 && uid != owner.UID && IsKnown(uid) {
			return Owner{}, &ForeignLinkError{s.name, folder.name, uid, owner.UID}
		}
	}
	return owner, nil
}

// firstOwnerButRoot looks at each file before it looks at where a link leads, so that an account's link to a file of root counts as
// the account's.
func firstOwnerButRoot(folder string, files []string) Owner {
	for _, stat := range []func(string) (fs.FileInfo, error){os.Lstat, os.Stat} {
		for _, file := range files {
			if info, err := stat(filepath.Join(folder, file)); err == nil && OwnerOf(info).UID != 0 {
				return OwnerOf(info)
			}
		}
	}
	return Owner{}
}

// Nobody is the user that the kernel shows for files whose owner has no ID in this user namespace.
const Nobody = 65534

// IsKnown reports whether the owner of a file is a real account. Outside a user namespace that includes [Nobody].
func IsKnown(uid int) bool {
	if uid != Nobody {
		return true
	}

	// Outside any user namespace, the map is the identity on all IDs.
	mapping, err := os.ReadFile("/proc/self/uid_map")
	return err != nil || slices.Equal(strings.Fields(string(mapping)), []string{"0", "0", "4294967295"})
}

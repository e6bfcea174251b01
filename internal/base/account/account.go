// Package account lets a command that root has typed run as the account that owns a home, and still use the files that root names.
//
// The account controls everything in its home, including symbolic links and the paths in its settings, so none of that may be
// followed with root's rights. After [Switch] the process therefore runs as the account, and [Access] repeats an operation as root
// only if it was denied for a path outside the home that [Allow] has named and that the account cannot redirect. In a process that
// has not switched, the functions of this package do what those of package os do.
package account

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"syscall"

	"consilium/internal/base/strict"
)

// switched describes the switch of this process. It is global because the credentials of a process are.
var switched struct {
	sync.Mutex
	uid, gid int
	home     string          // absolute
	allowed  map[string]bool // absolute paths; nil unless root's rights can be regained
}

// Switch makes a process of root run as another account. With keepRoot, root remains its saved user ID for [Access]; programs that
// it starts never inherit that ID.
func Switch(uid, gid int, groups []int, home string, keepRoot bool) error {
	// With PWD set, os.Getwd and filepath.Abs examine the working directory, which the account may be unable to enter.
	if err := errors.Join(os.Unsetenv("PWD"), syscall.Setgroups(groups)); err != nil {
		return err
	}
	if !keepRoot {
		return errors.Join(syscall.Setgid(gid), syscall.Setuid(uid))
	}

	home, err := filepath.Abs(home)
	if err != nil {
		return err
	}

	// Make the account the real ID while root is still the effective one, which leaves root as the saved ID. Then drop the effective
	// ID.
	if err := errors.Join(syscall.Setregid(gid, 0), syscall.Setreuid(uid, 0), setEffective(uid, gid)); err != nil {
		return err
	}

	switched.Lock()
	defer switched.Unlock()
	switched.uid = uid
	switched.gid = gid
	switched.home = home
	switched.allowed = map[string]bool{}
	return nil
}

func setEffective(uid, gid int) error { return errors.Join(syscall.Setegid(gid), syscall.Seteuid(uid)) }

// Allow declares that root has named these paths. Those in the home are ignored.
func Allow(paths ...string) {
	switched.Lock()
	defer switched.Unlock()
	if switched.allowed == nil {
		return
	}

	for _, path := range paths {
		if absolute, err := filepath.Abs(path); err == nil && path != "" && !Within(switched.home, absolute) {
			switched.allowed[absolute] = true
		}
	}
}

// Within reports whether a path is a folder itself or lies below it, either as written or through symbolic links.
func Within(folder, path string) bool {
	folder, errFolder := filepath.Abs(folder)
	path, errPath := filepath.Abs(path)
	if errFolder != nil || errPath != nil {
		return false
	}

	info, _ := os.Stat(folder)
	for ; path != folder; path = filepath.Dir(path) {
		if above, err := os.Stat(path); err == nil && info != nil && os.SameFile(info, above) {
			return true
		}
		if path == filepath.Dir(path) {
			return false
		}
	}
	return true
}

// Access calls use with a path. If permission is denied and root has named that path, it calls use again with root's rights. These
// hold for the whole process meanwhile, so nothing may work in the home concurrently, and use must not start a program.
func Access[T any](path string, use func(path string) (T, error)) (T, error) {
	result, err := use(path)
	if !errors.Is(err, fs.ErrPermission) || !raise(path) {
		return result, err
	}

	defer lower()
	return use(path)
}

// raise regains root's rights for an allowed path, and reports whether it has changed the credentials.
func raise(path string) bool {
	switched.Lock()
	defer switched.Unlock()
	if absolute, err := filepath.Abs(path); err != nil || !switched.allowed[absolute] || os.Geteuid() == 0 {
		return false
	}
	if setEffective(0, 0) != nil {
		return false
	}

	// Only root can examine the whole path. If the account can redirect it, root would open a file of the account's choice.
	if Controls(switched.uid, path) {
		dropRights()
		return false
	}
	return true
}

func lower() {
	switched.Lock()
	defer switched.Unlock()
	dropRights()
}

// dropRights returns to the account. The caller holds the lock.
func dropRights() {
	if err := setEffective(switched.uid, switched.gid); err != nil {
		panic(fmt.Sprintf("give up root's rights: %v", err)) // continuing would work in the home as root
	}
}

// Do is [Access] for an operation without a result.
func Do(path string, operation func() error) error {
	_, err := Access(path, func(string) (struct{}, error) { return struct{}{}, operation() })
	return err
}

// Open is [os.Open] through [Access].
func Open(path string) (*os.File, error) { return Access(path, os.Open) }

// ReadFile reads a small file, such as a table.toml or a key, through [Access].
func ReadFile(path string) ([]byte, error) { return Access(path, strict.ReadFile) }

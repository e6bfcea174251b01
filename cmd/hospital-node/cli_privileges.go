package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"consilium/internal/base/account"
	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node/identity"
)

// Annotations of commands that treat root differently from the others.
const (
	keepsRoot = "keeps-root" // it stays root, since it copies a whole home
	dropsRoot = "drops-root" // it serves other people, so it gives up root's rights for good
)

// nobody is the owner that the kernel shows for files of accounts unknown here.
const nobody = 65534

// pathFlags are the flags that name a file or folder, in commands that have a home.
var pathFlags = []string{"data", "dictionary", "files", "identity", "model", "out", "passphrase-file", "roster", "study",
	"table"}

// actAsOwner switches from root to the account that owns the hospital's folder. Files of root would otherwise keep the service
// from working. The paths on the command line remain accessible with root's rights, through package account. Where root may not
// switch, as in some containers, it stays root.
func (a *app) actAsOwner(cmd *cobra.Command, args []string) {
	if flag := cmd.Flags().Lookup("home"); flag != nil {
		a.home = flag.Value.String()
	}
	if a.home == "" || os.Geteuid() != 0 || cmd.Annotations[keepsRoot] != "" {
		return
	}
	uid, gid, ok := ownerOf(a.home)
	if !ok || uid == 0 || uid == nobody {
		return
	}
	a.switched = account.Switch(uid, gid, groupsOf(uid, gid), a.home, cmd.Annotations[dropsRoot] == "") == nil

	paths := slices.Clone(args)
	for _, name := range pathFlags {
		if flag := cmd.Flags().Lookup(name); flag != nil && flag.Changed {
			paths = append(paths, flag.Value.String())
		}
	}
	account.Allow(paths...)
	for _, path := range paths {
		account.Allow(tableNamedByRoot(path))
	}
}

func groupsOf(uid, gid int) []int {
	groups := []int{gid}
	if owner, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		ids, _ := owner.GroupIds()
		for _, id := range ids {
			if n, err := strconv.Atoi(id); err == nil {
				groups = append(groups, n)
			}
		}
	}
	return groups
}

// tableNamedByRoot returns the file that a table.toml names, provided that only root can have written it. Otherwise it returns "".
func tableNamedByRoot(path string) string {
	if !strings.EqualFold(filepath.Ext(path), ".toml") {
		return ""
	}
	info, err := account.Access(path, os.Lstat)
	if err != nil || !info.Mode().IsRegular() || info.Mode().Perm()&0o002 != 0 || uidOf(info) != 0 {
		return ""
	}
	m, err := table.ReadMapping(path)
	if err != nil || m.File == "" {
		return ""
	}
	return m.Path()
}

func uidOf(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }

// writeOutput writes a file that the person has named.
func writeOutput(file string, data []byte, mode fs.FileMode) error {
	return account.Do(file, func() error { return durable.WriteThrough(file, data, mode) })
}

// checkUnused refuses the name of an existing file.
func checkUnused(file string) error {
	if _, err := account.Access(file, os.Stat); err == nil {
		return &usageError{fmt.Errorf("%s exists: name another file with --out", file)}
	}
	return nil
}

// ownerOf returns the owner of a home: that of its key, or of the folder if it has no key yet.
func ownerOf(home string) (uid, gid int, ok bool) {
	for _, name := range []string{filepath.Join(home, identity.KeyFile), home} {
		if info, err := os.Stat(name); err == nil {
			if s, is := info.Sys().(*syscall.Stat_t); is {
				return int(s.Uid), int(s.Gid), true
			}
		}
	}
	return 0, 0, false
}

// serviceAccount returns the account that has to read what root puts into a home. It owns the folder, which the package or an
// administrator has made for the service, or else the nearest existing folder above. made is the uppermost new folder.
func serviceAccount(home string) (made string, uid, gid int) {
	made, err := filepath.Abs(home)
	if err != nil {
		return home, 0, 0
	}
	uid, gid, ok := ownerOf(made)
	for up := filepath.Dir(made); !ok; up = filepath.Dir(up) {
		if uid, gid, ok = ownerOf(up); !ok {
			made = up
		}
	}
	return made, uid, gid
}

// chownTree gives an account the files that root has made in a folder.
func chownTree(folder string, uid, gid int) error {
	if os.Geteuid() != 0 || uid == 0 || uid == nobody {
		return nil
	}
	return filepath.WalkDir(folder, func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Lchown(name, uid, gid)
	})
}

// explainPermission explains why a file may not be opened. It is empty for other errors. It advises a change of owner only for the home
// itself, and only to the account that the home is meant for.
func (a *app) explainPermission(err error) string {
	path := (*fs.PathError)(nil)
	if !errors.Is(err, fs.ErrPermission) || !errors.As(err, &path) {
		return ""
	}
	name, owner := nearestOwner(path.Path)
	me := os.Geteuid()
	if owner == me {
		return fmt.Sprintf("the permissions of %s do not allow that", name)
	}
	fact := fmt.Sprintf("%s belongs to the account %s, and this runs as %s", name, accountName(owner), accountName(me))

	home, homeOwner := nearestOwner(a.home)
	key, keyOwner := nearestOwner(filepath.Join(a.home, identity.KeyFile))
	inHome := a.home != "" && account.Within(a.home, name)
	switch {
	case !inHome && a.switched:
		return fact + ", the owner of the home. Root's rights apply only to tables, studies and outputs that the command line " +
			"names, and never to `run`"
	case !inHome:
		return fact
	case homeOwner != me && keyOwner != me:
		return fact + ". Repeat the command with sudo"
	case filepath.Base(key) == identity.KeyFile:
		return fmt.Sprintf("%s. Give the home back to its account: sudo chown -R %s: %s", fact, words.Shell(accountName(me)),
			words.Shell(home))
	}
	return fact
}

// nearestOwner returns the absolute name and the owner of a file or, if that cannot be examined, of the nearest folder above it.
func nearestOwner(path string) (name string, uid int) {
	name, _ = filepath.Abs(path) // empty without a working directory, which leads to "."
	for {
		if info, err := os.Stat(name); err == nil {
			return name, uidOf(info)
		}
		if name == filepath.Dir(name) {
			return name, nobody
		}
		name = filepath.Dir(name)
	}
}

func accountName(uid int) string {
	if owner, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		return owner.Username
	}
	return strconv.Itoa(uid)
}

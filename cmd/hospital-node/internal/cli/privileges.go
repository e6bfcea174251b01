package cli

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

	"github.com/spf13/cobra"

	"consilium/internal/base/account"
	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/identity"
)

// This file deals with commands that root types for a home which belongs to a service account: the switch to that account, access to the
// files that root names, and advice after a "permission denied".

// Annotations of commands that treat root differently from the others.
const (
	KeepsRoot = "keeps-root" // it starts as root, since the backup and its keys are root's
	DropsRoot = "drops-root" // it serves other people, so it gives up root's rights for good
)

// pathFlags are the flags that name a file or folder, in commands that have a home.
var pathFlags = []string{"data", "dictionary", "files", "identity", "model", "out", "passphrase-file", "roster", "study",
	"table"}

// ActAsOwner switches from root to the account that owns the hospital's folder. Files of root would otherwise keep the service
// from working. The paths on the command line remain accessible with root's rights, through package account. Where root may not
// switch, as in some containers, it stays root.
func (a *App) ActAsOwner(cmd *cobra.Command, args []string) error {
	if flag := cmd.Flags().Lookup("home"); flag != nil {
		a.home = flag.Value.String()
		a.isHomeTyped = flag.Changed && flag.Annotations[EnvAnnotation] == nil
	}
	if a.home == "" || os.Geteuid() != 0 {
		return nil
	}

	owner, err := homeOwner(a.home)
	if link := (*account.ForeignLinkError)(nil); errors.As(err, &link) {
		return BadInput(err)
	}
	if err != nil && Exists(a.home) { // the kernel follows links that cannot be examined, as through a name that is too long
		return BadInput(fmt.Errorf("the owner of %s cannot be determined, so the command would keep root's rights: name the folder "+
			"itself with --home", a.home))
	}
	// The process stays as it is without a home, in a command that keeps root, and where the switch fails. Unless the command drops
	// root for good, SwitchTo keeps root as the saved user ID, with which package account opens the paths that are allowed below.
	if err != nil || cmd.Annotations[KeepsRoot] != "" || !a.SwitchTo(owner, cmd.Annotations[DropsRoot] == "") {
		return nil // a missing home is made, or reported, by the command
	}

	paths := slices.Clone(args)
	for _, name := range pathFlags {
		if flag := cmd.Flags().Lookup(name); flag != nil && flag.Changed {
			paths = append(paths, flag.Value.String())
		}
	}
	account.Allow(paths...)
	for _, path := range paths {
		account.Allow(tableNamedByRoot(path, owner))
	}
	return nil
}

// homeOwner returns the account that controls a home.
func homeOwner(home string) (account.Owner, error) {
	return account.HomeOwner(home, identity.KeyFile, node.SettingsFile, table.MappingFile)
}

// SwitchTo makes a process of root run as the owner of the home, and reports whether it does.
func (a *App) SwitchTo(owner account.Owner, keepRoot bool) bool {
	if os.Geteuid() == 0 && owner.UID != 0 && account.IsKnown(owner.UID) {
		a.switched = account.Switch(owner.UID, owner.GID, groupsOf(owner.UID, owner.GID), a.home, keepRoot) == nil
	}
	return a.switched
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
func tableNamedByRoot(path string, service account.Owner) string {
	if !strings.EqualFold(filepath.Ext(path), ".toml") {
		return ""
	}

	// In a folder of its own the account could replace the file after this check.
	trusted, _ := account.Access(path, func(path string) (bool, error) {
		info, err := os.Lstat(path)
		if err != nil {
			return false, err
		}
		owner := account.OwnerOf(info)
		mode := info.Mode()
		onlyRootWrites := owner.UID == 0 && mode&0o002 == 0 && (mode&0o020 == 0 || owner.GID == 0)
		return mode.IsRegular() && onlyRootWrites && !account.Controls(service.UID, path), nil
	})
	if !trusted {
		return ""
	}

	m, err := table.ReadMapping(path)
	if err != nil || m.File == "" {
		return ""
	}
	return m.Path()
}

// WriteOutput writes a file that the person has named.
func WriteOutput(file string, data []byte, mode fs.FileMode) error {
	return account.Do(file, func() error { return durable.WriteThrough(file, data, mode) })
}

// CheckUnused refuses the name of an existing file.
func CheckUnused(file string) error {
	if _, err := account.Access(file, os.Stat); err == nil {
		return BadInput(fmt.Errorf("%s exists: name another file with --out", file))
	}
	return nil
}

// ServiceAccount returns the account that has to read what root restores into a home. It owns the folder, which the package or an
// administrator has made for the service, or else the nearest existing folder above.
func ServiceAccount(home string) (account.Owner, error) {
	folder, err := filepath.Abs(home)
	for ; err == nil; folder = filepath.Dir(folder) {
		if owner, err := homeOwner(folder); !errors.Is(err, fs.ErrNotExist) {
			return owner, err
		}
	}
	return account.Owner{}, err
}

// explainPermission explains why a file may not be opened. It is empty for other errors. It advises a change of owner only for the home
// itself, and only to the account that the home is meant for.
func (a *App) explainPermission(err error) string {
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

	home, folderOwner := nearestOwner(a.home)
	key, keyOwner := nearestOwner(filepath.Join(a.home, identity.KeyFile))
	inHome := a.home != "" && account.Within(a.home, name)
	switch {
	case !inHome && a.switched:
		return fact + ", the owner of the home. Root's rights apply only to tables, studies and outputs that the command line " +
			"names outside the account's folders, and never to `run`"
	case !inHome:
		return fact
	// The home is another account's, so sudo is the remedy. In the next case it is this account's, with a stray file of another.
	case folderOwner != me && keyOwner != me:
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
			return name, account.OwnerOf(info).UID
		}
		if name == filepath.Dir(name) {
			return name, account.Nobody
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

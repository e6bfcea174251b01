package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"consilium/internal/base/words"
	"consilium/node/identity"
)

// keepsRoot marks commands that stay root, since they write files outside the home.
const keepsRoot = "keeps-root"

// nobody is the owner that the kernel shows for files of accounts unknown here.
const nobody = 65534

// actAsOwner switches from root to the account that owns the hospital's folder. Files of root would otherwise keep the service
// from working. Where root may not switch, as in some containers, it stays root.
func actAsOwner(cmd *cobra.Command) {
	flag := cmd.Flags().Lookup("home")
	if flag == nil || flag.Value.String() == "" || os.Geteuid() != 0 || cmd.Annotations[keepsRoot] != "" {
		return
	}
	uid, gid, ok := ownerOf(flag.Value.String())
	if !ok || uid == 0 || uid == nobody {
		return
	}
	groups := []int{gid}
	if account, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		ids, _ := account.GroupIds()
		for _, id := range ids {
			if n, err := strconv.Atoi(id); err == nil {
				groups = append(groups, n)
			}
		}
	}
	if syscall.Setgroups(groups) == nil && syscall.Setgid(gid) == nil {
		_ = syscall.Setuid(uid)
	}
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

// giveTo gives an account the files that root has made in a folder.
func giveTo(folder string, uid, gid int) error {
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

// denied names the owner of a file that may not be opened, and what to type. It is empty for other errors.
func denied(err error) string {
	path := (*fs.PathError)(nil)
	if !errors.Is(err, fs.ErrPermission) || !errors.As(err, &path) {
		return ""
	}
	me := accountName(os.Geteuid())
	name := path.Path
	for {
		if info, err := os.Lstat(name); err == nil {
			if s, is := info.Sys().(*syscall.Stat_t); is {
				return fmt.Sprintf("%s belongs to the account %s, and this runs as %s. If it is in the hospital's own folder: sudo "+
					"chown -R %s: %s",
					name, accountName(int(s.Uid)), me, strings.ReplaceAll(me, " ", ""), words.Shell(filepath.Dir(name)))
			}
		}
		if up := filepath.Dir(name); up != name {
			name = up
			continue
		}
		return ""
	}
}

func accountName(uid int) string {
	if account, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		return account.Username
	}
	return strconv.Itoa(uid)
}

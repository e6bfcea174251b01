package node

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
	"sync"
	"syscall"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/node/health"
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/node/store"
	"consilium/protocol"
)

const warningsInterval = 4 * time.Second

// warnings caches the warnings about this home for the log, `status` and the page.
type warnings struct {
	sync.Mutex
	at      time.Time
	ofHome  []string // as CheckHome found them at that time
	all     []string
	lowDisk bool // that has been logged
}

// isNew reports whether a warning has to be logged. The one about the disk has a figure that keeps changing, so it is logged once,
// until the disk has recovered.
func (w *warnings) isNew(text string) bool {
	if !strings.HasPrefix(text, diskPrefix) {
		return !slices.Contains(w.all, text)
	}
	logged := w.lowDisk
	w.lowDisk = true
	return !logged
}

// NoMetrics returns the warning that the address of the metrics cannot be bound.
func NoMetrics(address string, err error) string {
	return "there are no metrics (metrics in " + SettingsFile + "): " + (&ListenError{address, err}).Error()
}

// Warnings lists the problems of this home that do not stop its node, each with a remedy. It checks at most every four seconds, and
// logs new problems.
func (h *Hospital) Warnings() []string {
	h.warnings.Lock()
	defer h.warnings.Unlock()

	if now := time.Now(); now.Sub(h.warnings.at) >= warningsInterval {
		h.warnings.at = now
		h.warnings.ofHome = CheckHome(h.Home, h.Roster, h.Self)
		if h.warnings.lowDisk && diskHasRecovered(h.Home) {
			h.warnings.lowDisk = false
			h.Logger.Info(diskPrefix + h.Home + " has room again")
		}
	}

	found := append(slices.Clone(h.warnings.ofHome), health.Warnings(h.Home)...)
	for _, w := range found {
		if h.warnings.isNew(w) {
			h.Logger.Warn(w)
		}
	}
	h.warnings.all = found
	return slices.Clone(found)
}

// CheckHome returns warnings about a home's permissions, ownership, disk space and addresses, about a copy of it that has run, and
// about the evidence that it holds. self is the hospital's number in the roster, or 0.
func CheckHome(home string, r *roster.Roster, self protocol.Party) []string {
	all := []string{}
	add := func(text string) {
		if text != "" {
			all = append(all, text)
		}
	}
	add(keyPermissionWarning(home))
	add(ownershipWarning(home))
	add(DiskWarning(home))
	add(health.CopyWarning(home))
	if settings, err := ReadSettings(home); err == nil && self != 0 {
		add(AddressWarning(home, settings, r, self))
	}
	return append(all, store.EvidenceWarnings(home)...)
}

// keyPermissionWarning warns if other accounts have access to the identity key or the Paillier share.
func keyPermissionWarning(home string) string {
	for _, name := range []string{identity.KeyFile, identity.ShareFile} {
		file := filepath.Join(home, name)
		info, err := os.Stat(file)
		if err != nil || info.Mode().Perm()&0o077 == 0 {
			continue
		}

		whom := "everybody on this machine"
		if info.Mode().Perm()&0o007 == 0 {
			whom = "the group " + groupOf(info)
		}
		return fmt.Sprintf("%s can be read or changed by %s: chmod 600 %s", file, whom, shellPath(file))
	}
	return ""
}

// shellPath makes a path absolute and quotes it, for a command that the operator may paste into a shell.
func shellPath(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	return words.Shell(path)
}

func groupOf(info fs.FileInfo) string {
	s, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return "of the file"
	}
	id := strconv.Itoa(int(s.Gid))
	if group, err := user.LookupGroupId(id); err == nil {
		return group.Name
	}
	return id
}

// ownershipWarning names the first entry of a home that belongs to a different account than its key, typically after a command as
// root.
func ownershipWarning(home string) string {
	owner, ok := uidOf(filepath.Join(home, identity.KeyFile))
	if !ok {
		return ""
	}

	entries, err := os.ReadDir(home)
	if err != nil {
		return ""
	}
	for _, entry := range entries {
		file := filepath.Join(home, entry.Name())
		if uid, ok := uidOf(file); ok && uid != owner && entry.Name() != "lost+found" {
			return fmt.Sprintf("%s belongs to the account %s, and the home to %s: sudo chown -R %[3]s: %s",
				file, accountOf(uid), accountOf(owner), shellPath(home))
		}
	}
	return ""
}

func uidOf(file string) (uint32, bool) {
	info, err := os.Lstat(file)
	if err != nil {
		return 0, false
	}
	s, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 0, false
	}
	return s.Uid, true
}

func accountOf(uid uint32) string {
	id := strconv.Itoa(int(uid))
	if account, err := user.LookupId(id); err == nil {
		return account.Username
	}
	return id
}

// Disk returns the free bytes and inodes of a home's file system. counted is false if it has no fixed number of inodes.
func Disk(home string) (free, inodes uint64, counted bool, err error) {
	space, err := statDisk(home)
	return space.Bytes, space.Inodes, space.CountsInodes, err
}

// withDiskWarning replaces the warning about the disk, or adds it.
func withDiskWarning(warnings []string, now string) []string {
	return append(slices.DeleteFunc(warnings, func(w string) bool { return strings.HasPrefix(w, diskPrefix) }), now)
}

// NoRoom diagnoses an error that comes from a full or read-only disk. It returns "" for any other error. For a minute after such a
// diagnosis the warnings and the metrics show a full disk, even if the file system reports room, as it does under a quota.
func NoRoom(home string, err error) string { return diagnoseDisk(home, err) }

// CanWrite writes and removes a test file in a home, and explains a failure.
func CanWrite(home string) error {
	file := filepath.Join(home, "doctor.tmp")
	err := durable.WriteFile(file, make([]byte, 64<<10), 0o600)
	if err == nil {
		return os.Remove(file)
	}
	if why := NoRoom(home, err); why != "" {
		return errors.New(why)
	}
	return fmt.Errorf("%s cannot be written: %s", home, strings.TrimSpace(err.Error()))
}

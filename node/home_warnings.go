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
	"consilium/node/identity"
	"consilium/node/roster"
	"consilium/protocol"
)

const (
	minFreeBytes     = 100 << 20 // bytes
	minFreeInodes    = 100
	warningsInterval = 4 * time.Second
)

// warnings caches the warnings about this home for the log, `status` and the page.
type warnings struct {
	sync.Mutex
	at      time.Time
	all     []string
	metrics string // why there are no metrics
	lowDisk bool   // that has been logged
}

// isNew reports whether a warning has to be logged. The one about the disk has a figure that keeps changing, so it is logged once,
// until the disk has recovered.
func (w *warnings) isNew(warning string) bool {
	if !strings.HasPrefix(warning, diskWarningPrefix) {
		return !slices.Contains(w.all, warning)
	}
	logged := w.lowDisk
	w.lowDisk = true
	return !logged
}

// NoMetrics returns the warning that the address of the metrics cannot be bound.
func NoMetrics(address string, err error) string {
	return "there are no metrics (metrics in " + SettingsFile + "): " + (&ListenError{address, err}).Error()
}

func (w *warnings) setMetricsError(address string, err error) {
	w.Lock()
	defer w.Unlock()
	// The zero time expires the cache, so that the next call of Warnings shows the change.
	w.metrics = ""
	w.at = time.Time{}
	if err != nil {
		w.metrics = NoMetrics(address, err)
	}
}

// Warnings lists the problems of this home that do not stop its node, each with a remedy. It checks at most every four seconds, and
// logs new problems.
func (h *Hospital) Warnings() []string {
	h.warnings.Lock()
	defer h.warnings.Unlock()
	if now := time.Now(); now.Sub(h.warnings.at) >= warningsInterval {
		found := CheckHome(h.Home, h.Roster, h.Self)
		if h.warnings.metrics != "" {
			found = append(found, h.warnings.metrics)
		}
		for _, w := range found {
			if h.warnings.isNew(w) {
				h.Logger.Warn(w)
			}
		}
		if h.warnings.lowDisk && diskHasRecovered(h.Home) {
			h.warnings.lowDisk = false
			h.Logger.Info(diskWarningPrefix + h.Home + " has room again")
		}

		h.warnings.at = now
		h.warnings.all = found
	}
	return slices.Clone(h.warnings.all)
}

// CheckHome returns warnings about a home's permissions, ownership, disk space and addresses. self is the hospital's number in the
// roster, or 0.
func CheckHome(home string, r *roster.Roster, self protocol.Party) []string {
	all := []string{}
	add := func(text string) {
		if text != "" {
			all = append(all, text)
		}
	}
	add(keyPermissionWarning(home))
	add(ownershipWarning(home))
	add(diskWarning(home))
	if settings, err := ReadSettings(home); err == nil && self != 0 {
		add(AddressWarning(home, settings, r, self))
	}
	return all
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
	var disk syscall.Statfs_t
	if err := syscall.Statfs(home, &disk); err != nil {
		return 0, 0, false, err
	}
	return uint64(disk.Bavail) * uint64(disk.Bsize), uint64(disk.Ffree), disk.Files > 0, nil
}

// diskWarningPrefix begins every text of diskWarning.
const diskWarningPrefix = "the disk of "

// withDiskWarning replaces the warning about the disk, or adds it.
func withDiskWarning(warnings []string, now string) []string {
	return append(slices.DeleteFunc(warnings, func(w string) bool { return strings.HasPrefix(w, diskWarningPrefix) }), now)
}

// diskHasRecovered asks for twice the minimum, so that a disk which hovers at the limit is not logged at every crossing.
func diskHasRecovered(home string) bool {
	free, inodes, counted, err := Disk(home)
	return err == nil && free >= 2*minFreeBytes && (!counted || inodes >= 2*minFreeInodes)
}

func isDiskFull(home string) bool {
	free, inodes, counted, err := Disk(home)
	return err == nil && (free>>20 == 0 || counted && inodes == 0)
}

func diskWarning(home string) string {
	free, inodes, counted, err := Disk(home)
	switch {
	case err != nil:
		return ""
	case counted && inodes < minFreeInodes:
		return fmt.Sprintf("the disk of %s has inodes for %d more files only, however many bytes are free (`df -i %s`): "+
			"make room", home, inodes, home)
	case free>>20 == 0:
		return diskFullText(home)
	case free < minFreeBytes:
		return fmt.Sprintf("the disk of %s has %d MB left (`df -h %s`): make room", home, free>>20, home)
	}
	return ""
}

// NoRoom diagnoses an error that comes from a full or read-only disk. It returns "" for any other error.
func NoRoom(home string, err error) string {
	if errors.Is(err, syscall.EROFS) {
		return fmt.Sprintf("the disk of %s is read-only (`findmnt -T %s`): if a disk error has caused that, `dmesg` shows it. "+
			"Mount it for writing", home, home)
	}
	if !errors.Is(err, syscall.ENOSPC) && !errors.Is(err, syscall.EDQUOT) {
		return ""
	}
	if _, inodes, counted, err := Disk(home); err == nil && counted && inodes == 0 {
		return fmt.Sprintf("the disk of %s takes no more files, however many bytes are free: it has no inodes left (`df -i %s`). "+
			"Make room", home, home)
	}
	return diskFullText(home)
}

func diskFullText(home string) string {
	return fmt.Sprintf("the disk of %s is full (`df -h %s`): make room", home, home)
}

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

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
	littleRoom   = 100 << 20 // bytes
	fewInodes    = 100
	warningsEach = 10 * time.Second
)

// warnings holds the warnings about this home for the log, `status` and the page.
type warnings struct {
	sync.Mutex
	at      time.Time
	all     []string
	metrics string // why there are no metrics
}

// NoMetrics says why Prometheus gets no answer.
func NoMetrics(address string, err error) string {
	return "there are no metrics (metrics in " + SettingsFile + "): " + (&ListenError{address, err}).Error()
}

func (w *warnings) noMetrics(address string, err error) {
	w.Lock()
	defer w.Unlock()
	w.metrics, w.at = "", time.Time{}
	if err != nil {
		w.metrics = NoMetrics(address, err)
	}
}

// Warnings says what is wrong with this home although its node runs, and what to do about each problem.
func (h *Hospital) Warnings() []string {
	h.warnings.Lock()
	defer h.warnings.Unlock()
	if now := time.Now(); now.Sub(h.warnings.at) >= warningsEach {
		found := CheckHome(h.Home, h.Roster, h.Self)
		if h.warnings.metrics != "" {
			found = append(found, h.warnings.metrics)
		}
		for _, w := range found {
			if !slices.Contains(h.warnings.all, w) {
				h.Logger.Warn(w)
			}
		}
		h.warnings.at, h.warnings.all = now, found
	}
	return slices.Clone(h.warnings.all)
}

// CheckHome checks the files of a home, and its disk. self is the hospital's number in the roster.
func CheckHome(home string, r *roster.Roster, self protocol.Party) []string {
	all := []string{}
	add := func(text string) {
		if text != "" {
			all = append(all, text)
		}
	}
	add(readableKey(home))
	add(foreignFiles(home))
	add(littleDisk(home))
	if settings, err := ReadSettings(home); err == nil && self != 0 {
		add(AddressWarning(home, settings, r, self))
	}
	return all
}

func readableKey(home string) string {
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

// shellPath quotes a path for a command that people may paste into a shell in any folder.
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

// foreignFiles names files in a home that belong to another account than its key. Root may have made them.
func foreignFiles(home string) string {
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

// Disk returns how many bytes and files the disk of a home has room for. Some file systems do not count files.
func Disk(home string) (free, inodes uint64, counted bool, err error) {
	var disk syscall.Statfs_t
	if err := syscall.Statfs(home, &disk); err != nil {
		return 0, 0, false, err
	}
	return uint64(disk.Bavail) * uint64(disk.Bsize), uint64(disk.Ffree), disk.Files > 0, nil
}

func littleDisk(home string) string {
	free, inodes, counted, err := Disk(home)
	switch {
	case err != nil:
		return ""
	case counted && inodes < fewInodes:
		return fmt.Sprintf("the disk of %s has inodes for %d more files only, however many bytes are free (`df -i %s`): "+
			"make room", home, inodes, home)
	case free>>20 == 0:
		return noBytes(home)
	case free < littleRoom:
		return fmt.Sprintf("the disk of %s has %d MB left (`df -h %s`): make room", home, free>>20, home)
	}
	return ""
}

// NoRoom explains why a home cannot be written to. It returns "" for errors of another kind.
func NoRoom(home string, err error) string {
	if errors.Is(err, syscall.EROFS) {
		return fmt.Sprintf("the disk of %s is read-only (`findmnt -T %s`): that happens after a fault, too, and then `dmesg` has it. "+
			"Mount it for writing", home, home)
	}
	if !errors.Is(err, syscall.ENOSPC) && !errors.Is(err, syscall.EDQUOT) {
		return ""
	}
	if _, inodes, counted, err := Disk(home); err == nil && counted && inodes == 0 {
		return fmt.Sprintf("the disk of %s takes no more files, however many bytes are free: it has no inodes left (`df -i %s`). "+
			"Make room", home, home)
	}
	return noBytes(home)
}

func noBytes(home string) string {
	return fmt.Sprintf("the disk of %s is full (`df -h %s`): make room", home, home)
}

// CanWrite returns why a home cannot be written to, or nil.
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

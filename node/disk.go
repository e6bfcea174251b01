package node

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"
)

// This file says how much room a home has, in figures and in sentences for its operator.
//
// A file system may report room and still refuse writes, as under a quota. So a write that [diagnoseDisk] has recently attributed to a
// full disk counts as well.

// diskPrefix begins every sentence of this package.
const diskPrefix = "the disk of "

const (
	minFreeBytes  = 100 << 20
	minFreeInodes = 100

	// refusalLifetime is how long a refused write counts. It outlasts the pause between two attempts of a study.
	refusalLifetime = time.Minute
)

// diskSpace is what a file system has left for accounts other than root.
type diskSpace struct {
	Bytes, Inodes uint64
	CountsInodes  bool // false if the file system has no fixed number of them
}

// statDisk returns what the file system of a folder reports.
func statDisk(dir string) (diskSpace, error) {
	var fs syscall.Statfs_t
	if err := syscall.Statfs(dir, &fs); err != nil {
		return diskSpace{}, err
	}
	return spaceOf(&fs), nil
}

func spaceOf(fs *syscall.Statfs_t) diskSpace {
	return diskSpace{Bytes: uint64(fs.Bavail) * blockSize(fs), Inodes: uint64(fs.Ffree), CountsInodes: fs.Files > 0}
}

func (s diskSpace) isBelow(bytes, inodes uint64) bool {
	return s.Bytes < bytes || s.CountsInodes && s.Inodes < inodes
}

func (s diskSpace) isFull() bool { return s.isBelow(1<<20, 1) }

// usableSpace is Stat, with no bytes left after a refused write.
func usableSpace(home string) (diskSpace, error) {
	space, err := statDisk(home)
	if recentRefusal(home) != "" {
		space.Bytes = 0
	}
	return space, err
}

// IsDiskFull reports whether a home has less than a megabyte left, or no inode.
func IsDiskFull(home string) bool {
	space, err := usableSpace(home)
	return err == nil && space.isFull()
}

// diskHasRecovered asks for twice the room below which [DiskWarning] warns, so that a disk which hovers at the limit is not logged at every
// crossing.
func diskHasRecovered(home string) bool {
	space, err := usableSpace(home)
	return err == nil && !space.isBelow(2*minFreeBytes, 2*minFreeInodes)
}

// DiskWarning describes a disk that is full or nearly so. It returns "" for any other.
func DiskWarning(home string) string {
	if why := recentRefusal(home); why != "" {
		return why
	}

	switch space, err := statDisk(home); {
	case err != nil:
		return ""
	case space.isBelow(0, minFreeInodes):
		return fmt.Sprintf(diskPrefix+"%s has inodes for %d more files only, however many bytes are free (`df -i %[1]s`): make room",
			absolute(home), space.Inodes)
	case space.isFull():
		return describeFull(home)
	case space.Bytes < minFreeBytes:
		return fmt.Sprintf(diskPrefix+"%s has %d MB left (`df -h %[1]s`): make room", absolute(home), space.Bytes>>20)
	}
	return ""
}

func describeFull(home string) string {
	return fmt.Sprintf(diskPrefix+"%s is full (`df -h %[1]s`): make room", absolute(home))
}

// absolute returns a path for a message, which may be read in another folder than the node's.
func absolute(home string) string {
	path, _ := filepath.Abs(home) // empty without a working folder
	return cmp.Or(path, home)
}

// diagnoseDisk explains an error that comes from a full or read-only disk, and returns "" for any other. It remembers a full disk that the
// file system's figures do not show.
func diagnoseDisk(home string, err error) string {
	if errors.Is(err, syscall.EROFS) {
		return fmt.Sprintf(diskPrefix+"%s is read-only (`findmnt -T %[1]s`): if a disk error has caused that, `dmesg` shows it. "+
			"Mount it for writing", absolute(home))
	}

	why := ""
	switch {
	case errors.Is(err, syscall.ENOSPC):
		why = describeFull(home)
	case errors.Is(err, syscall.EDQUOT):
		why = fmt.Sprintf(diskPrefix+"%s is full, because its quota is used up (`quota -s`): make room, or raise the quota", absolute(home))
	default:
		return ""
	}

	switch space, unknown := statDisk(home); {
	case unknown != nil:
	case space.isBelow(0, 1):
		return fmt.Sprintf(diskPrefix+"%s takes no more files, however many bytes are free: it has no inodes left (`df -i %[1]s`). Make room",
			absolute(home))
	case !space.isBelow(minFreeBytes, minFreeInodes): // otherwise the figures warn already, and show at once when there is room again
		diskRefusals.Store(home, refusal{why, time.Now()})
	}
	return why
}

// probeDisk writes and removes a small file in a home, so that a process which has written nothing there learns of a full quota.
func probeDisk(home string) {
	f, err := os.CreateTemp(home, ".probe.*")
	if err == nil {
		_, err = f.Write(make([]byte, 64<<10))
		err = errors.Join(err, f.Close(), os.Remove(f.Name()))
	}
	diagnoseDisk(home, err)
}

// diskRefusals has the latest refusal of each home.
var diskRefusals sync.Map

// refusal is a write that has failed for lack of room, although the file system reported enough.
type refusal struct {
	why string
	at  time.Time
}

func recentRefusal(home string) (why string) {
	if r, found := diskRefusals.Load(home); found && time.Since(r.(refusal).at) < refusalLifetime {
		return r.(refusal).why
	}
	return ""
}

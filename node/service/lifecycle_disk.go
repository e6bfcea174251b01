package service

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"consilium/internal/base/durable"
	"consilium/node"
)

const (
	diskPoll = time.Second
	// minFreed is how much space must have been made before a write is tried again early. Other programs free a little all the time.
	minFreed = 1 << 20

	probeFile = "doctor.tmp" // in the home; node.CanWrite uses it too, so backups skip it
	probeSize = 64 << 10
)

// diskWait notices when a disk that was full or read-only has room again, so that a study resumes without waiting for retryAfter.
// Its methods accept nil, which stands for a failure with another cause.
type diskWait struct {
	probe    func() (free uint64, writable bool)
	free     uint64 // at the failure
	writable bool   // a small file still fitted then
	probed   time.Time
	over     bool
}

// newDiskWait returns nil unless err comes from the disk of the home.
func newDiskWait(home string, err error) *diskWait {
	if node.NoRoom(home, err) == "" {
		return nil
	}

	w := &diskWait{probed: time.Now(), probe: func() (uint64, bool) {
		free, _, _, _ := node.Disk(home) // 0 if unknown, and then the test file decides
		return free, node.CanWrite(home) == nil
	}}
	w.free, w.writable = w.probe()
	return w
}

// hasRoom reports whether the disk has improved since the failure. That a small file fits is no improvement if it fitted then, too:
// the study needs more, and would fail every second.
func (w *diskWait) hasRoom(now time.Time) bool {
	if w == nil {
		return false
	}
	if !w.over && now.Sub(w.probed) >= diskPoll {
		free, writable := w.probe()
		w.probed = now
		w.over = writable && (!w.writable || free >= w.free+minFreed)
	}
	return w.over
}

// withDiskError adds the error of a test file to err, if that shows a shortage and err does not. A training program is another
// process, whose failed write reaches the node only as its exit.
func withDiskError(home string, err error) error {
	if err == nil || isShortage(home, err) {
		return err
	}

	file := filepath.Join(home, probeFile)
	defer os.Remove(file)
	if probe := durable.WriteFile(file, make([]byte, probeSize), 0o600); isShortage(home, probe) {
		return fmt.Errorf("%w (%w)", err, probe)
	}
	return err
}

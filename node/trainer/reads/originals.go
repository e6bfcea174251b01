package reads

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/model/curve"
)

// Outside the sandbox a program gets links to the files that are not copied. Through these it can overwrite a file, and find all the others.

// These are for the approver of such a program.
const (
	LinksRisk   = "In a folder above 256 MiB, the program can overwrite or delete any original that the node's account can."
	LinksRemedy = "Make such a folder read-only for that account, or have your administrator set up the sandbox."
)

// CanWrite reports whether LinksRisk holds for a folder and the account of this process.
func (s Site) CanWrite(folder string) bool {
	if s.HasSandbox() {
		return false
	}

	var size int64
	canWrite := isWritable(folder)
	_ = visit(folder, func(e entry) { // Check reports an error
		if !e.IsDir() {
			size += e.Size()
		}
		canWrite = canWrite || isWritable(e.original)
	})
	return canWrite && size > maxCopiedBytes
}

// isWritable is a variable because tests may run as root.
var isWritable = func(name string) bool { return unix.Access(name, unix.W_OK) == nil }

// originals are the files of a hospital's folder, as Fill has found them.
type originals struct {
	sync.Mutex
	linked, copied []entry // an entry that has been noted has no FileInfo
	log            ChangeLog

	folder string
	top    fs.FileInfo // of folder, or nil
}

// isAway reports whether the folder's disk is gone: its path leads to another directory, or ends early on another file system. A folder
// that is missing from its own file system may have been deleted by the program.
func (o *originals) isAway() bool {
	if o.top == nil {
		return false
	}
	if now, err := os.Stat(o.folder); err == nil {
		return !os.SameFile(o.top, now)
	}

	for above := o.folder; above != filepath.Dir(above); {
		above = filepath.Dir(above)
		if now, err := os.Stat(above); err == nil {
			return now.Sys().(*syscall.Stat_t).Dev != o.top.Sys().(*syscall.Stat_t).Dev
		}
	}
	return false
}

// change is an original that has changed or vanished.
type change struct {
	entry
	hasVanished bool
	isSuspect   bool // the program could write to it through its link
}

// NoteChanges records the originals that have changed or vanished since Fill, each once. A program that has only copies can reach none,
// and is not watched. st may be nil.
func (st *Stage) NoteChanges() {
	if st == nil || len(st.originals.linked) == 0 {
		return
	}

	o := &st.originals
	o.Lock()
	defer o.Unlock()
	if changes := append(o.takeChanges(o.linked, true), o.takeChanges(o.copied, false)...); len(changes) > 0 {
		o.log.note(changes)
	}
}

// takeChanges skips a file that cannot be examined, since its server may be away.
func (o *originals) takeChanges(entries []entry, areLinked bool) (changes []change) {
	for i, e := range entries {
		if e.FileInfo == nil {
			continue
		}
		now, err := os.Stat(e.original)
		hasVanished := errors.Is(err, fs.ErrNotExist) && !o.isAway()
		if hasVanished || err == nil && !isUnchanged(e, now) {
			changes = append(changes, change{e, hasVanished, areLinked && !hasVanished && isWritable(e.original)})
			entries[i].FileInfo = nil
		}
	}
	return changes
}

// ChangeLog says where the changes to originals are recorded. Either field may be left out.
type ChangeLog struct {
	Dir   string    // the hospital's private folder of the study: it gets their number, and what CheckApproval needs
	Names io.Writer // the program's log, which alone may have their names, since these may be patients'
}

// changedFile, in ChangeLog.Dir, has the inodes of those originals, so that one which changes in several launches counts once.
const changedFile = "changed-originals"

func (l ChangeLog) note(changes []change) {
	var lines strings.Builder
	for _, c := range changes {
		verb := "changed"
		if c.hasVanished {
			verb = "vanished"
		}
		fmt.Fprintf(&lines, "%s has %s while the program ran.\n", words.Printable(c.original), verb)
	}

	if err := l.save(changes); err != nil {
		fmt.Fprintf(&lines, "That could not be recorded for the results: %v.\n", err)
	}
	if l.Names != nil {
		_, _ = io.WriteString(l.Names, lines.String()) // there is nowhere else to say it
	}
}

func (l ChangeLog) save(changes []change) (err error) {
	if l.Dir == "" {
		return nil
	}
	if slices.ContainsFunc(changes, func(c change) bool { return c.isSuspect }) {
		err = durable.WriteFile(filepath.Join(l.Dir, heldFile), nil, 0o600)
	}

	var inodes []uint64
	text, _ := durable.ReadFile(filepath.Join(l.Dir, changedFile))
	_ = json.Unmarshal(text, &inodes) // a damaged file is replaced
	for _, c := range changes {
		inodes = append(inodes, c.Sys().(*syscall.Stat_t).Ino)
	}
	slices.Sort(inodes)
	inodes = slices.Compact(inodes)

	remark := fmt.Sprintf("%s in the hospital's folder changed or vanished while the program ran; program.log says which. The folder "+
		"is too large to copy, so the program may have done that. Make the folder read-only, and let the program write only to new files.",
		words.Count(len(inodes), "file"))
	return errors.Join(err, curve.NoteRemark(l.Dir, "data-folder", remark), durable.WriteJSON(filepath.Join(l.Dir, changedFile), inodes))
}

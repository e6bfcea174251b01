package studyfiles

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"consilium/internal/base/durable"
)

// mountTable lists the mounts that this process sees under Linux. Device numbers would not do there, because a bind mount has that of
// its source.
const mountTable = "/proc/self/mountinfo"

// mountEscapes undoes the escapes of mountTable.
var mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// Mounts returns the mount points at and below a path, each spelt with that path as its prefix. If the path is a symbolic link, they
// are those below its target.
func Mounts(path string) (points []string) {
	resolved, err := resolve(path)
	if err != nil { // nothing is there, or nothing that the caller could read
		return nil
	}

	var candidates []string
	if table, err := os.ReadFile(mountTable); err == nil {
		candidates = parseMounts(string(table))
	} else {
		candidates = otherDevices(resolved)
	}

	for _, point := range candidates {
		inside, err := filepath.Rel(resolved, point)
		if err == nil && filepath.IsLocal(inside) && !(inside == "." && isLink(path)) {
			points = append(points, filepath.Join(path, inside))
		}
	}
	slices.Sort(points)
	return slices.Compact(points)
}

// WorkingMounts returns the mount points in the working folders of all programs of a home.
func WorkingMounts(home string) (points []string) {
	paths, _ := durable.Glob(home, "studies/*/*") // only a wrong pattern is an error
	for _, path := range paths {
		if Classify(filepath.Base(path)) == Working {
			points = append(points, Mounts(path)...)
		}
	}
	return points
}

// resolve returns an absolute path without symbolic links.
func resolve(path string) (string, error) {
	if !filepath.IsAbs(path) {
		current, err := os.Getwd()
		if err != nil {
			return "", err
		}
		path = current + string(filepath.Separator) + path // Join would cancel a leading ".." against a link in current
	}
	return filepath.EvalSymlinks(path)
}

func isLink(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode()&fs.ModeSymlink != 0
}

func parseMounts(table string) (points []string) {
	const pointField = 4
	for line := range strings.Lines(table) {
		if fields := strings.Split(line, " "); len(fields) > pointField {
			points = append(points, mountEscapes.Replace(fields[pointField]))
		}
	}
	return points
}

// otherDevices finds the mount points of a tree on a system without mountTable, such as macOS.
func otherDevices(top string) (points []string) {
	parent, err := os.Stat(filepath.Dir(top))
	if err != nil {
		return nil
	}

	device := parent.Sys().(*syscall.Stat_t).Dev
	_ = filepath.Walk(top, func(path string, info fs.FileInfo, _ error) error {
		if info == nil || !info.IsDir() || info.Sys().(*syscall.Stat_t).Dev == device {
			return nil
		}
		points = append(points, path)
		return fs.SkipDir
	})
	return points
}

// Spared is a place that no erasure enters, because its content may not be the study's: a mount point, or a working folder or log
// that has been replaced by a symbolic link.
type Spared struct {
	Path   string `json:"path"`
	Target string `json:"target,omitempty"` // of a link; empty for a mount point
}

// String tells an operator what is left, and what to do about it.
func (s Spared) String() string {
	if s.Target != "" {
		return s.Path + " is a symbolic link, so the files in " + s.Target + " are not erased. " +
			"They may contain patients' rows: erase them yourself, and then remove the link."
	}
	return s.Path + " is a mount point, so nothing in it is erased. If the program has written patients' rows there, erase them yourself."
}

// ListSpared returns what erasing a study's Working files leaves behind.
func ListSpared(dir string) (spared []Spared, err error) {
	paths, err := List(dir, Working)
	for _, path := range paths {
		spared = append(spared, SparedAt(path)...)
	}
	return spared, err
}

// SparedAt returns a path itself if it is a symbolic link, and otherwise the mount points at and below it.
func SparedAt(path string) (spared []Spared) {
	target, err := os.Readlink(path)
	if err != nil {
		for _, point := range Mounts(path) {
			spared = append(spared, Spared{Path: point})
		}
		return spared
	}

	if resolved, err := resolve(path); err == nil { // otherwise its disk may just not be mounted
		target = resolved
	}
	return []Spared{{Path: path, Target: target}}
}

// Size returns the bytes that removing a file or a folder would free, as far as they can be read.
func Size(path string) (size int64) {
	mounts := Mounts(path)
	_ = filepath.WalkDir(path, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return nil
		}

		isMounted := slices.Contains(mounts, name)
		if isMounted && entry.IsDir() {
			return fs.SkipDir
		}
		if info, err := entry.Info(); err == nil && info.Mode().IsRegular() && !isMounted {
			size += info.Size()
		}
		return nil
	})
	return size
}

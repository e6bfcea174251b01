package workdir

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/durable"
)

// Substitute makes the program find a copy of the file replacement where a relative path would have led it to original. The original
// stays untouched, and an absolute path still leads to it. Save leaves the copy out.
func (f *Folder) Substitute(original, replacement string) error {
	paths, err := pathsOf(original)
	if err != nil {
		return err
	}

	for _, path := range paths {
		name := strings.TrimPrefix(path, string(filepath.Separator))
		if err = f.unlinkFolders(filepath.Dir(name)); err == nil {
			err = copyInto(f.mirror, name, replacement)
		}
		if err != nil {
			return fmt.Errorf("put a hospital's part in place of %s: %w", original, err)
		}
		f.substituted = append(f.substituted, filepath.Join(f.mirror, name))
	}

	if f.scripts != nil {
		return f.scripts.Substitute(original, replacement)
	}
	return nil
}

// pathsOf returns the absolute paths of a file: as it is named, with the links to its folder resolved, and with all links resolved.
func pathsOf(file string) ([]string, error) {
	if !filepath.IsAbs(file) {
		current, err := durable.Resolve(".")
		if err != nil {
			return nil, err
		}
		file = filepath.Join(current, file)
	}

	folder, err := durable.Resolve(filepath.Dir(file))
	if err != nil {
		return nil, err
	}
	target, err := durable.Resolve(file)
	return slices.Compact([]string{filepath.Clean(file), filepath.Join(folder, filepath.Base(file)), target}), err
}

// unlinkFolders replaces each link on the way to a folder of the mirror by a folder of links, in which one entry can be exchanged.
func (f *Folder) unlinkFolders(name string) error {
	path := f.mirror
	for step := range strings.SplitSeq(name, string(filepath.Separator)) {
		path = filepath.Join(path, step)
		target, err := os.Readlink(path)
		if err != nil { // it is the clone's own folder, or copyInto makes it
			continue
		}

		if err := os.Remove(path); err != nil {
			return err
		}
		if err := os.Mkdir(path, 0o700); err != nil {
			return err
		}
		if err := linkEntries(target, path); err != nil {
			return err
		}
	}
	return nil
}

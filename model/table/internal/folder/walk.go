package folder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"consilium/internal/base/progress"
	"consilium/internal/base/words"
	"consilium/model/table/internal/filekind"
)

// maxDepth limits how deep a walk descends, whatever links it follows.
const maxDepth = 16

// litter has the names of the previews, recycle bins and indexes of file servers, operating systems and DICOM media, by lower case.
var litter = func() map[string]string {
	names := map[string]string{}
	for _, name := range []string{
		"@eaDir", "#recycle", "#snapshot", "@tmp", "@Recycle", "@Recently-Snapshot", "@__thumb", "~snapshot", "lost+found",
		"$RECYCLE.BIN", "RECYCLER", "System Volume Information", "DfsrPrivate", "Thumbs.db", "ehthumbs.db", "desktop.ini",
		"__MACOSX", "Network Trash Folder", "Temporary Items", "__pycache__", "thumbnails", "_thumbs", "previews", "DICOMDIR",
	} {
		names[strings.ToLower(name)] = name
	}
	return names
}()

// directory is a folder that holds images.
type directory struct {
	images int
	names  []string // of the folders from the root down to this one, without those of a split
	split  split
}

// walker collects the images below a root.
type walker struct {
	root      string
	maxImages int

	directories []*directory
	order       []placed // all images in the order of their paths
	leftOut     map[string]int
	linked      map[string]bool // the real paths of the folders outside root that links have led to
}

// placed is an image and its directory.
type placed struct {
	path string // from the root, with slashes
	in   *directory
}

// walk visits the folder root/dir, whose own names and split are in here. It follows links.
func (w *walker) walk(ctx context.Context, dir string, here *directory) error {
	if strings.Count(dir, "/") >= maxDepth {
		return fmt.Errorf("%s has folders more than %d deep: a link may point back to its own folder", w.root, maxDepth)
	}
	if isRepeated, err := w.isRepeated(dir); isRepeated || err != nil {
		w.leftOut["linked to a folder that is listed already"]++
		return err
	}

	entries, err := os.ReadDir(filepath.Join(w.root, dir))
	if err != nil {
		return w.unreadable(dir, err)
	}

	var folders []string
	modes := make([]fs.FileMode, len(entries))
	for i, entry := range entries {
		if modes[i] = w.modeOf(dir, entry); modes[i].IsDir() && whyLitter(entry.Name()) == "" {
			folders = append(folders, entry.Name())
		}
	}
	around := siblingsOf(folders)

	for i, entry := range entries {
		if ctx.Err() != nil {
			return ctx.Err()
		}

		name := entry.Name()
		why := whyLitter(entry.Name())
		switch {
		case why != "":
			w.leftOut[why]++
		case !modes[i].IsDir():
			err = w.addFile(ctx, path.Join(dir, name), modes[i], here)
		case around.hasImages && annotationName.MatchString(name):
			w.leftOut["named masks, labels or the like beside a folder of images (a table of paths can pair them)"]++
		default:
			err = w.walk(ctx, path.Join(dir, name), here.below(name, around))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isRepeated reports whether links lead to a folder whose images are listed under another path. They would count twice, and could be
// both trained and tested on. A folder's own place below the root comes before any link to it.
func (w *walker) isRepeated(dir string) (bool, error) {
	root, rootErr := filepath.EvalSymlinks(w.root)
	target, err := filepath.EvalSymlinks(filepath.Join(w.root, dir))
	if rootErr != nil || err != nil || target == filepath.Join(root, dir) {
		return false, nil
	}

	if parent, _ := filepath.EvalSymlinks(filepath.Join(w.root, path.Dir(dir))); strings.HasPrefix(parent+"/", target+"/") {
		return false, fmt.Errorf("%s has a link that points back to a folder above itself: remove it", w.root)
	}

	isLitter := func(name string) bool { return name != "." && whyLitter(name) != "" } // also "..", which leaves the root
	// A target below the root is listed in its own place, unless the walk skips a folder on the way there.
	if own, err := filepath.Rel(root, target); err == nil && !slices.ContainsFunc(strings.Split(filepath.ToSlash(own), "/"), isLitter) {
		return true, nil
	}

	isRepeated := w.linked[target]
	w.linked[target] = true
	return isRepeated, nil
}

// modeOf returns the type of an entry or, for a link that is not broken, of its target.
func (w *walker) modeOf(dir string, entry fs.DirEntry) fs.FileMode {
	if entry.Type()&fs.ModeSymlink != 0 {
		if info, err := os.Stat(filepath.Join(w.root, dir, entry.Name())); err == nil {
			return info.Mode().Type()
		}
	}
	return entry.Type()
}

// whyLitter says why a file or folder is skipped unseen, or returns "".
func whyLitter(name string) string {
	switch known := litter[strings.ToLower(name)]; {
	case known != "":
		return "named " + known
	case strings.HasPrefix(name, ".") || strings.HasPrefix(name, "~$"):
		return "hidden"
	case !utf8.ValidString(name):
		return "with a name that is not UTF-8"
	}
	return ""
}

// below returns the directory of a subfolder.
func (d *directory) below(name string, around siblings) *directory {
	if s := around.splitOf(name); s != noSplit {
		return &directory{names: d.names, split: cmp.Or(d.split, s)}
	}
	return &directory{names: append(d.names[:len(d.names):len(d.names)], name), split: d.split}
}

func (w *walker) addFile(ctx context.Context, file string, mode fs.FileMode, in *directory) error {
	if why := w.whyNoImage(file, mode); why != "" {
		w.leftOut[why]++
		return nil
	}

	if len(w.order) == w.maxImages {
		return fmt.Errorf("%s has more than %s images, which is the limit: name a folder with only those of the study",
			w.root, words.Thousands(w.maxImages))
	}
	if in.images == 0 {
		w.directories = append(w.directories, in)
	}
	in.images++
	w.order = append(w.order, placed{file, in})
	progress.Report(ctx, "images listed", len(w.order), 0)
	return nil
}

// whyNoImage says why a file gets no row, or returns "". A broken link with an image's name gets one, and is reported as missing.
func (w *walker) whyNoImage(file string, mode fs.FileMode) string {
	if filekind.Of(file) != "" {
		return ""
	}
	if extension := filekind.Printable(file); extension != "" {
		return "ending in ." + extension
	}

	if mode.IsRegular() && filekind.HasDICOMName(file) {
		switch is, err := filekind.IsDICOM(filepath.Join(w.root, file)); {
		case err != nil:
			return "unreadable"
		case is:
			return ""
		}
	}
	return "of an unknown kind"
}

// unreadable returns the error for a folder that cannot be listed. It gives a command that finds the folder instead of its name.
func (w *walker) unreadable(dir string, err error) error {
	if pathError := (*fs.PathError)(nil); errors.As(err, &pathError) {
		err = pathError.Err
	}
	if dir == "" {
		return fmt.Errorf("list the images in %s: %w", w.root, err)
	}
	return fmt.Errorf("list a subfolder of %s: %w; under the same account, `find -L %s -type d ! -readable` names it", w.root, err,
		words.Shell(w.root))
}

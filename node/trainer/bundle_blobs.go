package trainer

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"consilium/internal/base/words"
	"consilium/node/study/blob"
)

// maxText is the most bytes of text that a bundle holds. A proposal has 1 MiB, also for the dictionary, the list of tensors and a small
// model's values.
const maxText = 640 << 10

// AddFiles adds the named files below a folder, and all files of the named folders. Text goes into the bundle, where people read
// it, as far as there is room. Any other file is named by its hash, and travels separately.
func (b *Bundle) AddFiles(folder string, names []string) error {
	for _, name := range names {
		err := filepath.WalkDir(filepath.Join(folder, name), func(path string, d os.DirEntry, err error) error {
			if err != nil {
				return err
			}

			hidden := strings.HasPrefix(d.Name(), ".") || d.Name() == "__pycache__"
			switch {
			case hidden && d.IsDir() && path != folder:
				return filepath.SkipDir
			case hidden || d.IsDir():
				return nil
			case strings.HasSuffix(path, initialSuffix) && path != filepath.Join(folder, name): // left by an earlier packing
				return nil
			}

			relative, err := filepath.Rel(folder, path)
			if err != nil {
				return err
			}
			return b.addFile(filepath.ToSlash(relative), path)
		})
		if err != nil {
			return err
		}
	}
	return cmp.Or(b.shedLargeTexts(folder), b.checkBlobs())
}

// shedLargeTexts turns text files into binary ones until the rest fits a proposal. Data, such as a tokeniser's vocabulary, goes before
// source code, which approvers have to read.
func (b *Bundle) shedLargeTexts(folder string) error {
	excess := -maxText
	for _, f := range b.Files {
		excess += len(f.literal())
	}

	isCode := func(f File) bool {
		return slices.Contains([]string{".py", ".r", ".sh", ".jl"}, strings.ToLower(filepath.Ext(f.Name)))
	}
	largest := slices.SortedStableFunc(slices.Values(b.Files), func(f, g File) int { return len(g.Text) - len(f.Text) })
	for _, code := range []bool{false, true} {
		for _, f := range largest {
			if excess <= 0 || isCode(f) != code {
				continue
			}
			excess -= len(f.literal())
			b.Files = slices.DeleteFunc(b.Files, func(other File) bool { return other.Name == f.Name })
			if err := b.addBlob(f.Name, filepath.Join(folder, filepath.FromSlash(f.Name))); err != nil {
				return err
			}
		}
	}
	return nil
}

func (b *Bundle) addFile(name, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()

	text, err := io.ReadAll(io.LimitReader(file, maxText+1))
	if err != nil {
		return err
	}
	if len(text) <= maxText && utf8.Valid(text) && !bytes.Contains(text, []byte{0}) {
		b.Files = append(b.Files, File{name, strings.ReplaceAll(string(text), "\r\n", "\n")})
		return nil
	}
	return b.addBlob(name, path)
}

func (b *Bundle) addBlob(name, path string) error {
	ref, err := blob.Describe(name, path)
	if !slices.Contains(b.Blobs, ref) {
		b.Blobs = append(b.Blobs, ref)
	}
	return err
}

// checkBlobs refuses binary files that are too many or too large, or that would replace a file which people have read.
func (b *Bundle) checkBlobs() error {
	if len(b.Blobs) > maxFiles {
		return fmt.Errorf("the program has %d binary files, over the limit of %d: name fewer with --file", len(b.Blobs), maxFiles)
	}

	taken := map[string]bool{}
	total := int64(0)
	for _, f := range b.Files {
		taken[strings.ToLower(f.Name)] = true
	}
	for _, ref := range b.Blobs {
		if !pathName.MatchString(ref.Name) {
			return fmt.Errorf("the file %q needs another name, so that its path begins in the program's folder and has only letters, "+
				"digits, '_', '-' and '.'", ref.Name)
		}
		if taken[strings.ToLower(ref.Name)] {
			return fmt.Errorf("two files are named %q, if case is ignored: rename one of them", ref.Name)
		}
		if err := ref.Check(); err != nil {
			return err
		}
		taken[strings.ToLower(ref.Name)] = true
		total += ref.Size
	}

	if total > blob.MaxSize {
		return fmt.Errorf("the binary files total %s, over the %s limit for a study: install the others at the hospitals",
			words.Bytes(total), words.Bytes(blob.MaxSize))
	}
	return nil
}

// encodeRef writes the entry of a binary file.
func encodeRef(out io.Writer, table string, ref blob.Ref) {
	fmt.Fprintf(out, "\n%s\nname = %s\nsize = %d\nsha256 = %s\n", table, quote(ref.Name), ref.Size, quote(ref.SHA256))
}

// CopyBlobs copies the bundle's binary files into a folder, under their names, and verifies them. from is a home, or a folder that
// has them under their names.
func (b *Bundle) CopyBlobs(folder, from string) error {
	for _, ref := range b.Blobs {
		if err := ref.Copy(folder, filepath.FromSlash(ref.Name), blobPath(ref, from)); err != nil {
			return fmt.Errorf("copy a binary file of the program: %w", err)
		}
	}
	return nil
}

func blobPath(ref blob.Ref, from string) string {
	if ref.IsIn(from) {
		return ref.In(from)
	}
	return filepath.Join(from, filepath.FromSlash(ref.Name))
}

// sendBlobs streams the binary files to Serve, in their order.
func (b *Bundle) sendBlobs(w io.Writer, from string) error {
	for _, ref := range b.Blobs {
		file, err := os.Open(blobPath(ref, from))
		if err != nil {
			return err
		}
		_, err = io.CopyN(w, file, ref.Size)
		if err := errors.Join(err, file.Close()); err != nil {
			return fmt.Errorf("send %s to the sandbox: %w", ref.Name, err)
		}
	}
	return nil
}

// receiveBlobs stores what sendBlobs has sent, and reads nothing beyond it.
func (b *Bundle) receiveBlobs(folder string, r io.Reader) error {
	for _, ref := range b.Blobs {
		if err := ref.Write(folder, filepath.FromSlash(ref.Name), r); err != nil {
			return err
		}
	}
	return nil
}

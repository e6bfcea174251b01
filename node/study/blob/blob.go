package blob

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
)

const (
	// Folder, in a home, holds each binary file under its SHA-256.
	Folder = "binaries"

	// MaxSize limits the binary files of one program together, in bytes.
	MaxSize = 2_000_000_000

	partialPrefix = ".partial-" // of a file that is still being written
)

// Ref names a binary file.
type Ref struct {
	Name   string `toml:"name" json:"name"` // a relative path
	Size   int64  `toml:"size" json:"size"`
	SHA256 string `toml:"sha256" json:"sha256"`
}

// ErrDiffers reports content that is not the one which a Ref names.
var ErrDiffers = errors.New("it is not the file that the study names: its size or its SHA-256 differs")

// Check refuses a Ref whose hash could not serve as a file name, or whose size is out of bounds.
func (r Ref) Check() error {
	if hash, err := hex.DecodeString(r.SHA256); err != nil || len(hash) != sha256.Size || hex.EncodeToString(hash) != r.SHA256 {
		return fmt.Errorf("%q: sha256 has to be 64 lower-case hexadecimal digits", r.Name)
	}
	if r.Size < 0 || r.Size > MaxSize {
		return fmt.Errorf("%q is %s, over the %s limit for study files: install it at the hospitals", r.Name, words.Bytes(r.Size),
			words.Bytes(MaxSize))
	}
	return nil
}

// Describe hashes the file at path.
func Describe(name, path string) (Ref, error) {
	file, err := os.Open(path)
	if err != nil {
		return Ref{}, err
	}
	defer file.Close()

	hash := sha256.New()
	size, err := io.Copy(hash, io.LimitReader(file, MaxSize+1))
	if err != nil {
		return Ref{}, err
	}
	r := Ref{Name: name, Size: size, SHA256: hex.EncodeToString(hash.Sum(nil))}
	return r, r.Check()
}

// In returns the path of the file in a home.
func (r Ref) In(home string) string { return filepath.Join(home, Folder, r.SHA256) }

// IsIn reports whether a home holds the file. Its content was verified when it was written.
func (r Ref) IsIn(home string) bool {
	info, err := os.Stat(r.In(home))
	return err == nil && info.Size() == r.Size
}

// Store writes the file into a home, as Write does.
func (r Ref) Store(home string, content io.Reader) error {
	return r.Write(filepath.Join(home, Folder), r.SHA256, content)
}

// Import copies the file from source into a home, as Copy does.
func (r Ref) Import(home, source string) error {
	return r.Copy(filepath.Join(home, Folder), r.SHA256, source)
}

// Write reads exactly Size bytes and, if their hash is right, puts them under a name in a folder. Otherwise it leaves no file
// behind. It follows no symbolic link out of the folder, in which a program may have run.
func (r Ref) Write(folder, name string, content io.Reader) (err error) {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	root, err := os.OpenRoot(folder)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := root.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}

	partial := filepath.Join(filepath.Dir(name), partialPrefix+rand.Text())
	file, err := root.OpenFile(partial, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = root.Remove(partial)
			err = fmt.Errorf("%s: %w", r.Name, err)
		}
	}()

	hash := sha256.New()
	size, err := io.Copy(io.MultiWriter(file, hash), io.LimitReader(content, r.Size))
	if err == nil && (size != r.Size || hex.EncodeToString(hash.Sum(nil)) != r.SHA256) {
		err = ErrDiffers
	}
	if err == nil {
		err = durable.Sync(file)
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}

	if err := root.Rename(partial, name); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Join(folder, filepath.Dir(name)))
}

// RemovePartial removes from a home the incomplete files that a crash has left. One that cannot be removed only wastes space.
func RemovePartial(home string) {
	entries, _ := os.ReadDir(filepath.Join(home, Folder))
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), partialPrefix) {
			_ = os.Remove(filepath.Join(home, Folder, entry.Name()))
		}
	}
}

// Copy writes the file from source under a name in a folder, unless it is there already.
func (r Ref) Copy(folder, name, source string) error {
	if there, err := Describe(r.Name, filepath.Join(folder, name)); err == nil && there == r {
		return nil
	}

	file, err := os.Open(source)
	if err != nil {
		return err
	}
	defer file.Close()
	return r.Write(folder, name, file)
}

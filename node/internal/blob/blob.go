package blob

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"consilium/internal/durable"
	"consilium/internal/words"
)

const (
	// Folder, in a home, holds each binary file under its SHA-256.
	Folder = "binaries"

	// MaxSize limits the binary files of one program together, in bytes.
	MaxSize = 2_000_000_000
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
		return fmt.Errorf("%q has %s, and %s can travel with a study: install it at the hospitals", r.Name, words.Bytes(r.Size),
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

// Write reads exactly Size bytes, and puts them at path if their hash is right. Otherwise it leaves nothing behind.
func (r Ref) Write(path string, content io.Reader) (err error) {
	dir := filepath.Dir(path)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(dir, ".partial-*")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = os.Remove(file.Name())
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

	if err := os.Rename(file.Name(), path); err != nil {
		return err
	}
	return durable.SyncDir(dir)
}

// Copy puts the file at path, from source, unless it is there already.
func (r Ref) Copy(path, source string) error {
	if there, err := Describe(r.Name, path); err == nil && there == r {
		return nil
	}

	file, err := os.Open(source)
	if err != nil {
		return err
	}
	defer file.Close()
	return r.Write(path, file)
}

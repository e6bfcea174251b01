package backup

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"filippo.io/age"
	"filippo.io/age/armor"
	"github.com/klauspost/compress/gzip"

	"consilium/node/identity"
)

// About says what a backup is of. It is the first entry of the archive.
type About struct {
	Hospital   string    `json:"hospital"`
	Federation string    `json:"federation"` // empty before there is one
	Key        string    `json:"key"`        // fingerprint
	Program    string    `json:"program"`    // version
	Time       time.Time `json:"time"`
}

const (
	aboutFile = "backup.json"
	magic     = "age-encryption.org/" // the first bytes of every file that age has encrypted

	// Higher levels take much longer for tables, whose digits repeat everywhere, and gain little.
	compressionLevel = 2
)

// Write encrypts a copy of a home for the recipients, and returns how many files it has. It follows symbolic links, and fails
// unless Restore would accept the archive. The home's node may run: files are replaced atomically or appended to, and a line that
// is being written is left out.
func Write(to io.Writer, home string, about About, recipients ...age.Recipient) (files int, err error) {
	all, err := listHome(home, nil)
	if err != nil {
		return 0, fmt.Errorf("back up %s: %w", home, err)
	}
	return encrypt(to, home, all, about, recipients)
}

// encrypt writes the encrypted archive. The recipients' private keys are elsewhere, so the archive is checked on its way into
// the encryption.
func encrypt(to io.Writer, home string, all []homeFile, about About, recipients []age.Recipient) (files int, err error) {
	// age does not wrap the error of its writer, so out keeps it: the caller has to recognise a full disk.
	out := &errorKeeper{Writer: to}
	defer func() {
		if out.err != nil {
			err = fmt.Errorf("write the backup: %w", out.err)
		}
	}()

	sealed, err := age.Encrypt(out, recipients...)
	if err != nil {
		return 0, fmt.Errorf("encrypt the backup: %w", err)
	}

	// pack writes the archive into the encryption and into a pipe, from which scan reads it as Restore would.
	checker, checked := io.Pipe()
	packed := make(chan error, 1)
	go func() {
		err := pack(io.MultiWriter(sealed, checked), home, all, about)
		checked.CloseWithError(err)
		packed <- err
	}()
	// Closing the reader afterwards unblocks pack, should scan have stopped early.
	_, files, invalid := scan(checker, func(*tar.Header, io.Reader) error { return nil })
	checker.CloseWithError(invalid)

	if err := cmp.Or(<-packed, invalid); err != nil {
		return files, fmt.Errorf("back up %s: %w", home, err)
	}
	return files, sealed.Close()
}

// pack writes the files of a home as a compressed archive.
func pack(to io.Writer, home string, all []homeFile, about About) error {
	packed, err := gzip.NewWriterLevel(to, compressionLevel)
	if err != nil {
		return err
	}
	archive := tar.NewWriter(packed)
	text, err := json.MarshalIndent(about, "", "  ")
	if err != nil {
		return err
	}
	if err := add(archive, aboutFile, 0o600, about.Time, int64(len(text)), bytes.NewReader(text)); err != nil {
		return err
	}

	for _, m := range all {
		if err := addFile(archive, home, m); err != nil {
			return err
		}
	}
	return errors.Join(archive.Close(), packed.Close())
}

// errorKeeper keeps the first error of a writer.
type errorKeeper struct {
	io.Writer
	err error
}

func (o *errorKeeper) Write(data []byte) (n int, err error) {
	n, err = o.Writer.Write(data)
	if o.err == nil {
		o.err = err
	}
	return n, err
}

const recordFile = "record.jsonl"

// addFile adds the present content of a file, or nothing if the file has been deleted since it was listed.
func addFile(archive *tar.Writer, home string, m homeFile) error {
	f, err := m.open(home)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return err
	}
	if m.linked {
		folder, err := os.Stat(home)
		if err != nil {
			return err
		}
		if !readableByOwner(folder, f.Name(), info) {
			return fmt.Errorf("a symbolic link leads to %s, which the owner of the home may not read: remove the link", f.Name())
		}
	}

	// A running node may be appending to a log, so an incomplete last line is left out.
	size := info.Size()
	if strings.HasSuffix(m.name, ".jsonl") {
		if size, err = wholeLines(f, size); err != nil {
			return err
		}
	}
	return add(archive, m.name, privateMode(info.Mode()), info.ModTime(), size, f)
}

// privateMode returns the permissions of a file in a backup and after a restore: its owner's alone, who may execute it if that was so.
func privateMode(mode fs.FileMode) fs.FileMode { return 0o600 | mode&0o100 }

func add(archive *tar.Writer, name string, mode fs.FileMode, changed time.Time, size int64, content io.Reader) error {
	head := &tar.Header{
		Typeflag: tar.TypeReg,
		Name:     name,
		Mode:     int64(mode),
		Size:     size,
		ModTime:  changed.Truncate(time.Second),
		Format:   tar.FormatPAX,
	}
	if err := archive.WriteHeader(head); err != nil {
		return err
	}
	if _, err := io.CopyN(archive, content, size); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// wholeLines returns the length of a file up to the end of its last line.
func wholeLines(f io.ReaderAt, size int64) (int64, error) {
	block := make([]byte, 64<<10)
	for end := size; end > 0; {
		begin := max(0, end-int64(len(block)))
		part := block[:end-begin]
		if _, err := f.ReadAt(part, begin); err != nil {
			return 0, err
		}
		if at := bytes.LastIndexByte(part, '\n'); at >= 0 {
			return begin + int64(at) + 1, nil
		}
		end = begin
	}
	return 0, nil
}

// IsBackup reports whether a file was written by Write, as far as its first bytes show.
func IsBackup(file string) bool {
	f, err := os.Open(file)
	if err != nil {
		return false
	}
	defer f.Close()
	head := make([]byte, len(magic))
	_, err = io.ReadFull(dearmor(f), head)
	return err == nil && string(head) == magic
}

// dearmor returns the binary form of a file of age, which may have been converted to ASCII armor on its way.
func dearmor(from io.Reader) io.Reader {
	r := bufio.NewReader(from)
	if start, _ := r.Peek(1024); bytes.HasPrefix(bytes.TrimSpace(start), []byte(armor.Header)) {
		return armor.NewReader(r)
	}
	return r
}

// scan passes each file of an archive to visit. It refuses paths that lead out of the home, and an archive without an identity key.
func scan(opened io.Reader, visit func(*tar.Header, io.Reader) error) (about About, files int, err error) {
	damaged := func(err error) error { return fmt.Errorf("the backup is damaged, or cut short: %w", err) }
	packed, err := gzip.NewReader(opened)
	if err != nil {
		return about, 0, damaged(err)
	}

	archive := tar.NewReader(packed)
	keySize := int64(-1)
	for {
		head, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return about, files, damaged(err)
		}
		if head.Typeflag != tar.TypeReg || !filepath.IsLocal(filepath.FromSlash(head.Name)) {
			return about, files, fmt.Errorf("the backup contains %q, which is not a valid file of a home", head.Name)
		}
		if head.Name == aboutFile {
			if err := json.NewDecoder(archive).Decode(&about); err != nil {
				return about, files, damaged(err)
			}
			continue
		}
		if head.Name == identity.KeyFile {
			keySize = head.Size
		}
		if err := visit(head, archive); err != nil {
			return about, files, err
		}
		files++
	}

	// gzip verifies its checksum, and age its last chunk, only when they are read to the end.
	if _, err := io.Copy(io.Discard, packed); err != nil {
		return about, files, damaged(err)
	}
	if keySize == 0 {
		return about, files, fmt.Errorf("the backup has no home: %s is empty", identity.KeyFile)
	}
	if keySize < 0 {
		return about, files, fmt.Errorf("the backup has no home: %s is missing", identity.KeyFile)
	}
	return about, files, nil
}

package documents

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/node/study"
	"consilium/node/study/proposal"
)

// Folder is the folder in a home that has the documents.
const Folder = "documents"

// Store holds the documents of one home.
type Store struct {
	dir string
}

// Open returns the store of a hospital's folder.
func Open(home string) *Store { return &Store{dir: filepath.Join(home, Folder)} }

func (s *Store) path(hash string) string { return filepath.Join(s.dir, hash+".pdf") }

// Has reports whether a document is here, whole.
func (s *Store) Has(d proposal.Document) bool {
	info, err := os.Stat(s.path(d.SHA256))
	return err == nil && info.Size() == d.Size
}

// Missing returns the documents of a list that are not here yet.
func (s *Store) Missing(all []proposal.Document) (missing []proposal.Document) {
	for _, d := range all {
		if !s.Has(d) {
			missing = append(missing, d)
		}
	}
	return missing
}

// Read opens a document.
func (s *Store) Read(d proposal.Document) (*os.File, error) { return os.Open(s.path(d.SHA256)) }

// Take saves a document from another hospital, if its title, size and hash are those of the proposal.
func (s *Store) Take(want proposal.Document, from io.Reader) error {
	d, data, err := read(want.Title, from)
	if err != nil {
		return err
	}
	if d != want {
		return fmt.Errorf("%q is not the document that was proposed", want.Title)
	}
	return s.keep(d, data)
}

// Add saves a document that this hospital attaches to a study, and returns its description.
func (s *Store) Add(title string, from io.Reader) (proposal.Document, error) {
	d, data, err := read(title, from)
	if err != nil {
		return d, err
	}
	return d, s.keep(d, data)
}

func (s *Store) keep(d proposal.Document, data []byte) error {
	if s.Has(d) {
		return nil
	}
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	return durable.WriteFile(s.path(d.SHA256), data, 0o600)
}

// read reads a document and describes it. It accepts only PDF: an HTML file, served by this hospital's page, could run scripts in
// that page's origin.
func read(title string, from io.Reader) (d proposal.Document, data []byte, err error) {
	data, err = io.ReadAll(io.LimitReader(from, proposal.MaxDocument+1))
	switch {
	case err != nil:
		return d, nil, err
	case !bytes.HasPrefix(data, []byte("%PDF-")):
		return d, nil, fmt.Errorf("%q is not a PDF file. Save or print it as a PDF first", title)
	case len(data) > proposal.MaxDocument:
		return d, nil, fmt.Errorf("%q is too large. A document has at most %s", title, words.Bytes(proposal.MaxDocument))
	}
	sum := sha256.Sum256(data)
	return proposal.Document{Title: title, Size: int64(len(data)), SHA256: hex.EncodeToString(sum[:])}, data, nil
}

// Attached describes the documents that a study names, and returns their paths. dir is the folder of the study's file.
func Attached(dir string, s *study.Study) (list []proposal.Document, paths []string, err error) {
	for _, title := range s.DocumentTitles() {
		path := filepath.Join(dir, s.Documents[title])
		file, err := os.Open(path)
		if err != nil {
			return nil, nil, err
		}
		d, _, err := read(title, file)
		if err = errors.Join(err, file.Close()); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", path, err)
		}
		list = append(list, d)
		paths = append(paths, path)
	}
	return list, paths, nil
}

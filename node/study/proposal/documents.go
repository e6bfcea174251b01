package proposal

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/strict"
	"consilium/internal/base/words"
	"consilium/node/study"
)

// DocumentsFile is the name of the list of documents among the files of a proposal. The documents themselves are sent separately,
// because they are large.
const DocumentsFile = "documents.toml"

// MaxDocument is the largest size of a document: 10 MB.
const MaxDocument = 10_000_000

// Document describes a document of a study. To replace it takes a new proposal.
type Document struct {
	Title  string `toml:"title" json:"title"`
	Size   int64  `toml:"size" json:"size"`
	SHA256 string `toml:"sha256" json:"sha256"`
}

type documentList struct {
	Document []Document `toml:"document"`
}

// ListDocuments returns the text of DocumentsFile.
func ListDocuments(all []Document) []byte {
	var text bytes.Buffer
	if err := toml.NewEncoder(&text).Encode(documentList{all}); err != nil {
		panic(err) // it only encodes texts and numbers
	}
	return text.Bytes()
}

// Documents returns the documents that a proposal names, in the order of the study.
func (p *Proposal) Documents() ([]Document, error) {
	var list documentList
	if err := strict.TOML(p.Files[DocumentsFile], &list); err != nil {
		return nil, fmt.Errorf("%s: %w", DocumentsFile, err)
	}
	if len(list.Document) > study.MostDocuments {
		return nil, fmt.Errorf("there are %d documents, and a study has at most %d", len(list.Document), study.MostDocuments)
	}
	for _, d := range list.Document {
		hash, err := hex.DecodeString(d.SHA256)
		if err != nil || len(hash) != 32 || d.SHA256 != hex.EncodeToString(hash) {
			return nil, fmt.Errorf("%q: its SHA-256 is malformed", d.Title)
		}
		if d.Size < 1 || d.Size > MaxDocument {
			return nil, fmt.Errorf("%q is %s, over the %s limit for documents", d.Title, words.Bytes(d.Size), words.Bytes(MaxDocument))
		}
	}
	return list.Document, nil
}

// checkDocuments refuses a list that differs from the documents that the study names.
func (p *Proposal) checkDocuments(s *study.Study) error {
	all, err := p.Documents()
	if err != nil {
		return err
	}
	var titles []string
	for _, d := range all {
		titles = append(titles, d.Title)
	}
	if !slices.Equal(titles, s.DocumentTitles()) {
		return errors.New("the list of documents is not that of the study")
	}
	return nil
}

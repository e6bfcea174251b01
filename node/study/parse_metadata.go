package study

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/strict"
)

// Contact names the person who answers questions about a study.
type Contact struct {
	Name  string `toml:"name,omitempty"`
	Phone string `toml:"phone,omitempty"`
	Email string `toml:"email,omitempty"`
}

// MostDocuments limits the documents of a study.
const MostDocuments = 10

// Called returns the study's title, or its name if it has none.
func (s *Study) Called() string {
	return cmp.Or(s.Title, s.Name)
}

// DocumentTitles returns the titles of the study's documents, in the order of the file.
func (s *Study) DocumentTitles() (titles []string) {
	var tree map[string]any
	order, err := toml.Decode(string(s.file.text), &tree)
	if err != nil {
		return nil // Parse has read the same text
	}
	for _, key := range order.Keys() {
		if len(key) == 2 && key[0] == "documents" {
			titles = append(titles, key[1])
		}
	}
	return titles
}

// keyOf returns the key of a field in the file.
func keyOf(field reflect.StructField) string {
	key, _, _ := strings.Cut(field.Tag.Get("toml"), ",")
	return key
}

// checkMetadata checks the title, the legal basis, the contact and the documents, which approvers read. Errors begin with the line.
func (s *Study) checkMetadata() error {
	at := func(err error, key ...string) error {
		if err == nil {
			return nil
		}
		return fmt.Errorf("line %d: %w", max(1, strict.Line(string(s.file.text), key...)), err)
	}
	// texts checks every string field of a struct. table is the TOML table in which its keys stand.
	texts := func(of any, table ...string) (err error) {
		for field, value := range reflect.ValueOf(of).Fields() {
			if value.Kind() == reflect.String {
				err = errors.Join(err, at(CheckLine(keyOf(field), value.String()), append(table, keyOf(field))...))
			}
		}
		return err
	}
	err := texts(Study{Title: s.Title, LegalBasis: s.LegalBasis, Best: s.Best, Start: s.Start, Quorum: s.Quorum, Selection: s.Selection,
		Stopping: s.Stopping})
	if s.Contact != nil {
		err = errors.Join(err, texts(*s.Contact, "contact"))
	}
	if len(s.Documents) > MostDocuments {
		err = errors.Join(err, at(fmt.Errorf("there are %d documents, and a study has at most %d", len(s.Documents), MostDocuments),
			"documents"))
	}
	for title, file := range s.Documents {
		if strings.TrimSpace(title) == "" {
			err = errors.Join(err, at(errors.New(`a document needs a title, as in "Ethics vote" = "ethics-vote.pdf"`), "documents"))
		}
		err = errors.Join(err, at(CheckLine("a document's title", title), "documents"))
		if !strings.EqualFold(filepath.Ext(file), ".pdf") || filepath.Base(file) != file || CheckLine("", file) != nil {
			err = errors.Join(err, at(fmt.Errorf("%q: a document must be a PDF file beside the study, such as ethics-vote.pdf", file),
				"documents", title))
		}
	}
	return err
}

// Lacks says what people who decide will miss, such as a contact, a legal basis or documents.
func (s *Study) Lacks() (lacks []string) {
	if s.Purpose == "" {
		lacks = append(lacks, `purpose = "…": what the study is for`)
	}
	if s.Contact == nil || s.Contact.Name == "" || s.Contact.Phone == "" && s.Contact.Email == "" {
		lacks = append(lacks, `[contact] with name, phone or email: a person who answers questions`)
	}
	if s.LegalBasis == "" {
		lacks = append(lacks, `legal_basis = "…": such as "Art. 9(2)(j) GDPR, research"`)
	}
	if len(s.Documents) == 0 {
		lacks = append(lacks, `[documents] with "Ethics vote" = "ethics-vote.pdf": what a data-protection officer wants to see`)
	}
	return slices.Clip(lacks)
}

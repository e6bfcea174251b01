package table

import (
	"bytes"
	"context"
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"consilium/model/table/internal/folder"
)

// A folder of images becomes a CSV text with a row for each image, its listing, which is then drafted, checked and stored like any
// other table.

// ListingFile is the name under which the listing of a folder is saved. A file of that name is read as the folder would be.
const ListingFile = "folder-listing.csv"

// Columns of a listing.
const (
	imageColumn   = "image"
	findingColumn = "finding"
	patientColumn = "patient"
)

// IsListing reports whether the table is the listing of a folder, or a saved copy of one.
func (m *Mapping) IsListing() bool { return m.listsFolder() || filepath.Base(m.File) == ListingFile }

// listsFolder reports whether the mapping names a folder instead of a table.
func (m *Mapping) listsFolder() bool {
	if len(m.Command) > 0 {
		return false
	}
	if m.File == "" {
		return m.Files != ""
	}
	info, err := os.Stat(m.Path())
	return err == nil && info.IsDir()
}

// forListing returns how a listing is parsed, whatever table.toml says about the files that the hospital exports.
func (m *Mapping) forListing() *Mapping {
	if !m.IsListing() {
		return m
	}
	// This is how list writes it. Every image counts, even if its patient has several or its class is called "total".
	return &Mapping{Separator: ",", Encoding: "utf-8", Row: rowAll, Totals: keepRows}
}

// LoadWithSummary is [Mapping.Load] that also says how a folder of images was understood. The summary is nil for any other table.
func (m *Mapping) LoadWithSummary(ctx context.Context) ([]byte, *FolderSummary, error) {
	data, listing, err := m.load(ctx)
	if listing == nil {
		return data, nil, err
	}

	s, err := newSheet(data, m)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", m.Source(), err)
	}
	s.listing = listing
	return data, s.summarise(m, nil), nil
}

// load returns the table's text and, for a folder, the listing without its rows.
func (m *Mapping) load(ctx context.Context) ([]byte, *folder.Listing, error) {
	if !m.listsFolder() {
		data, err := m.Load(ctx)
		return data, nil, err
	}
	return m.list(ctx)
}

// list walks the folder and returns its listing as CSV, with a column of patients only if folders identify them.
func (m *Mapping) list(ctx context.Context) ([]byte, *folder.Listing, error) {
	layout, err := folder.ParseLayout(m.Layout)
	if err != nil {
		return nil, nil, fmt.Errorf("layout: %w", err)
	}
	l, err := folder.List(ctx, m.FileRoot(), folder.Options{Layout: layout, MaxImages: MostRows, Unlabelled: m.Lenient})
	if err != nil {
		return nil, nil, err
	}
	if len(l.Rows) == 0 {
		return nil, nil, m.withoutImages(l)
	}

	columns := 2
	if slices.ContainsFunc(l.Rows, func(r folder.Row) bool { return r.Patient != "" }) {
		columns = 3
	}
	var out bytes.Buffer
	w := csv.NewWriter(&out)
	_ = w.Write([]string{imageColumn, findingColumn, patientColumn}[:columns]) // a buffer takes everything
	for _, r := range l.Rows {
		_ = w.Write([]string{r.Image, r.Class, r.Patient}[:columns])
	}
	w.Flush()

	l.Rows = nil
	return out.Bytes(), l, nil
}

func (m *Mapping) withoutImages(l *folder.Listing) error {
	advice := "name the file with the table, or a folder with a subfolder of images for each class"
	if m.Layout != "" {
		advice = fmt.Sprintf("is layout = %q right?", m.Layout)
	}
	if len(l.LeftOut) > 0 {
		return fmt.Errorf("%s is a folder without usable images (left out: %s): %s", m.Source(), omissionsText(omissionsOf(l)), advice)
	}
	return fmt.Errorf("%s is a folder without images: %s", m.Source(), advice)
}

// listedColumn returns the column of a listing that a variable of another name stands for, or -1. The dictionary's only file
// variable is the image, and its only category is the finding.
func (o *loader) listedColumn(v *Variable) int {
	if v == nil || v.Text || v.File == nil && v.Levels == nil || !o.mapping.IsListing() {
		return -1
	}
	// If a second variable of the same type needs a column too, it is unknown which of the two is meant.
	for _, other := range o.dictionary.Variables {
		alike := (other.File != nil) == (v.File != nil) && (other.Levels != nil) == (v.Levels != nil)
		if alike && !other.Text && other.Name != v.Name && other.Value == nil {
			return -1
		}
	}

	if v.File != nil {
		return slices.Index(o.sheet.names, imageColumn)
	}
	return slices.Index(o.sheet.names, findingColumn)
}

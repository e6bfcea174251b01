package packcheck

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"

	"consilium/model/table"
)

// Patients holds what a pack must not contain. With the zero value, a search only warns of files that are tables.
type Patients struct {
	sheets    []sheet
	originals map[int64]map[string]*original // by size and path
}

// sheet is a table with the index of its rows.
type sheet struct {
	*table.Lines
	index *rowIndex
}

// original is a file of which a pack must have no copy.
type original struct {
	content Content
	digest  string // empty until a packed file of the same size turns up
}

var fileExtension = regexp.MustCompile(`^\.[A-Za-z]\w{1,5}$`)

// AddExport adds a table as the hospital has exported it, with all its columns and the files that its cells name.
func (p *Patients) AddExport(ctx context.Context, m *table.Mapping) error {
	data, err := m.Load(ctx)
	if err != nil {
		return err
	}
	if len(m.Command) == 0 {
		p.addOriginal(m.Path(), Rows)
	}

	lines, err := table.ReadLines(data, m)
	if err != nil {
		return fmt.Errorf("%s: %w", m.Source(), err)
	}
	p.addSheet(lines)

	root := m.FileRoot()
	isListing := m.IsListing() // whose DICOM files may have no extension
	for _, row := range lines.Rows {
		for _, cell := range row.Cells {
			path := string(cell)
			if !isListing && !fileExtension.MatchString(filepath.Ext(path)) {
				continue
			}
			if !filepath.IsAbs(path) {
				path = filepath.Join(root, path)
			}
			p.addOriginal(path, Image)
		}
	}
	return nil
}

// AddTable adds a table as a program receives it, and may have cached it: with the dictionary's names, levels and units.
func (p *Patients) AddTable(t *table.Table) {
	var names []string
	for _, v := range t.Dictionary.Variables {
		if t.Columns[v.Name] != nil {
			names = append(names, v.Name)
		}
		if !v.Text {
			for _, path := range t.Files[v.Name] {
				p.addOriginal(path, Image)
			}
		}
	}

	format := &table.Mapping{Separator: ",", Encoding: "utf-8", Row: "all", Totals: "keep"}
	if lines, err := table.ReadLines(t.CSV(names), format); err == nil { // else it has no rows
		p.addSheet(lines)
	}
}

func (p *Patients) addSheet(lines *table.Lines) {
	p.sheets = append(p.sheets, sheet{lines, newRowIndex(lines)})
}

func (p *Patients) addOriginal(path string, content Content) {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return
	}

	if p.originals == nil {
		p.originals = map[int64]map[string]*original{}
	}
	if p.originals[info.Size()] == nil {
		p.originals[info.Size()] = map[string]*original{}
	}
	p.originals[info.Size()][path] = &original{content: content}
}

// matchOriginal returns the content of the original of which file is a copy, or nothing.
func (p *Patients) matchOriginal(file *io.SectionReader) Content {
	candidates := p.originals[file.Size()]
	if len(candidates) == 0 {
		return nothing
	}

	packed := digestOf(fromStart(file))
	for path, o := range candidates {
		if o.digest == "" {
			o.digest = digestOfFile(path)
		}
		if o.digest == packed {
			return o.content
		}
	}
	return nothing
}

// digestOfFile returns "" for a file that cannot be opened, such as an image that only the sandbox may read.
func digestOfFile(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	return digestOf(file)
}

// digestOf returns the SHA-256 of as much as can be read.
func digestOf(r io.Reader) string {
	hash := sha256.New()
	_, _ = io.Copy(hash, r)
	return string(hash.Sum(nil))
}

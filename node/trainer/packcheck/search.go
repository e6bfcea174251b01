package packcheck

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"consilium/model/table"
	"consilium/node/trainer"
)

const (
	maxRead    = 32 << 20 // bytes that are searched at the beginning of a text, or of an archive's member
	maxNesting = 3        // of archives
)

var tableExtensions = []string{".csv", ".tsv", ".tab", ".dat", ".data", ".xlsx"}

// Search looks for the patients in all files of a pack. dir has the pack's binary files: it is a home, or a folder in which they
// lie under their names.
func (p *Patients) Search(b *trainer.Bundle, dir string) (Findings, error) {
	var found Findings
	search := func(name string, file io.ReaderAt, size int64) {
		if content := p.classify(name, io.NewSectionReader(file, 0, size), 0); content != nothing {
			found = append(found, Finding{name, content})
		}
	}

	for _, f := range b.Files {
		search(f.Name, strings.NewReader(f.Text), int64(len(f.Text)))
	}
	for _, ref := range b.Blobs {
		name := filepath.Join(dir, filepath.FromSlash(ref.Name))
		if ref.IsIn(dir) {
			name = ref.In(dir)
		}
		file, err := os.Open(name)
		if err != nil {
			return nil, fmt.Errorf("search the program's files for patients: %w", err)
		}
		search(ref.Name, file, ref.Size)
		file.Close()
	}
	return found, nil
}

// classify returns the most serious content of a file that lies within depth archives.
func (p *Patients) classify(name string, file *io.SectionReader, depth int) Content {
	if content := p.matchOriginal(file); content != nothing {
		return content
	}

	switch format := formatOf(name, file); {
	case format == plainText || format == workbook:
		return p.classifyRows(name, readUpTo(fromStart(file), maxRead))
	case format == otherBinary || depth == maxNesting:
		return nothing
	default:
		worst := nothing
		for member, r := range members(format, name, file) {
			data := readUpTo(r, maxRead)
			worst = max(worst, p.classify(member, io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data))), depth+1))
			if worst >= Image {
				break
			}
		}
		return worst
	}
}

// classifyRows searches a text or a workbook.
func (p *Patients) classifyRows(name string, data []byte) Content {
	if slices.ContainsFunc(p.sheets, func(s sheet) bool { return s.index.occursIn(data) }) {
		return Rows
	}

	// Reading it as a table decodes workbooks and other encodings, and finds columns that were moved or left out.
	packed, err := table.ReadLines(data, &table.Mapping{Row: "all"})
	if _, is := errors.AsType[*table.EncodingError](err); is { // no file may escape the search, and this reads any bytes
		anyBytes := &table.Mapping{Row: "all", Encoding: "windows-1252", Options: table.Options{IsUnchecked: true}}
		if bytes.HasPrefix(data, []byte("\xff\xfe")) {
			anyBytes.Encoding = "utf-16le"
		}
		packed, err = table.ReadLines(data, anyBytes)
	}
	if err != nil || len(packed.Rows) == 0 {
		return nothing
	}
	if len(p.sheets) == 0 && slices.Contains(tableExtensions, strings.ToLower(path.Ext(name))) {
		return AnyTable
	}

	worst := nothing
	for _, s := range p.sheets {
		worst = max(worst, s.compare(packed))
	}
	return worst
}

// compare returns what a packed table has in common with the sheet.
func (s sheet) compare(packed *table.Lines) Content {
	if s.index.occursIn(joinCells(packed)) {
		return Rows
	}

	var ours, theirs []int
	for i, name := range s.Names {
		j := slices.IndexFunc(packed.Names, func(other string) bool { return strings.EqualFold(name, other) })
		if j >= 0 && hasValues(packed, j) && !isNumber([]byte(name)) { // columns without names are numbered
			ours = append(ours, i)
			theirs = append(theirs, j)
		}
	}

	switch {
	case len(ours) < min(2, len(s.Names)): // a lookup table shares its key
		return nothing
	case newRowIndex(project(s.Lines, ours)).occursIn(joinCells(project(packed, theirs))):
		return Rows
	}
	return SameColumns
}

func hasValues(lines *table.Lines, column int) bool {
	return slices.ContainsFunc(lines.Rows, func(row table.Line) bool { return len(row.Cells[column]) > 0 })
}

// project returns some columns of a table, with points for decimal commas.
func project(lines *table.Lines, columns []int) *table.Lines {
	rows := make([]table.Line, len(lines.Rows))
	for i, row := range lines.Rows {
		for _, column := range columns {
			rows[i].Cells = append(rows[i].Cells, bytes.ReplaceAll(row.Cells[column], []byte(","), []byte(".")))
		}
	}
	return &table.Lines{Rows: rows}
}

func joinCells(lines *table.Lines) (text []byte) {
	for _, row := range lines.Rows {
		for _, cell := range row.Cells {
			text = append(append(text, cell...), ' ')
		}
	}
	return text
}

package cohort

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/node/trainer/reads"
)

// VerbatimParts are the parts of a table for programs that open its file themselves. Whatever reads the file also reads a part.
type VerbatimParts struct {
	Original string   // the file that was divided
	Files    []string // by hospital
}

// WriteVerbatim writes each hospital's lines into dir, byte for byte. Lines that are no patient's, such as titles and the columns' names,
// are in every part. It returns nil without parts, and for a table that is not a file of lines, such as a workbook or a folder.
func (p *Parts) WriteVerbatim(dir string) (*VerbatimParts, error) {
	if p == nil || !isPlainFile(p.source) {
		return nil, nil
	}
	text, isCompressed, err := readUncompressed(p.source.Path())
	if err != nil || bytes.IndexByte(text, 0) >= 0 {
		return nil, err
	}
	texts := divideLines(text, p.records, p.owners, len(p.Names))
	if texts == nil {
		return nil, nil
	}

	v := &VerbatimParts{Original: p.source.Path()}
	var files []durable.File
	for h, part := range texts {
		if isCompressed {
			part = reads.Compress(part)
		}
		v.Files = append(v.Files, filepath.Join(dir, p.Names[h]+".part"))
		files = append(files, durable.File{Name: v.Files[h], Data: part})
	}
	return v, durable.WriteFiles(0o600, files...)
}

// divideLines deals the lines of a file as its records were dealt. It returns nil unless it finds all records, in their order.
func divideLines(text []byte, records [][]byte, owners []float64, hospitals int) [][]byte {
	parts := make([][]byte, hospitals)
	for _, line := range splitRecords(text) {
		owner := math.NaN()
		if len(owners) > 0 && bytes.Equal(lettersAndDigits(line), lettersAndDigits(records[0])) {
			owner = owners[0]
			records, owners = records[1:], owners[1:]
		}

		for h := range parts {
			if math.IsNaN(owner) || int(owner) == h {
				parts[h] = append(parts[h], line...)
			}
		}
	}

	if len(owners) > 0 {
		return nil
	}
	return parts
}

// lettersAndDigits returns those of ASCII, which a record keeps under any quoting and in any encoding of single bytes.
func lettersAndDigits(record []byte) []byte {
	return slices.DeleteFunc(slices.Clone(record), func(b byte) bool {
		return (b < '0' || b > '9') && (b < 'a' || b > 'z') && (b < 'A' || b > 'Z')
	})
}

// readUncompressed reads a file that may be compressed by gzip.
func readUncompressed(file string) (text []byte, isCompressed bool, err error) {
	if text, err = os.ReadFile(file); err != nil {
		return nil, false, err
	}

	r, err := gzip.NewReader(bytes.NewReader(text))
	if errors.Is(err, gzip.ErrHeader) || errors.Is(err, io.ErrUnexpectedEOF) {
		return text, false, nil
	}
	if err == nil {
		text, err = io.ReadAll(r)
	}
	return text, true, err
}

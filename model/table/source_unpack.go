package table

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/gzip"

	"consilium/internal/base/words"
)

// otherFiles has the first bytes of files that are not tables as text, and how people export a table from them. See
// withFileName for the words in braces.
var otherFiles = []struct{ begins, what string }{
	{"\xd0\xcf\x11\xe0", "an old Excel workbook (.xls), or one with a password: open it in Excel or LibreOffice, and save it as an Excel " +
		"workbook (.xlsx) without a password, or as CSV"},
	{"PAR1", "a Parquet file: read it with " + duckdb + " in table.toml"},
	{"ARROW1", "an Arrow or Feather file: write it as CSV, in R by write.csv(arrow::read_feather({text}), \"table.csv\", row.names " +
		"= FALSE)"},
	{"$FL2", spss}, {"$FL3", spss},
	{"<stata_dta>", stata}, {"\x71\x01\x01", stata}, {"\x71\x02\x01", stata}, {"\x72\x01\x01", stata}, {"\x72\x02\x01", stata},
	{"\x73\x01\x01", stata}, {"\x73\x02\x01", stata},
	{strings.Repeat("\x00", 12) + "\xc2\xea\x81\x60", sas}, {"HEADER RECORD*******LIB", sas},
	{"RDX2\n", rdata}, {"RDX3\n", rdata}, {"X\n\x00\x00\x00", rdata}, {"RDA2\n", rdata}, {"RDA3\n", rdata},
	{"SQLite format 3", "a SQLite database: read it with command = [\"sqlite3\", \"-csv\", \"-header\", {beside}, \"select …\"] in " +
		"table.toml"},
	{"\x00\x01\x00\x00Standard ", "a Microsoft Access database: open it, and export the table as a text file with the names in its " +
		"first line"},
	{"%PDF", "a PDF document: export the table from the program that made it, as CSV"},
	{"{\\rtf", "a text document (RTF): export the table from the program that made it, as CSV"},
	{"BZh", "compressed by bzip2: unpack it with `bunzip2 {word}`"},
	{"\xfd7zXZ\x00", "compressed by xz: unpack it with `unxz {word}`"},
	{"\x28\xb5\x2f\xfd", "compressed by Zstandard: unpack it with `unzstd {word}`"},
	{"7z\xbc\xaf\x27\x1c", "a compressed 7z archive: unpack it"},
	{"Rar!", "a compressed RAR archive: unpack it"},
}

const (
	spss = "an SPSS file: in SPSS, choose File > Export > CSV Data, or run SAVE TRANSLATE OUTFILE='table.csv' /TYPE=CSV /FIELDNAMES " +
		"/CELLS=LABELS."
	stata = "a Stata file: in Stata, run export delimited using table.csv"
	sas   = "a SAS file: in SAS, run proc export data=… outfile=\"table.csv\" dbms=csv; run;"
	rdata = "a file of R: in R, run write.csv(readRDS({text}), \"table.csv\", row.names = FALSE); for .RData, load({text}) comes first"
	// Without -nullvalue, duckdb writes NULL into empty cells.
	duckdb = `command = ["duckdb", "-csv", "-nullvalue", "", "-c", {query}]`
)

const (
	gzipMark = "\x1f\x8b"
	zipMark  = "PK\x03\x04"
)

// isPacked reports whether a file's bytes are not lines of text.
func isPacked(data []byte) bool {
	if bytes.HasPrefix(data, []byte(gzipMark)) || bytes.HasPrefix(data, []byte(zipMark)) {
		return true
	}
	return refuseOtherFormat(data, &Mapping{}) != nil
}

// refuseOtherFormat names the program to which a file belongs, and how to export a table from it. It returns nil for text.
func refuseOtherFormat(data []byte, m *Mapping) error {
	isOfR := slices.Contains([]string{".rds", ".rda", ".rdata"}, strings.ToLower(path.Ext(m.File)))
	for _, other := range otherFiles {
		if !bytes.HasPrefix(data, []byte(other.begins)) {
			continue
		}
		if isOfR && strings.HasPrefix(other.what, "compressed by") { // R unpacks it itself
			other.what = rdata
		}
		return fmt.Errorf("it is %s", withFileName(other.what, m))
	}

	// A tar archive has its signature at offset 257, after the first file's name and attributes.
	if len(data) > 262 && string(data[257:262]) == "ustar" {
		return errors.New("it is a tar archive: unpack it, and name the file with the table")
	}
	return nil
}

// withFileName puts the file's name into advice: {word} for a shell, {text} as a string of R, and {beside} and {query} for a command in
// table.toml, which runs in that file's folder.
func withFileName(advice string, m *Mapping) string {
	file := m.Path()
	beside := m.File
	if m.File == "" || len(m.Command) > 0 {
		file = "FILE"
		beside = "FILE"
	}

	query := "from '" + strings.ReplaceAll(beside, "'", "''") + "'"
	return strings.NewReplacer("{word}", words.Shell(file), "{text}", tomlText(file), "{beside}", tomlText(beside), "{query}",
		tomlText(query)).Replace(advice)
}

const flattenAdvice = `export the result of a query with one row for each patient (docs/reference/table-files.md, "OMOP and FHIR")`

// isOMOP reports whether the columns are those of a table of the OMOP Common Data Model, whose values are numbers of concepts.
func isOMOP(columns []string) bool {
	has := func(suffix string) bool {
		return slices.ContainsFunc(columns, func(name string) bool { return strings.HasSuffix(strings.ToLower(name), suffix) })
	}
	return has("person_id") && has("_concept_id")
}

// refuseMarkup returns an error with advice for a text that is HTML, XML, JSON or FHIR, and nil for any other.
func refuseMarkup(text []byte, m *Mapping) error {
	start := bytes.ToLower(bytes.TrimLeft(text[:min(len(text), 1000)], " \t\r\n"))
	for _, tag := range []string{"<!doctype", "<html", "<head", "<table", "<meta", "<style", "<body", "<div"} {
		if bytes.HasPrefix(start, []byte(tag)) {
			return errors.New("it is a web page (HTML), which some systems produce as an export for Excel: open it in Excel or " +
				"LibreOffice, and save it as an Excel workbook (.xlsx) or as CSV")
		}
	}
	switch {
	case isJSON(start) && bytes.Contains(start, []byte(`"resourcetype"`)), bytes.Contains(start, []byte(`xmlns="http://hl7.org/fhir"`)):
		return errors.New("it holds FHIR resources, and a study reads one flat table: " + flattenAdvice)
	case bytes.HasPrefix(start, []byte("<?xml")):
		return errors.New("it is an XML file. Open it in Excel or LibreOffice, and save it as an Excel workbook (.xlsx) or as CSV. " +
			"Or export the table as CSV")
	case isJSON(start):
		return errors.New(withFileName("it is a JSON file: read it with "+duckdb+" in table.toml, or export the table as CSV", m))
	}
	return nil
}

// isJSON reports whether a text begins with an object, or with a list of objects, lists or texts.
func isJSON(start []byte) bool {
	if len(start) == 0 || start[0] != '{' && start[0] != '[' {
		return false
	}
	next := bytes.TrimLeft(start[1:], " \t\r\n")
	if len(next) == 0 {
		return true
	}
	return start[0] == '{' && next[0] == '"' || start[0] == '[' && (next[0] == '{' || next[0] == '[')
}

// unpack decompresses a file, until it has the text or the workbook.
func unpack(data []byte, m *Mapping) ([]byte, error) {
	for range 3 { // a table.csv.gz in a zip archive
		var err error
		switch {
		case bytes.HasPrefix(data, []byte(gzipMark)):
			data, err = ungzip(data)
		case bytes.HasPrefix(data, []byte(zipMark)) && !isWorkbook(data):
			data, err = unzip(data)
		default:
			return data, refuseOtherFormat(data, m)
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, errors.New("it has too many layers of compression: unpack it first")
}

func ungzip(data []byte) ([]byte, error) {
	// A gzip file does not state its size reliably, so a first pass measures it without keeping anything.
	size, err := io.Copy(io.Discard, io.LimitReader(&gzipMembers{data: data, source: bytes.NewReader(data)}, MostBytes+1))
	if size > MostBytes {
		err = errTooLarge(0)
	} else if err == nil {
		data, err = readAll(&gzipMembers{data: data, source: bytes.NewReader(data)}, int(size))
	}

	if corrupt := flate.CorruptInputError(0); errors.As(err, &corrupt) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, gzip.ErrChecksum) || errors.Is(err, gzip.ErrHeader) {
		return nil, errors.New("it is compressed by gzip, and damaged or incomplete: copy it again")
	}
	if err != nil {
		return nil, fmt.Errorf("after decompression with gzip, %w", err)
	}
	return data, nil
}

// gzipMembers reads the members of a gzip file one after the other. Like gzip itself it ignores zeros behind the last one, with which
// tapes and some transfers pad a file.
type gzipMembers struct {
	data   []byte
	source *bytes.Reader
	member *gzip.Reader
}

func (g *gzipMembers) Read(p []byte) (n int, err error) {
	if g.member == nil {
		if rest := g.data[len(g.data)-g.source.Len():]; len(bytes.TrimLeft(rest, "\x00")) == 0 {
			return 0, io.EOF
		}
		if g.member, err = gzip.NewReader(g.source); err != nil {
			return 0, err
		}
		g.member.Multistream(false)
	}

	if n, err = g.member.Read(p); errors.Is(err, io.EOF) {
		g.member = nil
		err = nil
	}
	return n, err
}

// archives are zip files that belong to a program. holds is a file by which they are recognised.
var archives = []struct{ holds, what string }{
	{"content.xml", "a LibreOffice sheet (.ods): open it, and save it as an Excel workbook (.xlsx) or as CSV"},
	{"xl/workbook.bin", "a binary Excel workbook (.xlsb): open it, and save it as an Excel workbook (.xlsx)"},
	{"word/document.xml", "a Word document: save the table as an Excel workbook (.xlsx) or as CSV"},
	{"Index/Document.iwa", "a sheet of Apple Numbers: choose File > Export To > Excel"},
}

// unzip returns the only table of an archive.
func unzip(data []byte) ([]byte, error) {
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, errors.New("it is a zip archive, and damaged or incomplete: copy it again")
	}
	var tables []*zip.File
	var names []string
	for _, f := range archive.File {
		for _, a := range archives {
			if f.Name == a.holds {
				return nil, fmt.Errorf("it is %s", a.what)
			}
		}
		name := path.Base(f.Name)
		if f.FileInfo().IsDir() || strings.HasPrefix(f.Name, "__MACOSX/") || strings.HasPrefix(name, ".") {
			continue
		}
		switch strings.ToLower(path.Ext(name)) {
		case ".pdf", ".md", ".docx", ".html", ".xml", ".json", ".toml": // beside the table
			continue
		}
		tables = append(tables, f)
		names = append(names, name)
	}

	switch {
	case len(tables) == 0:
		return nil, errors.New("it is a zip archive without a table: unpack it, and name the table's file")
	case len(tables) > 1:
		return nil, fmt.Errorf("it is a zip archive with %d files (%s): unpack it, and name the table", len(tables),
			OneLine(strings.Join(names[:min(len(names), 5)], ", ")))
	case tables[0].Flags&1 != 0: // the flag of encryption
		return nil, errors.New("it is a zip archive with a password: unpack it")
	case tables[0].UncompressedSize64 > MostBytes: // package zip fails on a file that is larger than it states
		return nil, fmt.Errorf("%s in the zip archive: %w", OneLine(names[0]), errTooLarge(0))
	}
	r, err := tables[0].Open()
	if err != nil {
		return nil, fmt.Errorf("it is a zip archive, and cannot be unpacked: %w", err)
	}
	defer r.Close()
	if data, err = readAll(r, int(tables[0].UncompressedSize64)); err != nil {
		return nil, fmt.Errorf("%s in the zip archive: %w", OneLine(names[0]), err)
	}
	return data, nil
}

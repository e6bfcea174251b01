package table

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"

	"golang.org/x/text/encoding/htmlindex"
)

// A workbook is a zip archive of XML parts that name each other in relationships (ECMA-376, part 2). excelize ignores a wrong checksum
// and stops silently at a mistake in a sheet's XML, so both are verified here before it sees the file.

const usualWorkbookPart = "xl/workbook.xml"

// workbookPackage is the verified archive of a workbook.
type workbookPackage struct {
	parts           map[string]*zip.File // by name in lower case
	sheets          map[string]string    // parts, by the sheet's name
	styles, strings string               // parts; "" if there is none
	// recalculates says that the writer asked Excel to compute all formulas on opening, as libraries do that cannot compute them.
	recalculates bool

	is1904  bool    // its days count from 1904, and not from 1900
	formats []shown // by cell style

	options Options // for their interruption
}

func damagedWorkbook(format string, args ...any) error {
	return fmt.Errorf("the Excel workbook is damaged: %s; copy or export it again", fmt.Sprintf(format, args...))
}

// newPackage indexes the parts of an archive by name, without verifying them.
func newPackage(data []byte) (*workbookPackage, *zip.Reader, error) {
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	// No part is ever written to disk, so names with backslashes or a leading slash do no harm.
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, nil, err
	}

	p := &workbookPackage{parts: map[string]*zip.File{}, sheets: map[string]string{}}
	for _, f := range archive.File {
		p.parts[partName(f.Name)] = f
	}
	return p, archive, nil
}

func partName(name string) string {
	return strings.ToLower(strings.TrimPrefix(strings.ReplaceAll(name, `\`, "/"), "/"))
}

// isWorkbook distinguishes an Excel workbook, even a damaged one, from other zip archives.
func isWorkbook(data []byte) bool {
	p, _, err := newPackage(data)
	if err != nil {
		return false
	}

	var root struct{ XMLName xml.Name }
	return p.parts[usualWorkbookPart] != nil || p.decode(p.workbookPart(), &root) == nil && root.XMLName.Local == "workbook"
}

// openPackage verifies the checksums of a workbook and finds its parts.
func openPackage(data []byte) (*workbookPackage, error) {
	p, archive, err := newPackage(data)
	if err != nil {
		return nil, damagedWorkbook("its table of contents cannot be read")
	}
	if err := verifyParts(data, archive); err != nil {
		return nil, err
	}

	var book struct {
		Sheets []struct {
			Name string `xml:"name,attr"`
			ID   string `xml:"id,attr"`
		} `xml:"sheets>sheet"`
		Calculation struct {
			OnLoad string `xml:"fullCalcOnLoad,attr"`
		} `xml:"calcPr"`
		Properties struct {
			Date1904 string `xml:"date1904,attr"`
		} `xml:"workbookPr"`
	}

	name := p.workbookPart()
	if err := p.decode(name, &book); err != nil {
		return nil, err
	}
	p.recalculates = isTrue(book.Calculation.OnLoad)
	p.is1904 = isTrue(book.Properties.Date1904)

	related, err := p.relationships(name)
	if err != nil {
		return nil, err
	}
	targets := map[string]string{}
	for _, r := range related {
		targets[r.ID] = r.Target
		switch path.Base(r.Type) {
		case "styles":
			p.styles = r.Target
		case "sharedStrings":
			p.strings = r.Target
		}
	}
	for _, sheet := range book.Sheets {
		p.sheets[sheet.Name] = targets[sheet.ID]
	}

	p.styles, p.strings = p.firstPresent(p.styles, stylesPart), p.firstPresent(p.strings, stringsPart)
	return p, nil
}

func isTrue(attribute string) bool { return attribute == "1" || attribute == "true" }

func (p *workbookPackage) firstPresent(names ...string) string {
	for _, name := range names {
		if p.parts[partName(name)] != nil {
			return name
		}
	}
	return ""
}

// verifyParts unpacks every part and compares its checksum. No checksum covers the names of the parts, so each name in the table of
// contents is compared with its copy in front of the part.
func verifyParts(data []byte, archive *zip.Reader) error {
	var size uint64
	for _, f := range archive.File {
		// min keeps a forged size from overflowing the sum.
		if size += min(f.UncompressedSize64, MostBytes+1); size > MostBytes {
			return fmt.Errorf("unpacked, %w", errTooLarge(0))
		}
	}

	for _, f := range archive.File {
		r, err := f.Open()
		if err == nil {
			_, err = io.Copy(io.Discard, r)
			err = errors.Join(err, r.Close())
		}
		if err != nil || !hasLocalName(data, f) {
			return damagedWorkbook("its part %s does not match its checksum", tomlText(f.Name))
		}
	}
	return nil
}

// hasLocalName reports whether the header in front of a part has the part's name.
func hasLocalName(data []byte, f *zip.File) bool {
	const headerSize, nameLengthAt = 30, 26
	offset, err := f.DataOffset()
	if err != nil || offset > int64(len(data)) {
		return false
	}

	// archive/zip gives only the offset of the data, so search backwards for the signature of the local header.
	header := data[:offset]
	header = header[max(0, bytes.LastIndex(header[:max(0, len(header)-headerSize+len(zipMark))], []byte(zipMark))):]
	if len(header) < headerSize {
		return false
	}
	length := int(binary.LittleEndian.Uint16(header[nameLengthAt:]))
	return partName(string(header[headerSize:min(len(header), headerSize+length)])) == partName(f.Name)
}

// workbookPart returns the name of the part that lists the sheets.
func (p *workbookPackage) workbookPart() string {
	related, _ := p.relationships("") // without them it has the usual name
	for _, r := range related {
		if path.Base(r.Type) == "officeDocument" {
			return r.Target
		}
	}
	return usualWorkbookPart
}

type relationship struct {
	ID     string `xml:"Id,attr"`
	Type   string `xml:"Type,attr"`
	Target string `xml:"Target,attr"`
}

// relationships returns what a part refers to, with the targets as names of parts. The part "" is the package itself.
func (p *workbookPackage) relationships(part string) ([]relationship, error) {
	folder, name := path.Split(part)
	var file struct {
		All []relationship `xml:"Relationship"`
	}
	if err := p.decode(path.Join(folder, "_rels", name+".rels"), &file); err != nil {
		return nil, err
	}

	for i, r := range file.All {
		target := strings.ReplaceAll(r.Target, `\`, "/")
		if !strings.HasPrefix(target, "/") {
			target = path.Join(folder, target)
		}
		file.All[i].Target = strings.TrimPrefix(target, "/")
	}
	return file.All, nil
}

func (p *workbookPackage) open(part string) (io.ReadCloser, error) {
	f := p.parts[partName(part)]
	if f == nil {
		return nil, damagedWorkbook("its part %s is missing", tomlText(part))
	}
	r, err := f.Open()
	if err != nil {
		return nil, damagedWorkbook("its part %s cannot be unpacked", tomlText(part))
	}
	return r, nil
}

// decode reads a part into v. Its error leaves out the decoder's message, which may quote a cell.
func (p *workbookPackage) decode(part string, v any) error {
	r, err := p.open(part)
	if err != nil {
		return err
	}
	defer r.Close()

	if err := newDecoder(io.LimitReader(r, MostBytes)).Decode(v); err != nil {
		return damagedWorkbook("its part %s is not valid XML", tomlText(part))
	}
	return nil
}

func newDecoder(r io.Reader) *xml.Decoder {
	decoder := xml.NewDecoder(r)
	decoder.CharsetReader = func(name string, r io.Reader) (io.Reader, error) {
		encoding, err := htmlindex.Get(name)
		if err != nil {
			return nil, err
		}
		return encoding.NewDecoder().Reader(r), nil
	}
	return decoder
}
